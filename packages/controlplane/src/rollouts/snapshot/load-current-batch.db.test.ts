import { explainRollout } from '@hoodcloud/domain/explain/explain-rollout';
import { seededRandom } from '@hoodcloud/domain/rollout/batching/seeded-random';
import { countedFailures } from '@hoodcloud/domain/rollout/decide/failure-threshold';
import { withoutOtherBatches } from '@hoodcloud/domain/testing/without-other-batches';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { legalControls } from '../read/legal-controls.ts';
import { DECISION, loadRolloutSnapshot, type SnapshotScope } from './load-rollout-snapshot.ts';

const CHAINS = { maxBlockIntervalMs: async () => null, trustRules: async () => null };
const NOW = new Date('2030-01-01T00:00:00Z');
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);
const ended = (status: 'succeeded' | 'failed', seconds: number) =>
  ({ status, attempt_count: 1, started_at: ago(seconds), ended_at: ago(seconds - 1) }) as const;

let database: MigratedDatabase;
let rolloutId: string;
beforeEach(async () => {
  database = await createMigratedDatabase();
  const rollout = { status: 'running', failure_threshold: 0.2, targets_resolved_at: ago(900) } as const;
  rolloutId = await insertRollout(database.db, rollout);
});
afterEach(() => database.dispose());

async function load(scope: SnapshotScope = DECISION) {
  const snapshot = await database.db
    .transaction()
    .execute((tx) => loadRolloutSnapshot(tx, rolloutId, CHAINS, NOW, scope));
  if (!snapshot) throw new Error('no rollout');
  return snapshot;
}

/** Ten batches of one node. The first five have ended, and the second of them failed. */
async function halfWay(): Promise<string[]> {
  const ids: string[] = [];
  for (let batch = 0; batch < 10; batch += 1) {
    const nodeId = await insertNode(database.db);
    const row = batch < 5 ? ended(batch === 1 ? 'failed' : 'succeeded', 600 - batch * 60) : {};
    await insertRolloutNode(database.db, rolloutId, nodeId, { batch_index: batch, ...row });
    ids.push(nodeId);
  }
  return ids;
}

it('loads the first batch, failures, the latest start and the next batch, and counts the other attempts', async () => {
  await halfWay();
  const snapshot = await load();
  expect(snapshot.nodes.map(({ batchIndex }) => batchIndex)).toEqual([0, 1, 4, 5]);
  expect(countedFailures(snapshot, null)).toEqual({ attempted: 5, failed: 1 });
});

it('loads a node that is asked for, whatever its batch, and counts it once', async () => {
  const ids = await halfWay();
  const snapshot = await load({ asked: ids.filter((_, batch) => batch === 2 || batch === 8) });
  expect(snapshot.nodes.map(({ batchIndex }) => batchIndex)).toEqual([0, 1, 2, 4, 5, 8]);
  expect(countedFailures(snapshot, null).attempted).toBe(5);
});

it.each([{ status: 'canceled' }, { direction: 'rollback' }, { stage: true }] as const)(
  'loads every row of a rollout with %o',
  async (change) => {
    await halfWay();
    await database.db.updateTable('rollouts').set(change).execute();
    expect((await load()).nodes).toHaveLength(10);
  },
);

it('selects the rows that the simulation keeps, and they explain the rollout as all rows do', async () => {
  const { db } = database;
  const nodeIds = await Promise.all(Array.from({ length: 12 }, () => insertNode(db)));
  const random = seededRandom('current batch');
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)] as Item;
  const done = () =>
    pick([
      ended('succeeded', pick([5, 100, 200, 300])),
      ended('succeeded', pick([100, 200, 300])),
      { ...ended('succeeded', 400), requested_attempt: 2 },
      { ...ended('failed', 250), requested_attempt: pick([1, 2]) },
      { status: 'skipped', status_reason: pick(['agent_offline', 'retry_by_operator']) } as const,
    ]);
  const open = () =>
    pick([
      {},
      {},
      {},
      { offered_at: ago(pick([1, 100])) },
      { stage_state: 'not_ready' } as const,
      { status: 'in_progress', attempt_count: 1, started_at: ago(pick([2, 500])) } as const,
    ]);
  const seen = { ahead: 0, behind: 0, whole: 0 };
  for (let run = 0; run < 40; run += 1) {
    await db.deleteFrom('rollout_nodes').execute();
    await db
      .updateTable('rollouts')
      .set({ strategy: pick(['rolling', 'canary'] as const) })
      .execute();
    const doneUpTo = pick([-2, 1, 2, 3, 4]);
    const rows = nodeIds.map((node_id) => ({ node_id, batch_index: pick([-1, 0, 1, 2, 3, 4]) }));
    await db
      .insertInto('rollout_nodes')
      .values(
        rows.map((row) => ({
          rollout_id: rolloutId,
          ...row,
          ...(row.batch_index <= doneUpTo === random() < 0.95 ? done() : open()),
        })),
      )
      .execute();
    const [whole, part] = [await load('whole'), await load()];
    const { nodes, succeededNotLoaded = 0 } = withoutOtherBatches(whole, NOW.getTime());
    expect(part).toMatchObject({ nodes, succeededNotLoaded });
    const [ofPart, ofWhole] = [part, { ...whole, fleet: part.fleet }].map((snapshot) => ({
      ...explainRollout(snapshot, null, NOW.getTime()),
      context: null,
      controls: legalControls(snapshot, { rollout: null, node: null }),
    }));
    expect(ofPart).toEqual(ofWhole);
    if (succeededNotLoaded > 0) seen.behind += 1;
    if (nodes.length + succeededNotLoaded < nodeIds.length) seen.ahead += 1;
    if (nodes.length === nodeIds.length) seen.whole += 1;
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(3);
});
