import { expect, test } from 'vitest';
import { simulateFleets } from '../../testing/simulate-fleets.ts';

/** A bound against a hang, not an expectation. */
const TIMEOUT_MS = 600_000;

test(
  'fleets of thousands of nodes keep every rule after every step, whatever happens',
  async () => {
    const { coverage, rollouts, nodes, steps } = await simulateFleets({ seed: 7, steps: 600 });
    expect(steps).toBeGreaterThanOrEqual(600);
    expect(nodes / rollouts).toBeGreaterThan(1_000);
    // rollout-walk.test.ts reaches every rule; these are the ones that only large fleets stress
    for (const name of ['max_in_flight', 'batch_size', 'one_batch', 'stands_still'] as const) {
      expect(coverage.invariants.get(name) ?? 0, name).toBeGreaterThan(10);
    }
  },
  TIMEOUT_MS,
);

test(
  'the rules also hold with a seed that has not been tried, which a failure names',
  async () => {
    const seed = Math.floor(Math.random() * 1_000_000);
    const { steps } = await simulateFleets({ seed, steps: 10_000, mostNodes: 100 });
    expect(steps).toBeGreaterThanOrEqual(10_000);
  },
  TIMEOUT_MS,
);
