import { oneLine } from '@hoodcloud/domain/text/printable';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { nodesOf } from '../../config/host-nodes.ts';
import { safeLine } from '../../discovery/discovery-text.ts';
import { describeError } from '../../errors/agent-error.ts';
import { changesOfHost } from '../../host-changes/current-changes.ts';
import { canChange } from '../../host-changes/host-watch.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { checkClock, checkMembership, checkOwnComponent } from './check-agent.ts';
import { checkComponents, checkEndpoints } from './check-components.ts';
import { checkGateway } from './check-gateway.ts';
import { checkBackups, checkLeftovers } from './check-leftovers.ts';
import { checkRivals } from './check-rivals.ts';
import { type Check, type ExaminedComponent, type Finding, ok, type Patient, trouble, warning } from './finding.ts';

const CHECKS: Readonly<Record<string, Check>> = {
  membership: checkMembership,
  'agent upgrades': checkOwnComponent,
  gateway: checkGateway,
  components: checkComponents,
  endpoints: checkEndpoints,
  backups: checkBackups,
  leftovers: checkLeftovers,
  rivals: checkRivals,
  clock: checkClock,
};

/** Runs all checks. It changes nothing, and works while the agent, runtime and control plane are down. */
export async function examineHost(config: AgentConfig): Promise<Finding[]> {
  const unreadableRecords: string[] = [];
  const records = await AttemptStore.look(config.state_dir, (path) => unreadableRecords.push(path)).list();
  const shared = sharedByAdapters();
  const components = await Promise.all(
    config.components.map(async (component): Promise<ExaminedComponent> => {
      const adapter = adapterFor(config, component, shared);
      try {
        return { config: component, adapter, status: await adapter.status(), statusError: null };
      } catch (error) {
        return { config: component, adapter, status: null, statusError: describeError(error).message };
      }
    }),
  );
  const patient: Patient = { config, records, unreadableRecords, components };
  const found = await Promise.all(Object.entries(CHECKS).map(([name, check]) => guarded(name, () => check(patient))));
  return found.flat();
}

/** A check that throws becomes a finding, so that the other checks still run. */
async function guarded(name: string, check: () => Promise<readonly Finding[]>): Promise<readonly Finding[]> {
  try {
    return await check();
  } catch (error) {
    return [trouble(name, `the check could not run: ${describeError(error).message}`, 'run doctor as root')];
  }
}

const MARKS: Readonly<Record<Finding['verdict'], string>> = { ok: '✓', warning: '!', trouble: '✗' };

/** Formats the findings, with the most severe last. */
export function doctorText(findings: readonly Finding[]): string {
  const order: readonly Finding['verdict'][] = ['ok', 'warning', 'trouble'];
  const sorted = order.flatMap((wanted) => findings.filter(({ verdict }) => verdict === wanted));
  const lines = sorted.flatMap(({ check, verdict, found, todo, local_node }) => [
    `${MARKS[verdict]} ${local_node === undefined ? '' : `[${local_node}] `}${check}: ${found}`,
    ...(todo === null ? [] : [`    → ${todo}`]),
  ]);
  const count = (wanted: Finding['verdict']) => findings.filter(({ verdict }) => verdict === wanted).length;
  return [
    ...lines.map(oneLine),
    '',
    `${count('ok')} passed, ${count('warning')} with warnings, ${count('trouble')} failed`,
  ].join('\n');
}

const CHECK = 'agent.yaml';

/** Compares the whole configuration with the host. @param node leaves out what concerns only other nodes */
export async function checkHostChanges(config: AgentConfig, node?: string): Promise<readonly Finding[]> {
  if (!nodesOf(config).some(({ components }) => components.some(canChange))) return [];
  return guarded(CHECK, async () => {
    const { changed, added } = await changesOfHost(config);
    const findings = [...changed, ...added]
      .filter((one) => node === undefined || (one.node ?? node) === node)
      .map(({ breaks, found, advice }) => (breaks ? trouble : warning)(CHECK, safeLine(found), safeLine(advice)));
    return findings.length > 0 ? findings : [ok(CHECK, 'no changed service, path or port, and no new node, was found')];
  });
}
