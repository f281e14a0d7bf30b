import { expect, it } from 'vitest';
import { soak } from '../faults/soak.ts';

it('repeated rollouts while roles and stores are killed at random: no duplicates, no losses, database and agents agree', async () => {
  const seen = await soak({ minutes: 1, seed: 'ci-4' });
  expect(seen).toMatchObject({
    doubleCommands: 0,
    lostEvents: 0,
    skippedNodes: 0,
    unfinishedRollouts: 0,
    disagreeing: 0,
  });
  expect(Object.values(seen.kills).filter((count) => count > 0).length).toBeGreaterThan(1);
  expect(seen.upgrades).toBe(seen.rollouts * 6);
  expect(seen.tables.end.events.rows).toBeGreaterThan(seen.tables.begin.events.rows);
  expect(Math.min(...Object.values(seen.peakRssMb))).toBeGreaterThan(0);
}, 900_000);
