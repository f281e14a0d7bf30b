import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { check } from '../testing/node-behaviour.ts';

const outcome = ({ verdict }) =>
  [verdict.kind, ...(verdict.reasons ?? [verdict.reason]).map(({ code }) => code)].join(' ');
const between = (min, max) => fc.integer({ min, max });
const RUNS = { seed: 7, numRuns: 40 };
const until = (end, reading) => ({ readingAt: (at) => (at < end ? reading : {}) });
const NO_PEERS = { applicationHealth: 'degraded' };
const EXITED = { reading: { active: false, mainPid: null } };

test('no timer undoes a node that loads, finds peers or catches up, and it passes when it is done', async () => {
  const slow = between(70, 400).chain((end) =>
    fc.constantFrom(
      { startsIn: end },
      until(end, NO_PEERS),
      until(end, { ...NO_PEERS, runtimeHealth: 'unhealthy' }),
      until(end, { syncStatus: 'syncing', runtimeHealth: 'unhealthy' }),
    ),
  );
  await fc.assert(
    fc.property(slow, between(0, 400), fc.constantFrom(undefined, 'none'), (after, probeFailsAt, others) => {
      expect(outcome(check({ after: { ...after, probeFailsAt }, others }))).toBe('healthy health_passed');
    }),
    RUNS,
  );
});

test('a node that follows the head without peers has its startup timeout before a person is asked', () => {
  const checked = check({ after: { unhealthyFrom: 0 }, policy: { startupTimeoutMs: 300_000 } }, 400);
  expect([outcome(checked), checked.stalledAt]).toEqual(['stalled health_regressed', 301]);
});

describe('a node that a person stops in its check', () => {
  const STOPPED = { ...EXITED.reading, stopped: true, applicationHealth: 'critical', height: null };
  const stoppedBetween = (from, to) => (at) => (at < from ? {} : at < to ? STOPPED : { mainPid: 999 });

  test('is not undone, and passes once it runs again', async () => {
    const passes = (from, length) =>
      check({ after: { readingAt: stoppedBetween(from, from + length) } }).verdict.kind === 'healthy';
    await fc.assert(fc.property(between(0, 50), between(1, 300), passes), RUNS);
  });

  test('stalls while it stays stopped', () => {
    expect(outcome(check({ after: { readingAt: stoppedBetween(20, 1e9) } }, 200))).toBe('stalled stopped_in_check');
  });

  test('is undone if it had crashed before', () => {
    expect(check({ after: { crashesEvery: 10, readingAt: stoppedBetween(25, 1e9) } }, 200).verdict.kind).toBe('failed');
  });
});

describe('a node whose host was cut off in its check', () => {
  const alone = (from, to) => ({
    readingAt: (at) => (at >= from && at < to ? { ...NO_PEERS, height: 1_000 + from } : {}),
  });

  test('is not undone while it looks for its peers again', async () => {
    const passes = (from, length, search) =>
      check({ after: alone(from, from + length + search), cutOff: [from, from + length] }).verdict.kind === 'healthy';
    await fc.assert(fc.property(between(0, 40), between(30, 400), between(0, 100), passes), RUNS);
  });

  test('is undone if it stays stuck, and without delay if it crashes', () => {
    expect(check({ after: alone(10, 1e9), cutOff: [10, 100] })).toMatchObject({ verdict: { kind: 'failed' }, at: 221 });
    expect(check({ after: { crashesEvery: 20 }, cutOff: [10, 100] })).toMatchObject({
      verdict: { kind: 'failed' },
      at: 101,
    });
  });
});

describe('when a chain that halted during the check resumes', () => {
  // Without a longest block interval, a halt keeps the check open.
  const HALT = { chainHaltsAt: 10, chainResumesAt: 200, blockSeconds: 1, maxBlockSeconds: null };
  const stuckUntil = (end) => (at) =>
    at > 10 && at < end ? { height: 1_010, ...(at > 202 && { syncStatus: 'stalled' }) } : {};
  const reference = (at) => ({ referenceHeight: 1_000 + Math.min(at, 10) + Math.max(0, at - 200) });

  test.each([
    ['other nodes report new blocks first', (end) => ({ after: { readingAt: stuckUntil(end) } })],
    [
      'its reference does',
      (end) => ({ others: 'none', after: { readingAt: (at) => ({ ...reference(at), ...stuckUntil(end)(at) }) } }),
    ],
    [
      "Docker's health check has yet to notice",
      (end) => ({ after: until(end, { runtimeHealth: 'unhealthy' }), policy: { waitMs: 90_000 } }),
    ],
  ])('a node is not undone because %s', (_, scenario) => {
    for (const end of [205, 210, 225]) expect(check({ ...HALT, ...scenario(end) }).verdict.kind).toBe('healthy');
  });

  test('a node that does not follow is undone', () => {
    const checked = check({ ...HALT, after: { stallsAt: 10 } });
    expect([outcome(checked), checked.at]).toEqual(['failed sync_stalled', 326]);
  });
});

describe('on a halted chain, even without an unchanged node to show that', () => {
  test('a node that was well at the last block is not undone for what the halt does to it later', async () => {
    const stalls = (others, peersLeaveAt, symptom) => {
      const readingAt = (at) => ({ ready: at < 12, ...(at >= peersLeaveAt && symptom) });
      const scenario = { chainHaltsAt: 10, others, after: { readingAt }, policy: { checksReady: true } };
      return check(scenario, 400).verdict.kind === 'stalled';
    };
    const symptoms = fc.constantFrom(NO_PEERS, { ...NO_PEERS, runtimeHealth: 'unhealthy' });
    await fc.assert(fc.property(fc.constantFrom('none', 'upgraded'), between(15, 200), symptoms, stalls), RUNS);
  });

  test('a node that starts into the halt, and finds no peer until after its end, passes', async () => {
    const passes = (others, syncStatus, end, search) => {
      const alone = (at) => ({ height: 1_000, syncStatus, ...(at < end + search && NO_PEERS) });
      const after = { readingAt: (at) => (at < end + search + 10 ? alone(at) : {}) };
      return check({ chainHaltsAt: 0, chainResumesAt: end, others, after }).verdict.kind === 'healthy';
    };
    const [others, sync] = [fc.constantFrom('none', 'upgraded', undefined), fc.constantFrom('synced', 'syncing')];
    await fc.assert(fc.property(others, sync, between(100, 400), between(0, 100), passes), RUNS);
  });

  test("Docker's health check does not fail a node before its height has shown whether the chain has halted", () => {
    const after = { readingAt: (at) => (at > 45 ? { runtimeHealth: 'unhealthy' } : {}) };
    expect(check({ chainHaltsAt: 30, others: 'upgraded', after }, 200).verdict.kind).toBe('stalled');
  });
});

test('no halt of the chain undoes a good release, whenever it begins and whenever the peers leave', async () => {
  const halts = fc.record({
    from: between(-100, 70),
    length: between(1, 400),
    peersStay: between(0, 200),
    others: fc.constantFrom('none', 'upgraded', undefined),
    waitMs: fc.constantFrom(10_000, 60_000),
    maxBlockSeconds: fc.constantFrom(60, null),
  });
  const outcomeOf = ({ from, length, peersStay, waitMs, ...around }) => {
    const [left, end] = [from + peersStay, from + length];
    const followsAt = end + (left < end ? Math.min(100, 5 + (end - left) / 5) : 2);
    const readingAt = (at) => {
      if (at < from || at >= followsAt) return { ready: true };
      const isBehind = at > end + 4 && at > from + 60 && around.others === undefined;
      const syncStatus = isBehind ? 'stalled' : left < 0 ? 'syncing' : 'synced';
      return { height: 1_000 + Math.floor(from / 2), ready: from > 0, syncStatus, ...(at >= left && NO_PEERS) };
    };
    const scenario = { ...around, chainHaltsAt: from, chainResumesAt: end, after: { readingAt } };
    return outcome(check({ ...scenario, policy: { waitMs, checksReady: true } }));
  };
  await fc.assert(
    fc.property(halts, (halt) => void expect(outcomeOf(halt)).toMatch(/^healthy/)),
    { ...RUNS, numRuns: 600 },
  );
});

test('a probe that is too busy to answer for a few heartbeats is no hang', () => {
  const busy = { applicationHealth: 'unknown', syncStatus: 'unknown', height: null };
  const after = { readingAt: (at) => (at > 50 && at < 70 ? busy : {}) };
  expect(outcome(check({ after }))).toBe('healthy health_passed');
});

describe('a fix stays installed without peers', () => {
  test.each([
    ['on a halted chain', { chainHaltsAt: -100 }],
    ['on the only node that we have there', { chainHaltsAt: -100, others: 'none' }],
    ['when the chain halts during the check', { chainHaltsAt: 10 }],
    ['when the chain resumes before it has found one', { chainHaltsAt: -100, chainResumesAt: 100 }],
  ])('%s', (_, around) => {
    const after = { unhealthyFrom: 0, stallsAt: 10, probeFailsAt: 200 };
    expect(check({ ...around, after }, 300).verdict.kind).toBe('stalled');
  });

  test('but not if it hangs', () => {
    expect(check({ chainHaltsAt: -100, after: { hangsAt: 20 } }).verdict.kind).toBe('failed');
  });
});

describe.each([
  ['hangs', { hangsAt: 20 }],
  ['hangs after its check has stalled', { unhealthyFrom: 0, hangsAt: 150 }],
  ['is stuck while the chain advances', { stallsAt: 20 }],
  ['has no peers and is stuck while the chain advances', { stallsAt: 20, unhealthyFrom: 0 }],
  ['keeps restarting', { crashesEvery: 20 }],
  ['takes another component down', { unhealthyFrom: 0, reading: { othersDown: ['b'] } }],
])('a release that %s', (_, after) => {
  test('is undone', () => expect(check({ after }, 200).verdict.kind).toBe('failed'));

  test.each([{ kind: 'fork' }, { oneWayData: 'own' }])('is left running with %o', (policy) => {
    expect(check({ after, policy }, 300).verdict).toMatchObject({ kind: 'stalled', evidence: 'worse' });
  });
});

test('an exit fails a node whose old version cannot run, unless the undo would stop another component for good', () => {
  expect(outcome(check({ after: EXITED, policy: { kind: 'fork' } }))).toBe('failed no_main_process');
  expect(outcome(check({ after: EXITED, policy: { oneWayData: 'own' } }))).toBe('failed no_main_process');
  expect(outcome(check({ after: EXITED, policy: { oneWayData: 'sibling' } }, 100))).toBe('stalled no_main_process');
});

test.each([{ kind: 'fork' }, { oneWayData: 'own' }])(
  'a node has most of a minute to be started again: %o',
  async (policy) => {
    const downFor = (from, length) => (at) =>
      at < from ? {} : at < from + length ? { ...EXITED.reading, height: null } : { mainPid: 999 };
    const passes = (from, length) => {
      const { verdict, stalledAt } = check({ after: { readingAt: downFor(from, length) }, policy });
      return verdict.kind === 'healthy' && stalledAt === null;
    };
    await fc.assert(fc.property(between(0, 50), between(1, 55), passes), RUNS);
    expect(check({ after: { readingAt: downFor(20, 1e9) }, policy }, 100).stalledAt).toBe(81);
  },
);

test.each([{ kind: 'fork' }, { oneWayData: 'own' }])(
  'a release that has made blocks is not undone, however it crashes then: %o',
  async (policy) => {
    const crashed = (restarts) => ({ ...EXITED.reading, crashed: true, restarts, height: null });
    const stalls = (from, isLooping) => {
      const readingAt = (at) => (at < from ? {} : crashed(isLooping ? at - from : 0));
      expect(check({ after: { readingAt }, policy }, 300).verdict).toMatchObject({
        kind: 'stalled',
        evidence: 'worse',
      });
    };
    await fc.assert(fc.property(between(20, 55), fc.boolean(), stalls), RUNS);
  },
);

test('the check of a rollback fails past its time, since that stops nothing and the other nodes are waiting', () => {
  expect(check({ after: { startsIn: 1e9 }, policy: { isRollback: true } }).verdict.kind).toBe('failed');
});

test.each([
  [{ kind: 'fork' }, 'stalled'],
  [{ oneWayData: 'own' }, 'stalled'],
  [{}, 'failed'],
])('a release that made blocks, and crashes once a person has restarted its node: %o', (policy, kind) => {
  const stopped = { ...EXITED.reading, stopped: true, height: null };
  const crashed = (at) => ({ ...EXITED.reading, crashed: true, restarts: at - 40, height: null });
  const readingAt = (at) => (at < 30 ? {} : at < 40 || at > 150 ? stopped : crashed(at));
  expect(check({ after: { readingAt }, policy }, 300).verdict.kind).toBe(kind);
});
