import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { appendEvent } from '../../events/append-event.ts';
import { preCheckNode } from '../../testing/rollouts/single-steps.ts';
import { lockRollout } from '../store/rollout-row.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
beforeEach(() => database.pool.query('truncate rollouts, rollout_nodes, active_chains cascade'));
afterAll(() => database.dispose());

/** Cancels as the API does: locks the rollout's row, then writes the control and its event. */
function cancel(rolloutId: string): Promise<void> {
  return database.db.transaction().execute(async (tx) => {
    await lockRollout(tx, rolloutId);
    await tx
      .insertInto('rollout_controls')
      .values({ rollout_id: rolloutId, kind: 'cancel', actor: 'key:test' })
      .execute();
    await appendEvent(tx, {
      kind: 'rollout_control_ordered',
      subjectType: 'rollout',
      subjectId: rolloutId,
      rolloutId,
      actor: 'key:test',
      data: { control: 'cancel' },
    });
  });
}

const CHAINS = {
  maxBlockIntervalMs: async () => null,
  trustRules: async () => null,
  runtime: async () => null,
  heightMetric: async () => null,
  stableMs: async () => null,
};

it.each([
  [{ stage_state: 'armed' }, 'go'],
  [{ stage_state: 'activated' }, 'go'],
  [{ stage_state: 'staged', stage_goal: 'armed' }, 'go'],
  [{ stage_state: 'staging', stage_goal: 'armed' }, 'go'],
  [{ stage_state: 'not_ready', stage_goal: 'armed' }, 'go'],
  [{ stage_state: 'not_ready', stage_goal: 'armed', stage_error_permanent: true }, 'nothing_to_do'],
  [{ stage_state: 'staged', stage_goal: 'staged' }, 'nothing_to_do'],
  [{}, 'nothing_to_do'],
] as const)(
  'a node at the target whose stage is %j: it starts if it may have swapped on its own, so that its result is confirmed',
  async (stage, kind) => {
    const { db } = database;
    const nodeId = await insertNode(db, { last_heartbeat_at: new Date() });
    const target = checksumOf('b');
    await db.updateTable('node_components').set({ running_checksum: target }).where('node_id', '=', nodeId).execute();
    const rolloutId = await insertRollout(db, { status: 'running', targets_resolved_at: new Date() });
    await insertRolloutNode(db, rolloutId, nodeId, stage);
    const sources = { chains: CHAINS, renderConfigs: async () => new Map() };
    expect(await preCheckNode(db, sources, { rolloutId, nodeId, attempt: 1 })).toMatchObject({ kind });
  },
);

it('a cancel during the pre-check takes effect after the attempt has started, so nothing starts after the cancel', async () => {
  const nodeId = await insertNode(database.db);
  const rolloutId = await insertRollout(database.db, { status: 'running', targets_resolved_at: new Date() });
  await insertRolloutNode(database.db, rolloutId, nodeId);
  let canceled: Promise<void> | undefined;
  let taken = false;
  const sources = {
    chains: CHAINS,
    // Rendering is slow, and a cancel arrives in the meantime.
    renderConfigs: async () => {
      canceled = cancel(rolloutId).then(() => {
        taken = true;
      });
      await waitingForLock();
      expect(taken).toBe(false);
      return new Map();
    },
  };
  expect(await preCheckNode(database.db, sources, { rolloutId, nodeId, attempt: 1 })).toMatchObject({ kind: 'go' });
  await canceled;
  const events = await database.db
    .selectFrom('events')
    .select('kind')
    .where('rollout_id', '=', rolloutId)
    .orderBy('id')
    .execute();
  expect(events.map(({ kind }) => kind)).toEqual(['node_upgrade_started', 'rollout_control_ordered']);
});

/** Resolves when a transaction in this database waits for a lock, or when none has after a reasonable time. */
async function waitingForLock(): Promise<void> {
  const looks = `select 1 from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'`;
  for (let look = 0; look < 300; look += 1) {
    if ((await database.pool.query(looks)).rowCount) return;
    await new Promise((wake) => setTimeout(wake, 10));
  }
}
