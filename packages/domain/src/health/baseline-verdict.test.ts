import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { messageOf } from '../reasons/reasons.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { check } from '../testing/node-behaviour.ts';
import { aChain, aRow, aSnapshot, ended, inFlight } from '../testing/snapshot-builder.ts';

const reasonsOf = ({ verdict }) => verdict.reasons ?? [verdict.reason];
const outcome = (checked) => [checked.verdict.kind, ...reasonsOf(checked).map(({ code }) => code)].join(' ');
const FOR_EVER = 1e9;

describe('starting', () => {
  test('the health wait begins at the first answer', () => {
    const checked = check({ after: { startsIn: 40 } });
    expect([outcome(checked), checked.at]).toEqual(['healthy health_passed', 101]);
  });

  test.each([
    ['none', 61],
    ['compatible', 601],
  ])('migration_type %s stalls at its startup timeout, with the cause', (kind, at) => {
    const checked = check({ after: { startsIn: FOR_EVER }, policy: { kind } });
    expect([checked.verdict.kind, checked.stalledAt]).toEqual(['stalled', at]);
    expect(reasonsOf(checked).map(messageOf)).toContain('The probe failed: timed out.');
  });

  test.each(['breaking', 'fork'])('%s asks a person, and passes when the migration is over', (kind) => {
    const checked = check({ after: { startsIn: 300 }, policy: { kind, startupTimeoutMs: 100_000 } });
    expect([outcome(checked), checked.stalledAt]).toEqual(['healthy health_passed', 101]);
  });

  test.each(['breaking', 'fork'])('%s is not stopped while it answers as unhealthy and makes no block', (kind) => {
    expect(check({ after: { stallsAt: 0, unhealthyFrom: 0 }, policy: { kind } })).toMatchObject({
      verdict: { kind: 'stalled' },
      stalledAt: 601,
    });
  });

  test("a container's health check is waited for, and its failure counts unless it failed before", () => {
    const failing = { reading: { runtimeHealth: 'unhealthy' } };
    expect(outcome(check({ after: { reading: { runtimeHealth: 'starting' } } }, 200))).toBe('wait node_starting');
    expect(outcome(check({ after: failing }))).toBe('failed container_unhealthy');
    expect(outcome(check({ before: failing, after: failing }))).toBe('healthy passed_no_worse');
  });
});

test.each([
  ['healthy before and not after', { after: { unhealthyFrom: 0 } }, 'stalled health_regressed'],
  [
    'the same, tolerated',
    { after: { unhealthyFrom: 0 }, policy: { toleratesDegraded: true } },
    'healthy passed_degraded',
  ],
  ['unhealthy before too', { before: { unhealthyFrom: 0 }, after: { unhealthyFrom: 0 } }, 'healthy passed_no_worse'],
  ['no block before either', { before: { stallsAt: 0 }, after: { stallsAt: 0 } }, 'healthy passed_no_worse'],
  ['no block while others go on', { after: { stallsAt: 0 } }, 'failed sync_stalled'],
  ['a few blocks, then none', { after: { stallsAt: 30 } }, 'failed sync_stalled'],
  ['no block on a halted chain', { after: {}, chainHaltsAt: 0 }, 'healthy passed_on_halted_chain'],
  [
    'the same where no gate holds the next batch',
    { after: {}, chainHaltsAt: 0, maxBlockSeconds: null },
    'stalled waiting_for_block',
  ],
  ['no block on a lone node', { after: { stallsAt: 0 }, others: 'none' }, 'stalled waiting_for_block'],
  ['no block on any upgraded node', { after: { stallsAt: 0 }, others: 'upgraded' }, 'stalled waiting_for_block'],
  [
    'a fork that waits for its voting power',
    { after: {}, chainHaltsAt: -60, chainResumesAt: 400, policy: { kind: 'fork' } },
    'healthy health_passed',
  ],
  ['a crash loop in a fork', { after: { crashesEvery: 20 }, policy: { kind: 'fork' } }, 'stalled crash_loop'],
  [
    'a breaking upgrade that makes blocks and has regressed',
    { after: { unhealthyFrom: 0 }, policy: { kind: 'breaking' } },
    'stalled health_regressed',
  ],
  ['a crash every 50 s', { after: { crashesEvery: 50 } }, 'failed crash_loop'],
  ['another component that went down', { after: { reading: { othersDown: ['b'] } } }, 'failed other_component_down'],
  [
    'one that was down before',
    { before: { reading: { othersDown: ['b'] } }, after: { reading: { othersDown: ['b'] } } },
    'healthy health_passed',
  ],
  ['a second instance', { after: { reading: { otherInstances: ['b'] } } }, 'stalled duplicate_instance'],
  [
    'not ready while it makes blocks',
    { after: { reading: { ready: false } }, others: 'none', policy: { checksReady: true } },
    'failed not_ready',
  ],
])('%s', (_, scenario, expected) => {
  expect(outcome(check(scenario))).toBe(expected);
});

test('after one restart, success needs one whole wait', () => {
  expect(check({ after: { crashesAt: 45 } })).toMatchObject({ verdict: { kind: 'healthy' }, at: 106 });
});

test('a node that is still syncing succeeds, and holds the next batch only if it was synced before', () => {
  const behind = { syncedAt: FOR_EVER };
  expect(check({ after: behind }).verdict).toMatchObject({ reason: { code: 'passed_syncing' }, catchingUp: true });
  expect(check({ before: behind, after: behind }).verdict).toMatchObject({ kind: 'healthy', catchingUp: false });
});

/** Whether the rollout starts node `b` of the next batch after this check of node `a`. */
function nextBatchStarts({ verdict, at }, { chainHaltsAt, maxBlockSeconds }) {
  const now = at * 1000;
  const rows = { healthy: ended('a', 'succeeded'), failed: ended('a', 'failed') };
  const snapshot = aSnapshot({
    rollout: { failureThreshold: 0, minAttempted: 1 },
    nodes: [rows[verdict.kind] ?? inFlight('a', { status: 'validating' }), aRow('b', { batchIndex: 1 })],
    chain: aChain({
      bestHeight: 1,
      heightGrewAt: (chainHaltsAt ?? at) * 1000,
      maxBlockIntervalMs: maxBlockSeconds && maxBlockSeconds * 1000,
    }),
    stalledChecks: verdict.kind === 'stalled' ? [{ nodeId: 'a', why: '' }] : [],
    catchingUp: verdict.catchingUp ? [{ nodeId: 'a', batchIndex: 0, deadline: now + 1 }] : [],
  });
  return decideNext(snapshot, now).kind === 'run';
}

const between = (min, max) => fc.integer({ min, max });
const maybe = (arbitrary) => fc.option(arbitrary, { nil: undefined, freq: 2 });
const surroundings = fc.record({
  others: fc.constantFrom(undefined, 'none', 'upgraded'),
  chainHaltsAt: fc.option(between(0, 200), { nil: undefined, freq: 2 }),
  blockSeconds: between(1, 6),
  heartbeatSeconds: between(2, 10),
  maxBlockSeconds: fc.constantFrom(null, 20, 60),
  policy: fc.record({
    kind: fc.constantFrom('none', 'compatible', 'breaking', 'fork'),
    waitMs: fc.constantFrom(60_000, 90_000),
    startupTimeoutMs: fc.constant(120_000),
  }),
});
// Each run judges up to 300 heartbeats, and each judgment reads all earlier ones.
const RUNS = { seed: 18, numRuns: process.env.HOODCLOUD_TEST_FULL ? 1_000 : 60 };
const PATIENT = { timeout: 600_000 };

test('a node that is worse than its baseline never lets the next batch start', PATIENT, async () => {
  // Each fault shows within the first half of the health wait: what comes after the wait, no check can see.
  const fault = fc.oneof(
    fc.record({ startsIn: fc.constant(FOR_EVER) }),
    fc.record({ hangsAt: between(0, 30) }),
    fc.record({ stallsAt: between(0, 30) }),
    fc.record({ crashesEvery: between(3, 58) }),
    fc.record({ unhealthyFrom: between(0, 30) }),
    fc.record({ syncedAt: fc.constant(FOR_EVER) }),
  );
  await fc.assert(
    fc.property(surroundings, fault, between(0, 100), (around, bad, startsIn) => {
      const scenario = { ...around, after: { startsIn, ...bad } };
      const checked = check(scenario, 600);
      expect(nextBatchStarts(checked, scenario), outcome(checked)).toBe(false);
      expect(checked.verdict.kind === 'wait' && checked.stalledAt === null, 'it waits in silence').toBe(false);
    }),
    RUNS,
  );
});

test('a node whose height has not changed for three slow heartbeats does not pass as growing', () => {
  const scenario = { blockSeconds: 1, heartbeatSeconds: 10, policy: { waitMs: 60_000 }, after: { stallsAt: 22 } };
  expect(outcome(check(scenario))).toBe('failed sync_stalled');
});

test('a good node is never rolled back, and on a live chain it lets the next batch start', PATIENT, async () => {
  const good = fc.record({
    startsIn: between(0, 50),
    crashesAt: maybe(between(1, 55)),
    probeFailsAt: maybe(between(0, 300)),
  });
  await fc.assert(
    fc.property(surroundings, good, fc.boolean(), (around, after, wasUnhealthy) => {
      const before = wasUnhealthy ? { unhealthyFrom: 0 } : {};
      const scenario = { ...around, before, after: { ...after, ...before } };
      const checked = check(scenario, 600);
      expect(checked.verdict.kind, outcome(checked)).not.toBe('failed');
      if (around.chainHaltsAt === undefined) expect(nextBatchStarts(checked, scenario), outcome(checked)).toBe(true);
      if (wasUnhealthy) expect(outcome(checked)).not.toBe('healthy health_passed');
    }),
    RUNS,
  );
});

test(
  'no timer stops a breaking upgrade or a fork before its first block, however long it migrates',
  PATIENT,
  async () => {
    const migrating = fc.oneof(
      fc.record({ startsIn: between(0, 1_000) }),
      fc.record({
        startsIn: between(0, 100),
        stallsAt: fc.constant(0),
        unhealthyFrom: maybe(between(0, 200)),
        hangsAt: maybe(between(0, 200)),
      }),
    );
    await fc.assert(
      fc.property(surroundings, fc.constantFrom('breaking', 'fork'), migrating, (around, kind, after) => {
        const checked = check({ ...around, after, policy: { ...around.policy, kind } }, 500);
        expect(checked.verdict.kind, outcome(checked)).not.toBe('failed');
      }),
      RUNS,
    );
  },
);
