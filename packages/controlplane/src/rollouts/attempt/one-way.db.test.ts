import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findCommand } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { sendUpgradeCommand } from '../../testing/rollouts/single-steps.ts';
import { advanceHost } from './advance-host.ts';
import { markNodeUpgradeFailed } from './mark-node-failed.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

const none = async () => null;
const sources = { chains: { runtime: none, stableMs: none }, renderConfigs: async () => new Map() };
const BEGUN = { status: 'in_progress', attempt_count: 1, requested_attempt: 1 } as const;
const BREAKING = { migration_type: 'breaking' };

async function begin(rollout = {}, row = {}) {
  const { db } = database;
  const id = randomUUID();
  await insertRollout(db, { id, chain_profile_id: id, status: 'running', ...rollout });
  const nodeId = await insertNode(db, { chain_profile_id: id });
  await insertRolloutNode(db, id, nodeId, { ...BEGUN, ...row });
  return { rolloutId: id, nodeId, attempt: 1 };
}

async function answer(ref, operation, result) {
  const { commandId } = await sendUpgradeCommand(database.db, sources, ref, operation);
  const address = { commandId, attemptId: attemptIdOf(ref), operation: Operation[operation] };
  await recordResult(database.db, ref.nodeId, create(CommandResultSchema, { ...address, ...result }));
}

async function pages({ nodeId }) {
  const { rows } = await database.pool.query(
    `select summary from incidents where node_id = $1 and severity = 'critical'`,
    [nodeId],
  );
  return rows.map(({ summary }) => summary);
}

it.each([
  ['is undone', {}, false, true],
  ['stays on one-way data', BREAKING, false, false],
  ['is undone with its checkpoint', BREAKING, true, true],
  ['stays after a fork', { start_at_height: 5, strategy: 'all_at_once' }, true, false],
])('when its sibling fails, a component %s', async (_, rollout, hasCheckpoint, isUndone) => {
  const { db, pool } = database;
  const ref = await begin(rollout);
  const { rolloutId: leader, nodeId } = ref;
  const follower = await insertRollout(db, { chain_profile_id: randomUUID(), binary_name: 'app', leader_id: leader });
  await insertRolloutNode(db, follower, nodeId, { ...BEGUN, leader_attempt: 1 });
  await pool.query('update rollouts set leader_id = id where id = $1', [leader]);
  await pool.query('update rollout_nodes set host_rollout_ids = $2 where rollout_id = $1', [
    leader,
    [leader, follower],
  ]);
  if (hasCheckpoint) {
    const saved = [
      { attempt_id: attemptIdOf(ref), taken_at: new Date(), expires_at: new Date(Date.now() + 3_600_000) },
    ];
    await pool.query('update node_components set checkpoints = $2 where node_id = $1', [nodeId, JSON.stringify(saved)]);
  }
  await answer(ref, 'UPGRADE', { outcome: Outcome.COMPLETED });
  await answer({ ...ref, rolloutId: follower }, 'UPGRADE', { outcome: Outcome.ROLLED_BACK, errorMessage: 'it exited' });
  await advanceHost(db, sources, ref, []);
  expect((await findCommand(db, ref, 'COMPENSATE')) !== null).toBe(isUndone);
  const words = /left untouched on v2.0.0.*app failed on this host.*old version of cometbft cannot run/;
  expect(await pages(ref)).toEqual(isUndone ? [] : [expect.stringMatching(words)]);
});

it.each(['UPGRADE', 'CONFIRM'])('pages when the agent answers %s by leaving the node running', async (operation) => {
  const ref = await begin(BREAKING);
  if (operation === 'CONFIRM') await answer(ref, 'UPGRADE', { outcome: Outcome.COMPLETED });
  await answer(ref, operation, { outcome: Outcome.REFUSED, errorCode: 'left_running', errorMessage: 'it failed' });
  await markNodeUpgradeFailed(database.db, ref, undefined);
  expect(await pages(ref)).toEqual([expect.stringContaining('The node was left untouched on v2.0.0.')]);
});

it.each([
  [BREAKING, 'STARTING', 1],
  [BREAKING, 'PREPARING', 0],
  [{}, 'STARTING', 0],
])('pages for an expired upgrade that the agent may not undo: %o, %s', async (rollout, upgrade_phase, count) => {
  const ref = await begin(rollout, { upgrade_phase });
  const { commandId } = await sendUpgradeCommand(database.db, sources, ref, 'UPGRADE');
  await database.pool.query(`update agent_commands set status = 'expired', ended_at = now() where id = $1`, [
    commandId,
  ]);
  await markNodeUpgradeFailed(database.db, ref, undefined);
  expect(await pages(ref)).toHaveLength(count);
});

it.each([
  ['v1.0.0', 'a', true],
  ['v2.0.0', 'b', true],
  ['v2.0.0', 'b', false],
])('records %s (%s) after a failed undo that has left it installed; it has run: %s', async (version, letter, ran) => {
  const { db } = database;
  const previous = { previous_checksum: checksumOf('a'), previous_installed_checksum: checksumOf('a') };
  const ref = await begin({}, { ...previous, previous_version: 'v1.0.0' });
  // Its heartbeats have shown the new release, because an armed node swaps before its rollout takes it.
  const seen = { binary_version: 'v2.0.0', binary_checksum: checksumOf('b') };
  if (ran) await db.updateTable('node_config_state').set(seen).where('node_id', '=', ref.nodeId).execute();
  const steps = [{ actionName: 'install_artifact', result: letter === 'a' ? 'compensated' : 'executed' }];
  await answer(ref, 'UPGRADE', { outcome: Outcome.FAILED_ROLLBACK, installedChecksum: checksumOf(letter), steps });
  await markNodeUpgradeFailed(db, ref, undefined);
  const recorded = db.selectFrom('node_config_state').select('binary_version').where('node_id', '=', ref.nodeId);
  expect(await recorded.execute()).toEqual([{ binary_version: version }]);
});
