import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { preCheckNode } from '../testing/rollouts/single-steps.ts';
import { loadQuorum } from './load-quorum.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

const RULE = { limit: { numerator: 1n, denominator: 3n }, nodeTypes: ['validator'] };
const SETTINGS = { quorum: async () => RULE, maxBlockIntervalMs: async () => null };

it('sums the power that is down, prefers manual values to metrics, and uses the last reported total', async () => {
  const { db } = database;
  const now = Date.now();
  const reported = (power: number, chain: number, ago: number) => ({
    voting_power: power,
    chain_power: chain,
    voting_power_at: new Date(now - ago),
  });
  await insertNode(db, { name: 'up', ...reported(10, 90, 60_000) });
  await insertNode(db, { name: 'dead', state: 'down', ...reported(20, 80, 3_600_000) });
  await insertNode(db, {
    name: 'by-hand',
    state: 'syncing',
    labels: { voting_power: '7' },
    ...reported(1, 100, 1_000),
  });
  await insertNode(db, { name: 'stale', state: 'down', ...reported(5, 50, 25 * 3_600_000) });
  await insertNode(db, { name: 'full', node_type: 'full', state: 'down' });
  await insertNode(db, { name: 'gone', state: 'terminated', ...reported(50, 90, 1_000) });
  await insertNode(db, { name: 'elsewhere', chain_profile_id: 'other', state: 'down', ...reported(50, 90, 1_000) });
  expect(await loadQuorum(db, SETTINGS, 'testchain', new Date())).toMatchObject({
    ...RULE,
    chain: 'testchain',
    total: 100n,
    down: 27n,
    names: ['by-hand', 'dead'],
    unknown: ['stale'],
  });
  expect(await loadQuorum(db, SETTINGS, 'nobody', new Date())).toMatchObject({ total: null, down: 0n });
});

it('does not take the total from one node that reports more than the others', async () => {
  for (const [ago, chain_power] of [9_000, 100, 100].entries()) {
    const voting_power_at = new Date(Date.now() - ago * 1_000);
    await insertNode(database.db, { chain_profile_id: 'odd', voting_power: 20, chain_power, voting_power_at });
  }
  expect(await loadQuorum(database.db, SETTINGS, 'odd', new Date())).toMatchObject({ total: 100n });
});

it('only one of four validators that start at the same moment gets through, because the chain has one lock', async () => {
  const { db } = database;
  const rolloutId = await insertRollout(db, {
    chain_profile_id: 'four',
    status: 'running',
    strategy: 'all_at_once',
    targets_resolved_at: new Date(),
  });
  const nodes: string[] = [];
  for (let i = 0; i < 4; i++) {
    nodes.push(await insertNode(db, { chain_profile_id: 'four', labels: { voting_power: '10' } }));
  }
  for (const nodeId of nodes) await insertRolloutNode(db, rolloutId, nodeId, { offered_at: new Date() });
  const chains = {
    runtime: async () => null,
    maxBlockIntervalMs: async () => null,
    heightMetric: async () => null,
    stableMs: async () => null,
    trustRules: async () => null,
    quorum: async () => RULE,
  };
  const sources = { chains, renderConfigs: async () => new Map() };
  const answers = await Promise.all(
    nodes.map((nodeId) => preCheckNode(db, sources, { rolloutId, nodeId, attempt: 1 })),
  );
  expect(answers.filter(({ kind }) => kind === 'go')).toHaveLength(1);
});
