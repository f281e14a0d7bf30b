import type { AgentConfig } from '../../config/agent-config.ts';
import { nodesOf } from '../../config/host-nodes.ts';
import { safeLine } from '../../discovery/discovery-text.ts';
import { describeError } from '../../errors/agent-error.ts';
import { changesOfHost } from '../../host-changes/current-changes.ts';
import { canChange } from '../../host-changes/host-watch.ts';
import { type Finding, ok, trouble, warning } from './finding.ts';

const CHECK = 'agent.yaml';

/** Compares the whole configuration with the host. @param node leaves out what concerns only other nodes */
export async function checkHostChanges(config: AgentConfig, node?: string): Promise<Finding[]> {
  if (!nodesOf(config).some(({ components }) => components.some(canChange))) return [];
  try {
    const { changed, added } = await changesOfHost(config);
    const findings = [...changed, ...added]
      .filter((one) => node === undefined || (one.node ?? node) === node)
      .map(({ breaks, found, advice }) => (breaks ? trouble : warning)(CHECK, safeLine(found), safeLine(advice)));
    return findings.length > 0 ? findings : [ok(CHECK, 'no changed service, path or port, and no new node, was found')];
  } catch (error) {
    return [trouble(CHECK, `the check could not run: ${describeError(error).message}`, 'run doctor as root')];
  }
}
