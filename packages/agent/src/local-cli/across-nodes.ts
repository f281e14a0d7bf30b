import { hostname } from 'node:os';
import type { AgentConfig } from '../config/agent-config.ts';
import { nodeName, nodesOf, selectNode, selectNodes } from '../config/host-nodes.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { checkHostChanges, examineHost } from './doctor/doctor.ts';
import type { Finding } from './doctor/finding.ts';
import { componentNamed } from './rollback/rollback-command.ts';
import { failedVersionLog, historyReport, type PastAttempt } from './status/history-report.ts';
import { statusReport, statusText } from './status/status-report.ts';

/*
 * The read-only commands over the nodes of a host. `node` is the value of `--node`. With one node, their output is that
 * of the node alone, as programs written for such a host expect.
 */

/** Checks whose result is the same for every node. */
const OF_THE_HOST = new Set(['gateway', 'clock', 'user']);

export async function hostStatus(config: AgentConfig, node?: string): Promise<{ json: object; text: string }> {
  const nodes = selectNodes(config, node);
  const reports = await Promise.all(
    nodes.map(async (one) => ({ name: nodeName(one), report: await statusReport(one) })),
  );
  const [only] = reports;
  if (only !== undefined && reports.length === 1) return { json: only.report, text: statusText(only.report) };
  return {
    json: {
      host: config.host ?? hostname(),
      nodes: reports.map(({ name, report }) => ({ local_node: name, ...report })),
    },
    text: reports.map(({ name, report }) => `== ${name} ==\n${statusText(report)}`).join('\n\n'),
  };
}

export async function hostFindings(config: AgentConfig, node?: string): Promise<Finding[]> {
  return [...(await nodeFindings(config, node)), ...(await checkHostChanges(config, node))];
}

async function nodeFindings(config: AgentConfig, node?: string): Promise<Finding[]> {
  const nodes = selectNodes(config, node);
  const found = await Promise.all(nodes.map(examineHost));
  if (nodesOf(config).length === 1) return found.flat();
  return nodes.flatMap((one, index) =>
    (found[index] ?? []).flatMap((finding) => {
      if (!OF_THE_HOST.has(finding.check)) return [ofNode(finding, nodeName(one))];
      return index === 0 ? [finding] : [];
    }),
  );
}

/** Names the node in the finding, and in the commands that it suggests. */
function ofNode(finding: Finding, name: string): Finding {
  const todo = finding.todo?.replace(/hoodcloud-agent (join|rollback|history|start-node)\b/g, `$& --node ${name}`);
  return { ...finding, local_node: name, todo: todo ?? null };
}

/** Newest first. */
export async function hostHistory(config: AgentConfig, node?: string, component?: string): Promise<PastAttempt[]> {
  const nodes = component === undefined ? selectNodes(config, node) : [selectNode(config, node, component)];
  const isShared = nodesOf(config).length > 1;
  const attempts = await Promise.all(
    nodes.map(async (one) => {
      const found = await historyReport(one, component === undefined ? null : componentNamed(one, component));
      return isShared ? found.map((attempt) => ({ ...attempt, local_node: nodeName(one) })) : found;
    }),
  );
  return attempts.flat().sort((a, b) => b.began_at.localeCompare(a.began_at));
}

/** @throws AgentError `unknown_attempt` | `no_log` */
export async function hostAttemptLog(config: AgentConfig, attemptId: string, node?: string): Promise<string> {
  const nodes = selectNodes(config, node);
  for (const one of nodes.slice(1)) {
    const record = await AttemptStore.look(one.state_dir, () => undefined).load(attemptId);
    if (record !== null) return failedVersionLog(one, attemptId);
  }
  return failedVersionLog(nodes[0] ?? config, attemptId);
}
