import { create } from '@bufbuild/protobuf';
import type { HostChecksView } from '@hoodcloud/contracts/http/host-checks';
import { PreflightResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { Db } from '../../db/database.ts';
import { buildCommands, COMMAND_COLUMNS } from '../../rollouts/attempt/write-commands.ts';
import type { RollbackNode } from '../../rollouts/control/rollback-nodes.ts';
import type { RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import type { RolloutRow } from '../../rollouts/store/rollout-row.ts';
import { askReachable, type HostAnswer } from './ask-hosts.ts';
import { hostChecksView } from './host-findings.ts';

const NO_PREVIOUS_VERSION = create(PreflightResultSchema, {
  refusals: [
    {
      code: 'no_previous_version',
      message: 'no previous version is recorded: create a rollout to the version that you want',
    },
  ],
});

/** Asks the hosts whether they would accept the rollback of these nodes. Call it outside a transaction. */
export async function checkRollback(
  db: Db,
  sources: RolloutSources,
  rollout: RolloutRow,
  nodes: readonly RollbackNode[],
): Promise<HostChecksView> {
  const stored = await db
    .selectFrom('rollout_nodes')
    .select(COMMAND_COLUMNS)
    .where('rollout_id', '=', rollout.id)
    .execute();
  const rows = new Map(stored.map((row) => [row.node_id, row]));
  const unasked = new Map<string, HostAnswer>();
  const next = nodes.flatMap(({ nodeId, online, restore }) => {
    const row = rows.get(nodeId);
    if (row?.status !== 'succeeded') unasked.set(nodeId, online ? 'busy' : 'offline');
    else if ((row.previous_checksum ?? row.previous_installed_checksum) === null)
      unasked.set(nodeId, NO_PREVIOUS_VERSION);
    else {
      const attempt = { attempt_count: row.attempt_count + 1, attempt_direction: 'rollback' } as const;
      return { id: nodeId, online, row: { ...row, ...attempt, rollback_restore: restore } };
    }
    return [];
  });
  const answers = await askReachable(db, sources, next, async ({ nodeIds }) => {
    const asked = new Set(nodeIds);
    const attempts = next.filter(({ id }) => asked.has(id)).map(({ row }) => row);
    const { commands } = await buildCommands(db, sources.targets, 'UPGRADE', rollout, attempts);
    return commands.map(({ nodeId, payload }) => ({ nodeIds: [nodeId], payload, withDiffs: false }));
  });
  return hostChecksView(
    nodes.map(({ nodeId, name }) => ({
      node: { node_id: nodeId, node_name: name },
      answer: unasked.get(nodeId) ?? answers.get(nodeId) ?? 'no_answer',
    })),
  );
}
