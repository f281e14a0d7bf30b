import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { messageOf } from '../reasons/reasons.ts';
import { judgeSigning } from '../signing/signing-status.ts';
import { check } from '../testing/node-behaviour.ts';

const KEY = { identity: 'AA', count: 1 };
const RUNS = { isRunning: true, isStuck: false };
const reasonsOf = ({ verdict }) => verdict.reasons ?? [verdict.reason];
const outcome = (checked) => [checked.verdict.kind, ...reasonsOf(checked).map(({ code }) => code)].join(' ');
const text = (checked) => reasonsOf(checked).map(messageOf).join(' ');

/** A validator whose turn 1000 is at its restart. `markOf` takes the turn's distance from that. */
function validator(markOf = () => 'S', { turnSeconds = 2, previous = null, ...facts } = {}) {
  return {
    readingAt: (at) => {
      const last = Math.floor(at / turnSeconds) - 1;
      const turns = Array.from({ length: 100 }, (_, index) => markOf(last - 99 + index)).join('');
      const usual = { unit: 'block', keys: KEY, standing: 'active', missableBlocks: null, error: null };
      return {
        signing: judgeSigning(
          { ...usual, turns, lastTurn: 1000 + last, currentTurn: 1001 + last, ...facts },
          RUNS,
          previous,
        ),
      };
    },
  };
}
const missing =
  (from, to = Infinity) =>
  (turn) =>
    turn >= from && turn < to ? 'M' : 'S';
const notDue = () => '-';
const upgrade = (after, more = {}, seconds = 900) => check({ before: validator(), after, ...more }, seconds);

describe('a validator that signed before', () => {
  test('passes when it signs again, and says what it missed', () => {
    expect(text(upgrade(validator(missing(0, 3))))).toBe('Health check passed. It signs again, and missed 3 blocks.');
  });

  test('fails before the health wait is over when it only follows the chain', () => {
    const checked = upgrade(validator(missing(0)));
    expect([outcome(checked), checked.at]).toEqual(['failed stopped_signing', 31]);
  });

  test('is excused by the loss of all sentries only if it has lost its blocks too', () => {
    const stuck = { readingAt: (at) => validator().readingAt(Math.min(at, 10)), stallsAt: 10, unhealthyFrom: 10 };
    expect(outcome(upgrade(stuck, { areSentriesAway: true }))).toMatch(/^stalled .*sentries_away/);
    expect(outcome(upgrade(validator(missing(0)), { areSentriesAway: true }))).toBe('failed stopped_signing');
  });

  test('is not undone for the blocks that it missed while its host was cut off', () => {
    expect(outcome(upgrade(validator(missing(5, 90)), { cutOff: [10, 140] }))).toBe('healthy health_passed');
  });

  test('stalls for its signature, which pages, when it loses its blocks and then its peers with no node to compare', () => {
    const after = { readingAt: (at) => validator().readingAt(Math.min(at, 10)), stallsAt: 10, unhealthyFrom: 40 };
    expect(outcome(upgrade(after, { others: 'none' }, 90))).toMatch(/^stalled .*waiting_for_signature/);
  });

  test('stalls for its signature within minutes if it syncs more slowly than its chain grows', () => {
    const { readingAt } = validator(missing(0), { currentTurn: null });
    const after = {
      readingAt: (at) => ({ ...readingAt(at), syncStatus: 'syncing', height: 995 + Math.floor(at / 4) }),
    };
    expect(outcome(upgrade(after, {}, 120))).toBe('stalled falls_behind waiting_for_signature');
  });

  test('fails at its first answer with another key', () => {
    const checked = upgrade(validator(notDue, { keys: { identity: 'BB', count: 1 }, standing: 'inactive' }));
    expect([outcome(checked), checked.at]).toEqual(['failed keys_changed', 1]);
  });

  test.each([
    ['has lost its stake', validator(notDue, { standing: 'inactive' }), 'healthy health_passed'],
    ['is jailed', validator(notDue, { standing: 'jailed' }), 'failed stopped_signing'],
    [
      'signs one block in four',
      validator((turn) => (turn < 0 || turn % 4 === 0 ? 'S' : 'M')),
      'failed stopped_signing',
    ],
    ['has commits that cannot be read', validator((turn) => (turn < 0 ? 'S' : '?')), 'stalled waiting_for_signature'],
    ['reports nothing', {}, 'stalled waiting_for_signature'],
    ['halts its chain', { ...validator(), stallsAt: 0, reading: { ownVote: false } }, 'failed stopped_signing'],
  ])('and %s', (_, after, expected) => expect(outcome(upgrade(after))).toBe(expected));

  test.each([
    [100, 'healthy health_passed'],
    [Infinity, 'stalled not_ready'],
  ])('is not stopped while it signs and follows its chain, but is not ready until second %d', (readyAt, expected) => {
    const before = { readingAt: (at) => ({ ...validator().readingAt(at), ready: true }) };
    const readingAt = (at) => ({ ...validator().readingAt(at), ready: at > readyAt });
    expect(outcome(upgrade({ readingAt }, { before, policy: { checksReady: true } }))).toBe(expected);
  });

  describe.each([
    [1, 12],
    [6, 60],
    [20, 60],
  ])('and is not ready until it has signed one of its blocks of %d s, after a wait of %d s', (turnSeconds, wait) => {
    const signer = (markOf) => ({
      readingAt: (at) => {
        const { signing } = validator(markOf, { turnSeconds }).readingAt(at);
        return { signing, ready: at < 0 || markOf(signing.lastTurn - 1000) === 'S' };
      },
    });
    const more = { before: signer(() => 'S'), blockSeconds: turnSeconds };
    const checked = (markOf) =>
      upgrade(signer(markOf), { ...more, policy: { checksReady: true, waitMs: wait * 1000 } });

    test('may miss as many as its chain record allows', () => {
      const to = turnSeconds === 1 ? 18 : 10;
      expect(outcome(checked(missing(-1, to)))).toBe('healthy health_passed');
    });

    test('fails as soon as that record shows that it has stopped', () => {
      const unready = checked(missing(-1));
      expect(outcome(unready)).toMatch(/^failed .*stopped_signing/);
      expect(unready.at).toBe(upgrade(signer(missing(-1)), more).at);
    });

    test('fails for its readiness if that record cannot be read', () => {
      expect(outcome(checked((turn) => (turn < -1 ? 'S' : '?')))).toBe('failed not_ready');
    });
  });

  test('is not rolled back across a fork', () => {
    expect(outcome(upgrade(validator(missing(0)), { policy: { kind: 'fork' } }))).toBe('stalled stopped_signing');
  });

  test('does not fail its rollback for being jailed', () => {
    const checked = upgrade(validator(notDue, { standing: 'jailed' }), { policy: { isRollback: true } });
    expect(text(checked)).toContain('not healthy: it is jailed');
  });

  test('is not blamed for the blocks that it misses while it catches up', () => {
    const [behind, synced] = [validator(missing(0), { currentTurn: null }), validator(missing(0, 251))];
    const after = { syncedAt: 500, readingAt: (at) => (at < 500 ? behind : synced).readingAt(at) };
    expect(text(upgrade(after))).toContain('missed 251 blocks');
  });

  test('is not blamed for those before it turned out to be still closing in, nor for not being ready', () => {
    const [behind, level] = [validator(missing(0), { currentTurn: null }), validator(missing(0, 251))];
    const readingAt = (at) => ({ ...(at > 5 && at < 500 ? behind : level).readingAt(at), ready: at > 510 });
    for (const checksReady of [false, true]) {
      const checked = upgrade({ readingAt }, { policy: { checksReady } });
      expect([outcome(checked), checked.stalledAt]).toEqual(['healthy health_passed', null]);
    }
  });

  test('is undone when it follows the head without peers and misses most blocks', () => {
    const after = { ...validator((turn) => (turn < 0 || turn % 4 === 0 ? 'S' : 'M')), unhealthyFrom: 0 };
    expect(upgrade(after).verdict.kind).toBe('failed');
  });

  test('is said not to sign when it is still loading past its time', () => {
    expect(outcome(upgrade({ startsIn: 1e9 }, {}, 100))).toMatch(/^stalled .* waiting_for_signature$/);
  });

  test.each([{ kind: 'fork' }, { oneWayData: 'own' }])('is stopped for a gained key, not a lost one: %o', (policy) => {
    const withKeys = (count) => upgrade(validator(notDue, { keys: { identity: 'BB', count } }), { policy }, 100);
    expect([0, 2].map(withKeys).map(outcome)).toEqual(['stalled keys_changed', 'failed keys_added']);
  });

  const timing = fc.record({
    turnSeconds: fc.constantFrom(0.5, 1, 2, 6),
    heartbeatSeconds: fc.integer({ min: 2, max: 10 }),
    waitMs: fc.constantFrom(0, 5_000, 60_000),
  });
  const timed = (markOf, { turnSeconds, heartbeatSeconds, waitMs }) =>
    check({
      before: validator(undefined, { turnSeconds }),
      after: validator(markOf, { turnSeconds }),
      heartbeatSeconds,
      policy: { waitMs, minStableMs: 0 },
    });

  test('never passes on the signatures of its old process', async () => {
    await fc.assert(
      fc.property(timing, (times) => timed(missing(1), times).verdict.kind === 'failed'),
      { seed: 35, numRuns: 40 },
    );
  });

  test('always passes with one short outage', async () => {
    const passes = (times, from, length) => timed(missing(from, from + length), times).verdict.kind === 'healthy';
    await fc.assert(fc.property(timing, fc.nat(40), fc.nat(9), passes), { seed: 35, numRuns: 60 });
  });
});

describe('an Ethereum validator client', () => {
  const client = (markOf, count = 8) =>
    validator(markOf, { unit: 'epoch', turnSeconds: 384, keys: { identity: `of-${count}`, count } });
  test.each([
    ['is given the epochs of doppelganger protection', client(missing(0, 4)), 'healthy health_passed'],
    ['waits while its head is optimistic', { ...client(missing(0, 6)), syncedAt: 2_200 }, 'healthy health_passed'],
    ['fails when it never attests', client(missing(0)), 'failed stopped_signing'],
    ['fails with fewer keys', client(undefined, 7), 'failed keys_changed'],
    ['fails with more keys', client(undefined, 9), 'failed keys_added'],
  ])('%s', (_, after, expected) => {
    expect(outcome(upgrade(after, { before: client(), heartbeatSeconds: 20 }, 3_000))).toBe(expected);
  });
});

test('a validator client that hangs before it names its keys fails by its misses', () => {
  expect(outcome(upgrade(validator(missing(0), { keys: null })))).toBe('failed stopped_signing');
});

test('one slashed key does not excuse the others from signing', () => {
  const client = (markOf) => validator(markOf, { standing: 'slashed', keys: { identity: 'AA', count: 900 } });
  expect(outcome(check({ before: client(), after: client(missing(0)) }))).toBe('failed stopped_signing');
  expect(outcome(check({ before: client(), after: client() }))).toBe('healthy passed_no_worse');
});

describe('a node that did not sign', () => {
  const other = { keys: { identity: 'BB', count: 1 }, standing: 'inactive' };
  test.each([
    [
      'may make up another key',
      validator(notDue, other),
      validator(notDue, { standing: 'inactive' }),
      'healthy health_passed',
    ],
    ['must not become a validator', validator(notDue, other), validator(), 'failed keys_added'],
    [
      'may get its lost key back',
      validator(notDue, { ...other, previous: { signedAs: KEY } }),
      validator(),
      'healthy health_passed',
    ],
    ['is not called healthy', validator(() => 'M'), validator(() => 'M'), 'healthy passed_no_worse'],
  ])('%s', (_, before, after, expected) => expect(outcome(check({ before, after }))).toBe(expected));
});

describe('the same node', () => {
  const from = (height) => ({ syncedAt: 1e9, readingAt: (at) => ({ height: height + at }) });
  const on = (network) => ({ reading: { network } });
  const [well, unwell] = [{ reading: { othersWell: ['vc'] } }, { reading: { othersUnwell: ['vc'] } }];
  test.each([
    ['syncs from block 0', { after: from(0) }, 'failed height_lost'],
    ['does so as announced', { after: from(0), policy: { resyncs: true } }, 'healthy passed_syncing'],
    ['rewinds a little', { after: from(870) }, 'healthy passed_syncing'],
    ['is on another chain', { before: on('a'), after: on('b') }, 'failed network_changed'],
    ['breaks another component', { before: well, after: unwell }, 'failed other_component_unhealthy'],
    ['had a broken component before', { before: unwell, after: unwell }, 'healthy health_passed'],
    [
      'has a component that waits for it to sync',
      { before: well, after: { syncedAt: 200, readingAt: (at) => (at < 210 ? unwell : well).reading } },
      'healthy health_passed',
    ],
  ])('%s', (_, scenario, expected) => expect(outcome(check(scenario))).toBe(expected));

  test.each([
    ['passed_syncing', { after: from(870) }],
    [
      'passed_no_worse',
      { before: { reading: { runtimeHealth: 'unhealthy' } }, after: { reading: { runtimeHealth: 'unhealthy' } } },
    ],
  ])('%s says that signing was not checked', (code, scenario) => {
    const checked = check({ ...scenario, policy: { expectsSigning: true } });
    expect(outcome(checked)).toBe(`healthy ${code}`);
    expect(text(checked)).toMatch(/ Signing was not checked\.$/);
  });

  test('a passed check names what it could not see', () => {
    const said = text(check({ after: { reading: { unprobed: true } }, policy: { expectsSigning: true } }));
    expect(said).toMatch(/Signing was not checked\. This component has no probe/);
  });
});

describe('a standby that has the validator key later in its check', () => {
  const standby = validator(notDue, { keys: { identity: 'BB', count: 1 }, standing: 'inactive' });
  const STOPPED = { active: false, mainPid: null, stopped: true };

  test.each([
    ['a stop', () => STOPPED, { mainPid: 999 }, 'healthy health_passed'],
    ['a restart between two heartbeats', standby.readingAt, { mainPid: 999 }, 'healthy health_passed'],
    ['a crash', standby.readingAt, { mainPid: 999, restarts: 1 }, 'failed keys_added'],
    ['no restart', standby.readingAt, {}, 'failed keys_added'],
  ])('after %s', (_, first, process, expected) => {
    const readingAt = (at) => (at < 20 ? first(at) : { ...validator().readingAt(at), ...process });
    expect(outcome(upgrade({ readingAt }, { before: standby }))).toBe(expected);
  });

  test('but a stop does not excuse a validator that has lost its key', () => {
    expect(outcome(upgrade({ readingAt: (at) => (at < 20 ? STOPPED : standby.readingAt(at)) }))).toBe(
      'failed keys_changed',
    );
  });
});

describe('a standby that took over seconds before its upgrade', () => {
  const standby = validator(notDue, { keys: { identity: 'BB', count: 1 }, standing: 'inactive' });
  const since = (seconds, node) => ({ readingAt: (at) => (at < -seconds ? standby : node).readingAt(at) });
  const takeovers = [
    ['was still catching up', since(10, validator(notDue, { standing: null, turns: '', currentTurn: null }))],
    ['had read only the blocks that the dead validator missed', since(10, validator(missing(-40)))],
  ];

  test.each(takeovers)('and %s must sign', (_, before) => {
    expect(text(upgrade(validator(missing(-40, 3)), { before }))).toMatch(/^Health check passed\. It signs again/);
    expect(outcome(upgrade(validator(missing(-40)), { before }))).toBe('failed stopped_signing');
    const fourInTen = (turn) => (turn < 3 || turn % 10 < 4 ? 'M' : 'S');
    expect(outcome(upgrade(validator(fourInTen), { before }))).toBe('failed misses_more');
  });

  test.each(takeovers)('and %s must keep its key', (_, before) => {
    const after = validator(undefined, { keys: { identity: 'CC', count: 1 } });
    expect(outcome(upgrade(after, { before }))).toMatch(/^failed keys_/);
  });

  test('need not sign if it had been failing to for minutes', () => {
    const neverSigns = validator(missing(-200));
    expect(upgrade(neverSigns, { before: since(60, neverSigns) }).verdict.kind).toBe('healthy');
  });
});

describe('the share of missed blocks', () => {
  const twoInFive = (from) => (turn) => (turn >= from && (turn + 1000) % 5 < 2 ? 'M' : 'S');
  const byChance = async (seed, shareAt) => {
    const draws = await fc.sample(fc.noBias(fc.nat(999)), { seed, numRuns: 1500 });
    return (turn) => (draws[turn + 800] < 1000 * shareAt(turn) ? 'M' : 'S');
  };
  const results = (turnSeconds, shareAt) =>
    Array.fromAsync({ length: 40 }, async (_, seed) => {
      const node = validator(await byChance(seed, shareAt), { turnSeconds });
      return upgrade(node, { before: node, blockSeconds: turnSeconds }).verdict.kind;
    });

  test.each([0.5, 2, 6])('fails a release that misses two blocks of %s s in five', (turnSeconds) => {
    const checked = upgrade(validator(twoInFive(0), { turnSeconds }), { blockSeconds: turnSeconds });
    expect(outcome(checked)).toBe('failed misses_more');
  });

  test.each([0.5, 2, 6])(
    'passes a validator that misses one block of %s s in ten before and after',
    async (turnSeconds) => {
      expect(new Set(await results(turnSeconds, () => 0.1))).toEqual(new Set(['healthy']));
    },
  );

  test.each([0, 1, 2, 3])('fails a release whose first outage begins %d blocks after its first answer', (first) => {
    const inBursts = validator((turn) => (turn >= first && (turn - first) % 10 < 5 ? 'M' : 'S'));
    expect(outcome(upgrade(inBursts, { policy: { waitMs: 10_000 } }))).toBe('failed misses_more');
  });

  test('does not prolong the check for an outage that began with the restart', () => {
    const checked = upgrade(validator(missing(-2, 5)), { policy: { waitMs: 10_000 } });
    expect([outcome(checked), checked.at < 20]).toEqual(['healthy health_passed', true]);
  });

  test.each([100, 400])('fails that release although the chain halts for %s s before it is clear', (seconds) => {
    const { readingAt } = validator(twoInFive(0));
    const after = { readingAt: (at) => readingAt(Math.min(at, 40) + Math.max(0, at - 40 - seconds)) };
    expect(outcome(upgrade(after, { chainHaltsAt: 40, chainResumesAt: 40 + seconds }))).toBe('failed misses_more');
  });

  test('is not blamed on the release if it was as high before, or has risen for unchanged validators too', () => {
    const chronic = validator(twoInFive(-999));
    expect(upgrade(chronic, { before: chronic }).verdict.kind).toBe('healthy');
    const beside = (other) => ({ bystandersAt: (at) => [{ name: 'b', signedAt: 0, ...other.readingAt(at) }] });
    const after = validator(twoInFive(0));
    expect(upgrade(after, beside(after)).verdict.kind).toBe('healthy');
    expect(upgrade(after, beside(chronic)).verdict.kind).toBe('failed');
  });
});

describe('a component without a probe, whose node is down', () => {
  const unknown = { applicationHealth: 'unknown', syncStatus: 'unknown', height: null, probeError: 'refused' };
  const down = { ...unknown, unprobed: true, othersDown: ['gaiad'], isProbedPartDown: true };
  const signed = validator(() => 'S');
  const before = { readingAt: (at) => (at < -60 ? signed.readingAt(at) : down) };

  test('passes by its process, and says so', () => {
    const checked = check({ before, after: { reading: down } });
    expect([outcome(checked), checked.at]).toEqual(['healthy passed_no_worse', 61]);
    expect(text(checked)).toContain('gaiad does not run, so only the process of this component was checked');
  });

  test('fails if it crashes', () => {
    expect(outcome(check({ before, after: { reading: down, crashesEvery: 10 } }))).toMatch(/^failed crash/);
  });

  test('does not pass if the node ran until the upgrade', () => {
    expect(outcome(check({ after: { reading: down } }))).toMatch(/^stalled other_component_down/);
  });
});
