import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recordResult } from '../../gateway/messages/record-result.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { requestRollbacks } from '../store/request-rollbacks.ts';
import { lockRollout } from '../store/rollout-row.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

/** A node that three rollouts have taken from v0 to v3. */
async function upgraded(last = {}) {
  const { db } = database;
  const nodeId = await insertNode(db, { name: randomUUID() });
  const ids: string[] = [];
  for (const from of [0, 1, 2]) {
    ids.push(await insertRollout(db, { status: 'completed' }));
    await insertRolloutNode(db, ids[from], nodeId, {
      status: 'succeeded',
      attempt_count: 1,
      requested_attempt: 1,
      started_at: new Date(1_000 * from),
      ended_at: new Date(1_000 * from + 1),
      previous_version: `v${from}`,
      previous_checksum: checksumOf(`${from}`),
      previous_installed_checksum: checksumOf(`${from}`),
      ...(from === 2 && last),
    });
  }
  const rows = () =>
    db.selectFrom('rollout_nodes').selectAll().where('node_id', '=', nodeId).orderBy('started_at').execute();
  return {
    rows,
    statuses: async () => (await rows()).map(({ status }) => status),
    version: () => db.selectFrom('node_config_state').selectAll().where('node_id', '=', nodeId).executeTakeFirst(),
    requestRollback: async () => requestRollbacks(db, await lockRollout(db, ids[2]), ['upgrade']),
    reportReturnTo: (version: number, { outcome = Outcome.COMPLETED, from = nodeId } = {}) =>
      recordResult(
        db,
        from,
        create(CommandResultSchema, {
          commandId: randomUUID(),
          attemptId: 'by-hand.cometbft.1',
          operation: Operation.UPGRADE,
          outcome,
          installedChecksum: checksumOf(`${version}`),
          locallyUndoneAttemptId: attemptId(ids[version], nodeId, 1),
        }),
      ),
  };
}

it('records every upgrade that a local rollback has undone, once, and expects the earlier version', async () => {
  const { reportReturnTo, statuses, version } = await upgraded();
  expect(await reportReturnTo(1)).toBe('applied');
  expect(await statuses()).toEqual(['succeeded', 'rolled_back', 'rolled_back']);
  expect(await version()).toMatchObject({ binary_version: 'v1', rolled_out_checksum: checksumOf('1') });
  await reportReturnTo(0);
  await reportReturnTo(1);
  expect(await version()).toMatchObject({ binary_version: 'v0' });
});

const FAILED = { status: 'failed', upgrade_phase: 'VERIFYING' };
const OFFLINE = { attempt_direction: 'rollback', attempt_count: 2, requested_attempt: 2 };

it.each([
  ['health_check_abandoned', {}],
  ['failed_rollback', { upgrade_phase: 'FAILED_ROLLBACK' }],
  ['agent_offline', OFFLINE],
])('records it for a node that had kept the release with %s', async (status_reason, more) => {
  for (const earlier of [1, 2]) {
    const { reportReturnTo, statuses, version } = await upgraded({ ...FAILED, status_reason, ...more });
    await reportReturnTo(earlier);
    expect((await statuses()).slice(earlier)).toEqual(Array(3 - earlier).fill('rolled_back'));
    expect(await version()).toMatchObject({ binary_version: `v${earlier}` });
  }
});

it('ends the incident that asks for the retry of a rollback', async () => {
  const { reportReturnTo, rows } = await upgraded({ ...FAILED, ...OFFLINE, status_reason: 'agent_offline' });
  const { rollout_id: rolloutId, node_id: nodeId } = (await rows())[2];
  await openIncident(database.db, {
    ...{ category: 'upgrade_rollback_failed', severity: 'critical', summary: 'It stays on v3.', actor: 'test' },
    ...{ nodeId, rolloutId, dedupeKey: attemptId(rolloutId, nodeId, 2), reason: reason('agent_unreachable') },
  });
  await reportReturnTo(2);
  const incidents = database.db.selectFrom('incidents').select('status').where('node_id', '=', nodeId);
  expect(await incidents.execute()).toEqual([{ status: 'resolved' }]);
});

it('leaves an upgrade that had failed and been undone as it is', async () => {
  const undone = { ...FAILED, status_reason: 'health_failed', upgrade_phase: 'ROLLED_BACK' };
  const { reportReturnTo, statuses } = await upgraded(undone);
  await reportReturnTo(1);
  expect(await statuses()).toEqual(['succeeded', 'rolled_back', 'failed']);
});

it.each(['before', 'after'])("leaves the node out of a rollout's rollback that is requested %s", async (when) => {
  const { reportReturnTo, requestRollback, rows } = await upgraded();
  if (when === 'before') await requestRollback();
  await reportReturnTo(2);
  await requestRollback();
  expect((await rows())[2]).toMatchObject({ status: 'rolled_back', attempt_count: 1, requested_attempt: 1 });
});

it("ignores a local rollback that failed, and a report about another node's attempt", async () => {
  const { reportReturnTo, statuses } = await upgraded();
  await reportReturnTo(2, { outcome: Outcome.ROLLED_BACK });
  await reportReturnTo(2, { from: await insertNode(database.db, { name: 'other' }) });
  expect(await statuses()).not.toContain('rolled_back');
});
