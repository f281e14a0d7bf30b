import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seededShuffle } from '../rollout/batching/seeded-random.ts';
import { draftOf, factsOf, manifestOf, rolloutOf, said, storedOf } from '../testing/calendar-world.ts';
import { claimsOf, mergeClaims } from './claims.ts';
import { computeCalendar } from './compute-calendar.ts';
import { ANNOUNCEMENT_STATUSES, UPGRADE_SOURCES } from './upgrade-announcement.ts';

const RUNS = { seed: 23, numRuns: 150 };
/** Few values, so that claims often collide. */
const identity = {
  binary: fc.constantFrom('noded', 'noded', 'noded', 'feeder'),
  plan: fc.constantFrom(null, 'v2', 'V2', 'v3'),
  version: fc.constantFrom(null, 'v2', 'v2.0.0', '2.0.0', 'v2.0.1'),
  height: fc.constantFrom(null, 99, 100, 200),
};
const announcement = fc.record({
  ...identity,
  source: fc.constantFrom(...UPGRADE_SOURCES),
  status: fc.constantFrom(...ANNOUNCEMENT_STATUSES),
  currentPlan: fc.boolean(),
  draft: fc.constantFrom(null, draftOf(null), draftOf('b'), draftOf('c')),
});
const own = { ...identity, version: fc.constantFrom('v2.0.0', 'v2.0.1') };
const world = fc
  .record({
    announcements: fc.array(announcement, { maxLength: 8 }),
    manifests: fc.array(fc.record({ ...own, adopted: fc.boolean() }), { maxLength: 3 }),
    rollouts: fc.array(fc.record({ ...own, status: fc.constantFrom('running', 'canceled', 'completed') }), {
      maxLength: 2,
    }),
    bestHeight: fc.constantFrom(null, 50, 99, 150),
  })
  .map(({ announcements, manifests, rollouts, bestHeight }) =>
    factsOf({
      bestHeight,
      announcements: announcements.map((one, at) =>
        said(one.source, `${at}`, { ...one, currentPlan: one.currentPlan && one.source === 'governance' }),
      ),
      manifests: manifests.map((one, at) => manifestOf(`m${at}`, one)),
      rollouts: rollouts.map((one, at) => rolloutOf(['staged'], { ...one, id: `r${at}` })),
    }),
  );

it('gives the same calendar in whatever order the facts come', async () => {
  await fc.assert(
    fc.property(world, fc.string(), (facts, seed) => {
      const [announcements, manifests, rollouts] = [facts.announcements, facts.manifests, facts.rollouts].map((list) =>
        seededShuffle(list, seed),
      );
      expect(computeCalendar({ ...facts, announcements, manifests, rollouts })).toEqual(computeCalendar(facts));
    }),
    RUNS,
  );
});

it('puts each announcement in exactly one upgrade, which never has two components or two plans of the chain', async () => {
  await fc.assert(
    fc.property(world, (facts) => {
      const upgrades = mergeClaims(claimsOf(facts));
      const keys = upgrades.flatMap(({ claims }) => claims.flatMap((claim) => claim.announcement?.key ?? []));
      expect(keys.sort()).toEqual(facts.announcements.map(({ key }) => key));
      for (const { claims, binary, plan, height } of upgrades) {
        expect(claims.filter((claim) => claim.binary !== binary)).toEqual([]);
        for (const claim of claims.filter((one) => one.origin === 'governance' && one.height !== null)) {
          expect([claim.plan?.toLowerCase(), claim.height]).toEqual([plan?.toLowerCase(), height]);
        }
      }
    }),
    RUNS,
  );
});

it('changes no state when it is evaluated again, whatever was stored before', async () => {
  await fc.assert(
    fc.property(world, world, (earlier, facts) => {
      const first = storedOf(computeCalendar({ ...facts, stored: storedOf(computeCalendar(earlier)) }));
      const second = storedOf(computeCalendar({ ...facts, stored: first }));
      const brief = ({ id, key, state, cancelCause }) => ({ id, key, state, cancelCause });
      expect(second.map(brief)).toEqual(first.map(brief));
    }),
    RUNS,
  );
});
