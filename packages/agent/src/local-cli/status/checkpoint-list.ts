import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { storeOf } from '../../checkpoint/saved-tree.ts';
import { checkpointsFor } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { nodeName } from '../../config/host-nodes.ts';
import { AgentError } from '../../errors/agent-error.ts';

/** What `hoodcloud-agent checkpoints --json` prints for each. */
export interface CheckpointEntry {
  readonly node: string;
  readonly binary_name: string;
  readonly attempt_id: string;
  readonly state: keyof typeof STATE_TEXTS;
  readonly method: string;
  readonly size_bytes: number;
  readonly taken_at: string;
  readonly expires_at: string;
  readonly directories: readonly string[];
}

const STATE_TEXTS = {
  partial: 'being taken',
  ready: 'can be restored',
  restoring: 'being restored',
  restored: 'restored; the data that it replaced is kept',
} as const;

export async function listCheckpoints(nodes: readonly AgentConfig[]): Promise<CheckpointEntry[]> {
  const entries: CheckpointEntry[] = [];
  for (const [node, component] of nodes.flatMap((one) => one.components.map((part) => [one, part] as const))) {
    for (const { attemptId, state, ...record } of await checkpointsFor(node, component).list()) {
      if (state === 'spent' || state === 'dropped') continue;
      entries.push({
        node: nodeName(node),
        binary_name: component.binary_name,
        attempt_id: attemptId,
        state: (['partial', 'ready', 'restored'] as const).find((known) => known === state) ?? 'restoring',
        method: record.method,
        size_bytes: record.sizeBytes,
        taken_at: new Date(record.takenAtMs).toISOString(),
        expires_at: new Date(record.expiresAtMs).toISOString(),
        directories: record.volumes.map(({ root }) => storeOf(root, attemptId)),
      });
    }
  }
  return entries;
}

export function checkpointsText(entries: readonly CheckpointEntry[]): string {
  const paragraphs = entries.map((entry) =>
    [
      `${entry.binary_name}  ${STATE_TEXTS[entry.state]}`,
      `  attempt  ${entry.attempt_id}`,
      `  taken    ${entry.taken_at}, ${bytesText(entry.size_bytes)} by ${entry.method.replace('_', ' ')}`,
      `  expires  ${entry.expires_at}`,
      ...entry.directories.map((directory) => `  in       ${directory}`),
    ].join('\n'),
  );
  return paragraphs.join('\n\n') || 'There is no checkpoint on this host.';
}

/** @throws AgentError `unknown_attempt` | `attempt_under_way` */
export async function deleteCheckpoint(nodes: readonly AgentConfig[], attemptId: string): Promise<void> {
  for (const checkpoints of nodes.flatMap((node) => node.components.map((part) => checkpointsFor(node, part)))) {
    const found = (await checkpoints.list()).find((record) => record.attemptId === attemptId);
    if (found === undefined) continue;
    if (found.state !== 'partial' && (await checkpoints.delete(attemptId))) return;
    throw new AgentError(
      'attempt_under_way',
      `the checkpoint of ${attemptId} is being taken or restored: try again later`,
    );
  }
  throw new AgentError(
    'unknown_attempt',
    `attempt ${attemptId} has no checkpoint: see \`hoodcloud-agent checkpoints\``,
  );
}
