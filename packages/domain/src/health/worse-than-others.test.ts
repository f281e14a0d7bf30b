import { describe, expect, test } from 'vitest';
import { check } from '../testing/node-behaviour.ts';

const outcome = ({ verdict }) => [verdict.kind, ...(verdict.reasons ?? []).map(({ code }) => code)].join(' ');

describe('a node that calls itself synced', () => {
  const behindBy = (secondsAt, blockSeconds = 1, more = {}) => {
    const readingAt = (at) => ({ height: 1_000 + Math.floor((at - secondsAt(at)) / blockSeconds) });
    return check({ after: { readingAt }, blockSeconds, ...more });
  };

  test.each([0.5, 1, 6])('fails if it falls ever further behind blocks of %s s', (blockSeconds) => {
    expect(outcome(behindBy((at) => at / 2, blockSeconds))).toBe('failed falls_behind');
  });

  test.each([
    ['is a few seconds late', () => 4, false],
    ['closes in', (at) => Math.max(0, 50 - at / 2), false],
    ['is slow while its caches are cold', (at) => Math.max(0, Math.min(at / 2, 60 - at)), false],
    ['stays far behind', () => 40, true],
  ])('passes if it %s', (_, secondsAt, catchingUp) => {
    expect(behindBy(secondsAt).verdict).toMatchObject({ kind: 'healthy', catchingUp });
  });

  test('is not kept in its check for a small lag that does not grow', () => {
    expect(behindBy(() => 10).at).toBe(61);
  });

  test('is not undone at a fork', () => {
    expect(behindBy((at) => at / 2, 1, { policy: { kind: 'fork' } }).stalledAt).not.toBeNull();
  });
});

describe('a node that loses ground until its chain halts', () => {
  const withHalt = (chainHaltsAt, seconds, paceAt = (_) => 0.5) => {
    const chainResumesAt = chainHaltsAt + seconds;
    const heights = [0];
    for (let at = 1; at < 1_000; at += 1) {
      const head = Math.min(at, chainHaltsAt) + Math.max(0, at - chainResumesAt);
      heights.push(Math.min(head, heights.at(-1) + paceAt(at)));
    }
    const readingAt = (at) => ({ height: 1_000 + Math.floor(heights[at]) });
    return check({ after: { readingAt }, blockSeconds: 1, chainHaltsAt, chainResumesAt });
  };
  const halts = [22, 35, 50].flatMap((at) => [20, 45, 100, 400].map((seconds) => [at, seconds]));

  test.each(halts)('at second %s, for %s s, fails once the chain goes on', (at, seconds) => {
    expect(outcome(withHalt(at, seconds))).toBe('failed falls_behind');
  });

  test.each(halts)('at second %s, for %s s, passes if it keeps pace afterwards', (at, seconds) => {
    expect(outcome(withHalt(at, seconds, (now) => (now < at ? 0.5 : 3)))).toBe('healthy');
  });

  test('does not pass by syncing the blocks that it missed in its restart, more slowly than they were made', () => {
    const readingAt = (at) => ({ syncStatus: 'syncing', height: 990 + Math.floor(at / 4) });
    expect(outcome(check({ after: { readingAt }, chainHaltsAt: 12, chainResumesAt: 70 }, 200))).toBe(
      'stalled falls_behind',
    );
  });

  test('fails although the halt takes up its health wait before it shows any lag', () => {
    expect(outcome(withHalt(3, 55))).toBe('failed falls_behind');
  });

  test('is left to a person if the halt lasts', () => {
    expect(outcome(withHalt(35, Infinity))).toBe('stalled lost_ground waiting_for_block');
  });

  test('passes on the halted chain if it had only been looking for peers', () => {
    expect(withHalt(35, Infinity, (at) => (at < 25 ? 0 : 10)).verdict.reason.code).toBe('passed_on_halted_chain');
  });
});

describe('a node with no faster one beside it', () => {
  /** The agent reports the age of the newest block only above 20 s. */
  const aged = (height, seconds) => ({ height, ...(seconds > 20 && { headDelayMs: Math.round(seconds) * 1000 }) });
  const behindBy = (secondsAt, blockSeconds, policy = {}, reading = {}) => {
    const readingAt = (at) => {
      const blocks = Math.floor((at - secondsAt(at)) / blockSeconds);
      return aged(1_000 + blocks, at - blocks * blockSeconds);
    };
    return check({ after: { reading, readingAt }, blockSeconds, others: 'upgraded', policy });
  };
  const cases = [1, 2.5, 6].flatMap((blockSeconds) =>
    ['fork', 'none'].flatMap((kind) => ['synced', 'syncing'].map((syncStatus) => [blockSeconds, kind, syncStatus])),
  );

  test.each(cases)('stalls if its blocks of %s s get ever older (%s, %s)', (blockSeconds, kind, syncStatus) => {
    const checked = behindBy((at) => 12 + 0.4 * at, blockSeconds, { kind }, { syncStatus });
    expect(outcome(checked)).toBe('stalled falls_behind');
    expect(checked.stalledAt).toBeLessThan(150);
  });

  test.each([
    ['closes in', (at) => Math.max(0, 200 - at / 2)],
    ['stays far behind', () => 40],
  ])('passes after its health wait if it %s', (_, secondsAt) => {
    expect(behindBy(secondsAt, 2, { kind: 'fork' })).toMatchObject({ at: 61, verdict: { kind: 'healthy' } });
  });

  test('passes by itself once it keeps pace', () => {
    expect(outcome(behindBy((at) => Math.min(at / 2, Math.max(0, 300 - at)), 2))).toBe('healthy');
  });

  test.each([8, 11, 13, 14, 16, 18, 20, 24, 28])('passes on a chain that limps at %s s a block', (seconds) => {
    for (let phase = 0; phase < seconds; phase += 1) {
      // A block carries the time of the one before it.
      const readingAt = (at) => aged(1_000 + Math.floor((at + phase) / seconds), seconds + ((at + phase) % seconds));
      const checked = check({ after: { readingAt }, blockSeconds: 1, others: 'upgraded', policy: { kind: 'fork' } });
      expect(checked).toMatchObject({ stalledAt: null, verdict: { kind: 'healthy' } });
      expect(checked.at).toBeLessThan(120);
    }
  });
});

describe('a node that says that it is syncing', () => {
  const behindBy = (secondsAt, policy = {}) => {
    const readingAt = (at) => ({ syncStatus: 'syncing', height: 1_000 + Math.floor(at - secondsAt(at)) });
    return check({ after: { readingAt }, blockSeconds: 1, policy });
  };

  test.each([10_000, 60_000])('stalls if it falls ever further behind, with a health wait of %s ms', (waitMs) => {
    expect(outcome(behindBy((at) => 10 + at / 2, { waitMs }))).toBe('stalled falls_behind');
  });

  test('passes after its health wait if it closes in', () => {
    expect(behindBy((at) => 90 - at / 2)).toMatchObject({ at: 61, verdict: { kind: 'healthy', catchingUp: true } });
  });

  test('is not undone for being slow at first', () => {
    expect(outcome(behindBy((at) => Math.min(at / 2, 300 - at)))).toBe('healthy');
  });
});

describe.each([
  ['says that it is syncing', { syncStatus: 'syncing' }, undefined],
  ['calls itself synced', { lagging: true }, undefined],
  ['has no faster node beside it', { syncStatus: 'syncing' }, 'upgraded'],
])('a node that was already behind, and %s', (_, reading, others) => {
  const behindBy = (secondsAt, blockSeconds = 1, isLagUnknownAt = (_) => false) => {
    const readingAt = (at) => ({
      height: 1_000 + Math.floor((at - secondsAt(at)) / blockSeconds),
      ...(isLagUnknownAt(at) ? { lag: null } : others && { headDelayMs: Math.round(secondsAt(at)) * 1000 }),
    });
    return check({ before: { reading, readingAt }, after: { reading, readingAt }, blockSeconds, others }, 400);
  };

  test.each([
    ['closed in', (at) => 40 - at / 2],
    ['kept pace', () => 40],
  ])('stalls if it %s before, and now falls ever further behind', (_, before) => {
    expect(outcome(behindBy((at) => (at < 0 ? before(at) : 40 + at / 2)))).toBe('stalled falls_behind');
  });

  test.each([0.25, 0.5, 2])('kept pace with blocks of %s s if its last one came two seconds late', (blockSeconds) => {
    const secondsAt = (at) => (at < -5 ? 40 : 42 + Math.max(0, at / 2));
    expect(outcome(behindBy(secondsAt, blockSeconds))).toBe('stalled falls_behind');
  });

  test.each([-35, -20, -5])('kept pace although its lag was unknown at second %s', (second) => {
    const secondsAt = (at) => 40 + Math.max(0, at / 2);
    expect(outcome(behindBy(secondsAt, 1, (at) => at === second))).toBe('stalled falls_behind');
  });

  test.each([-35, -20, -5])('passes if it was losing ground, although its lag was unknown at second %s', (second) => {
    const isUnknownAt = (at) => at === second;
    expect(outcome(behindBy((at) => 200 + at / 2, 1, isUnknownAt))).toBe('healthy');
  });

  test.each([0.25, 0.5, 2])('passes if it was losing ground to blocks of %s s before too', (blockSeconds) => {
    expect(behindBy((at) => 200 + at / 2, blockSeconds)).toMatchObject({ at: 61, verdict: { kind: 'healthy' } });
  });

  test.each([
    ['goes on closing in', (at) => 80 - at / 2],
    ['goes on keeping pace', () => 40],
    ['stood still before', (at) => (at < 0 ? 330 + at : 330 + at / 2)],
  ])('passes after its health wait if it %s', (_, secondsAt) => {
    expect(behindBy(secondsAt)).toMatchObject({ at: 61, verdict: { kind: 'healthy', catchingUp: false } });
  });
});

describe('an unchanged validator that gets no blocks', () => {
  const cutOff = (from, to, policy = { isSentry: true }) =>
    check({
      after: {},
      policy,
      bystandersAt: (at, start) => {
        const last = at < to ? Math.min(at, from) : at;
        const signing = { unit: 'block', turns: '', status: at - last > 15 ? 'not_signing' : 'signing', keys: null };
        const [height, signedAt] = [1_000 + Math.floor(last / 2), start + Math.min(at, last + 15) * 1000];
        return [{ name: 'val-1', height, signedAt, stillMs: (at - last) * 1000, signing }];
      },
    });

  test.each([-3, 50])('from second %s on fails the sentry', (from) => {
    expect(outcome(cutOff(from, Infinity))).toBe('failed validator_cut_off');
  });

  test('only pauses the rollout of another node, which may have nothing to do with it', () => {
    expect(outcome(cutOff(-3, Infinity, {}))).toBe('stalled validator_cut_off');
  });

  test('fails nothing if it returns, was cut off long before, or the sentry is being rolled back', () => {
    expect(outcome(cutOff(40, 70))).toBe('healthy');
    expect(outcome(cutOff(-300, Infinity))).toBe('healthy');
    expect(outcome(cutOff(-3, Infinity, { isSentry: true, isRollback: true }))).toBe('healthy');
  });
});

describe('an unchanged validator that catches up after a cut', () => {
  /** It then shows the blocks that it has missed, until it signs. */
  const returns = (atHead, signs) =>
    check({
      after: {},
      policy: { catchUpMs: 300_000 },
      bystandersAt: (at, start) => {
        const status = at < atHead ? 'unknown' : at < signs ? 'not_signing' : 'signing';
        const height = 1_000 + Math.floor(at / 2) - (at < atHead ? 20 : 0);
        const [signedAt, awayAt] = [start + (at < signs ? -3 : at) * 1000, start + Math.min(at, atHead) * 1000];
        return [
          {
            name: 'val-1',
            height,
            signedAt,
            awayAt,
            stillMs: 0,
            signing: { unit: 'block', turns: '', status, keys: null },
          },
        ];
      },
    });

  test('holds the check until it signs, and stalls nothing', () => {
    const result = returns(200, 210);
    expect(outcome(result)).toBe('healthy');
    expect(result.at).toBeGreaterThanOrEqual(210);
  });

  test.each([200, Infinity])('stalls the check if it is at the head from second %s on, and never signs', (atHead) => {
    expect(outcome(returns(atHead, Infinity))).toBe('stalled validator_cut_off');
  });
});

describe('an unchanged validator that misses most blocks during the check of a sentry', () => {
  const missing = (before, since) =>
    check({
      after: {},
      policy: { isSentry: true },
      bystandersAt: (at, start) => {
        const blocks = Math.floor(at / 2);
        const turns = (before.repeat(100) + since.repeat(blocks).slice(0, blocks)).slice(-100);
        const signing = { unit: 'block', turns, status: 'not_signing', cause: 'it misses most blocks', keys: null };
        return [{ name: 'val-1', height: 1_000 + blocks, signedAt: start, stillMs: 0, signing }];
      },
    });

  test('does not hold up its own repair if it missed nearly as many before', () => {
    expect(outcome(missing('SSSSSSMMMM', 'MMMMMMSSSS'))).toBe('healthy');
  });

  test.each([
    ['signed all before', 'S', 'MMMMMMSSSS'],
    ['missed a few before', 'SSSSSSSSSM', 'MMMMMMSSSS'],
    ['signs none now', 'SSSSSSMMMM', 'M'],
  ])('stalls the check if it %s', (_, before, since) => {
    expect(outcome(missing(before, since))).toBe('stalled validator_cut_off');
  });
});

test('a halt of the chain does not pass a sentry to which the validator has not come back', () => {
  const validatorDoubt = { code: 'validator_lost_peer', params: {} };
  expect(outcome(check({ after: {}, chainHaltsAt: 0, validatorDoubt }))).toBe('stalled validator_lost_peer');
});
