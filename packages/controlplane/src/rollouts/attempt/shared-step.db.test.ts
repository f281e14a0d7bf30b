import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertPolicy, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { nodeUpgradeActivities } from './node-upgrade-activities.ts';

let database: MigratedDatabase;
let statements: number;
let unrenderable: string | undefined;
beforeEach(async () => {
  database = await createMigratedDatabase();
  [statements, unrenderable] = [0, undefined];
});
afterEach(() => database.dispose());

function activities() {
  const db = database.db.withPlugin({
    transformQuery: ({ node }) => {
      statements += 1;
      return node;
    },
    transformResult: async ({ result }) => result,
  });
  return nodeUpgradeActivities(db, {
    chains: new ChainFiles(() => '/nonexistent'),
    renderConfigs: async (_db, _rollout, nodeIds) => {
      if (nodeIds.some((id) => id === unrenderable)) throw new DomainError('no_previous_version', 'no variable');
      return new Map();
    },
  });
}

async function offered(size: number, rollout: Parameters<typeof insertRollout>[1] = {}): Promise<AttemptRef[]> {
  const { db } = database;
  const rolloutId = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), ...rollout });
  const nodeIds = await Promise.all(Array.from({ length: size }, () => insertNode(db)));
  await Promise.all(nodeIds.map((nodeId) => insertRolloutNode(db, rolloutId, nodeId)));
  return nodeIds.map((nodeId) => ({ rolloutId, nodeId, attempt: 1 }));
}

async function statuses(refs: readonly AttemptRef[]): Promise<(string | undefined)[]> {
  const rows = await database.db.selectFrom('rollout_nodes').select(['node_id', 'status']).execute();
  return refs.map(({ nodeId }) => rows.find(({ node_id }) => node_id === nodeId)?.status);
}

it('takes many nodes through every step in the statements of one, each with its own result', async () => {
  const refs = await offered(12);
  const steps = activities();
  const all = <T>(step: (ref: AttemptRef) => Promise<T>) => Promise.all(refs.map(step));
  await all(steps.PreCheckNode);
  await all((ref) => steps.UpdateNodeState({ ...ref, to: 'maintenance' }));
  const commands = await all((ref) => steps.SendUpgradeCommand({ ...ref, operation: 'UPGRADE' }));
  const digest = (index: number) => checksumOf(index.toString(16));
  for (const [index, ref] of refs.entries()) {
    const result = create(CommandResultSchema, {
      ...{ commandId: commands[index]?.commandId ?? '', attemptId: attemptIdOf(ref) },
      ...{ operation: Operation.UPGRADE, outcome: Outcome.COMPLETED, leftStopped: index === 3, downtimeMs: index },
      ...{ installedChecksum: digest(index), configChecksums: { [`/etc/${index}`]: digest(index) } },
    });
    expect(await recordResult(database.db, ref.nodeId, result)).toBe('applied');
  }
  const checks = await all(steps.UpdateNodeBinaryVersion);
  expect(checks.map(({ kind }) => kind)).toEqual(refs.map((_, index) => (index === 3 ? 'skip' : 'validate')));
  await all((ref) => steps.SendUpgradeCommand({ ...ref, operation: 'CONFIRM' }));
  await all((ref) => steps.UpdateNodeState({ ...ref, to: 'syncing' }));
  await all(steps.MarkNodeUpgradeSucceeded);

  expect(statements).toBeLessThan(100);
  const { rows } = await database.pool.query(
    `select r.node_id, r.status, r.downtime_ms, r.left_stopped, n.state, s.installed_checksum, s.config_hashes, v.expected_checksum
       from rollout_nodes r join nodes n on n.id = r.node_id join node_config_state s on s.node_id = n.id
       left join health_validations v on v.rollout_node_id = r.id order by s.installed_checksum`,
  );
  expect(rows).toEqual(
    refs.map(({ nodeId }, index) => ({
      ...{ node_id: nodeId, status: 'succeeded', state: 'syncing' },
      ...{ left_stopped: index === 3, downtime_ms: index === 0 || index === 3 ? null : index },
      ...{ installed_checksum: digest(index), config_hashes: { [`/etc/${index}`]: digest(index) } },
      expected_checksum: index === 3 ? null : digest(index),
    })),
  );
});

it.each(['max_in_flight', 'a disruption budget'])('starts no more nodes together than %s allows', async (limit) => {
  const refs = await offered(8, limit === 'max_in_flight' ? { max_in_flight: 3 } : {});
  if (limit !== 'max_in_flight')
    await insertPolicy(database.db, 'disruption_budget', 'three', { scope: {}, max_unavailable: 3 });
  const checks = await Promise.all(refs.map(activities().PreCheckNode));
  expect(checks.filter(({ kind }) => kind === 'go')).toHaveLength(3);
  expect(await statuses(refs)).toEqual(checks.map(({ kind }) => (kind === 'go' ? 'in_progress' : 'pending')));
});

it('fails only the node whose configs cannot be rendered', async () => {
  const refs = await offered(3);
  unrenderable = refs[1]?.nodeId;
  await Promise.all(refs.map(activities().PreCheckNode));
  expect(await statuses(refs)).toEqual(['in_progress', 'failed', 'in_progress']);
});

it('gives an error only to the node that another operation has taken', async () => {
  const refs = await offered(3);
  const steps = activities();
  await Promise.all(refs.map(steps.PreCheckNode));
  await database.pool.query(`update nodes set state = 'terminating' where id = $1`, [refs[2]?.nodeId]);
  const moves = await Promise.allSettled(refs.map((ref) => steps.UpdateNodeState({ ...ref, to: 'maintenance' })));
  expect(moves.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected']);
});

it('keeps no downtime for a node whose undo has left it down', async () => {
  const [ref] = await offered(1);
  const steps = activities();
  const answer = async (operation, fields) => {
    const { commandId } = await steps.SendUpgradeCommand({ ...ref, operation });
    const address = { commandId, attemptId: attemptIdOf(ref), operation: Operation[operation] };
    await recordResult(database.db, ref.nodeId, create(CommandResultSchema, { ...address, ...fields }));
  };
  await steps.PreCheckNode(ref);
  await steps.UpdateNodeState({ ...ref, to: 'maintenance' });
  await answer('UPGRADE', { outcome: Outcome.COMPLETED, downtimeMs: 700, installedChecksum: checksumOf('a') });
  await steps.UpdateNodeBinaryVersion(ref);
  const failed = { status: 'failed', ended_at: new Date(), reasons: '[{"code": "health_regressed", "params": {}}]' };
  await database.db.updateTable('health_validations').set(failed).execute();
  await answer('COMPENSATE', { outcome: Outcome.ROLLED_BACK, stoppedBecause: 'it was stopped' });
  await steps.MarkNodeUpgradeFailed(ref);
  expect(await database.db.selectFrom('rollout_nodes').select('downtime_ms').execute()).toEqual([
    { downtime_ms: null },
  ]);
});
