import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isEndedNode } from '../../state/node-upgrade-status.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { MIGRATION_TYPES, ROLLOUT_STRATEGIES } from '../../state/rollout-strategy-name.ts';
import { randomStep, START, type Step, take } from '../../testing/random-steps.ts';
import type { RolloutWorld } from '../../testing/rollout-world.ts';
import { settle } from '../../testing/settle.ts';
import { aPendingWorld } from '../../testing/small-world.ts';

/** A bound against a hang, not an expectation: the default takes seconds. */
const TIMEOUT_MS = 600_000;
/** For more runs, set `HOODCLOUD_SIMULATION_RUNS=20000`. A failure prints the seed and path that repeat it. */
const RUNS = Number(process.env.HOODCLOUD_SIMULATION_RUNS ?? (process.env.HOODCLOUD_TEST_FULL ? 2_000 : 100));

const aWorld = fc.record({
  nodes: fc.integer({ min: 1, max: 9 }),
  sentries: fc.nat({ max: 3 }),
  strategy: fc.constantFrom(...ROLLOUT_STRATEGIES),
  migrationType: fc.constantFrom(...MIGRATION_TYPES),
  batchSize: fc.integer({ min: 1, max: 4 }),
  canarySize: fc.integer({ min: 1, max: 2 }),
  failureThreshold: fc.constantFrom(0, 0.25, 0.5, 1),
  maxFailures: fc.option(fc.integer({ min: 0, max: 3 })),
  minAttempted: fc.integer({ min: 1, max: 3 }),
  maxInFlight: fc.option(fc.integer({ min: 1, max: 3 })),
  forceContinue: fc.boolean(),
  offlinePolicy: fc.constantFrom('skip', 'wait'),
});

type World = typeof aWorld extends fc.Arbitrary<infer Value> ? Value : never;

const aStep = randomStep(1);

function simulate(spec: World, steps: readonly Step[]): RolloutWorld {
  const { nodes, sentries, ...rollout } = spec;
  const world = aPendingWorld(nodes, rollout);
  for (const { nodeId } of world.rows.slice(0, sentries)) world.setNode(nodeId, { nodeType: 'sentry' });
  for (const what of steps) take(world, what);
  settle(world);
  return world;
}

test(
  'whatever nodes, hosts, chain and people do, no rule is broken and the rollout comes to its end',
  async () => {
    await fc.assert(
      fc.property(aWorld, fc.array(aStep, { maxLength: 60 }), (spec, steps) => {
        const { rollout, rows } = simulate(spec, [START, ...steps]);
        expect(isEndedRollout(rollout.status)).toBe(true);
        if (rollout.status === 'completed') expect(rows.every((row) => isEndedNode(row.status))).toBe(true);
      }),
      { numRuns: RUNS },
    );
  },
  TIMEOUT_MS,
);

test('a rollback waits for a sentry that is held for a moment after another is back', () => {
  const world = aPendingWorld(3, { strategy: 'rolling', batchSize: 1 });
  for (const nodeId of ['n0', 'n1']) world.setNode(nodeId, { nodeType: 'sentry' });
  settle(world);
  world.now += 1;
  expect(world.order('rollback')).toBe(true);
  while (world.row('n0').status !== 'rolled_back') take(world, { do: 'round', well: true });
  world.setNode('n1', { busyWithRolloutId: 'r0' });
  expect(world.askKnowingOnlyTheAsked()).toMatchObject({ kind: 'wait' });
});

test(
  'the simulation reaches every final status, so that a pass is meaningful',
  async () => {
    const expected = [
      'rollback canceled canceled_by_operator',
      'rollback failed rollback_incomplete',
      'rollback rolled_back rollback_completed',
      'upgrade canceled canceled_by_operator',
      'upgrade completed all_nodes_ended',
      'upgrade failed all_nodes_ended',
      'upgrade failed no_eligible_targets',
    ];
    const ends = new Set<string>();
    const worlds = fc.tuple(aWorld, fc.array(aStep, { minLength: 20, maxLength: 60 }));
    for (const [spec, steps] of await fc.sample(worlds, { numRuns: 1_000, seed: 7 })) {
      const { rollout } = simulate(spec, [START, ...steps]);
      ends.add(`${rollout.direction} ${rollout.status} ${rollout.statusReason}`);
      if (ends.size === expected.length && !process.env.HOODCLOUD_TEST_FULL) break;
    }
    expect([...ends].sort()).toEqual(expected);
  },
  TIMEOUT_MS,
);
