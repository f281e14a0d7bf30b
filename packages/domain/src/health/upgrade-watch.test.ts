import { expect, test } from 'vitest';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { aChain, aRow, aSnapshot, ended } from '../testing/snapshot-builder.ts';
import { DEFAULT_HEALTH_POLICY } from './health-input.ts';
import { watchUpgrade } from './upgrade-watch.ts';

const KEY = { identity: 'AA', count: 1 };
const SHOWN = {
  '.': {},
  b: { syncStatus: 'syncing' },
  s: { syncStatus: 'stalled' },
  u: { applicationHealth: 'degraded' },
  m: { signing: { status: 'not_signing', cause: 'it missed the last 5 blocks' } },
  i: { signing: { status: 'not_signing', ignoredKey: 'AA', keys: { identity: 'CC' } } },
  k: { signing: { status: 'not_signing', standing: 'inactive', keys: { identity: 'CC', count: 1 }, signedAs: KEY } },
  n: { signing: { status: 'not_signing', keys: { identity: '', count: 0 }, signedAs: KEY } },
  l: { lagging: true },
  h: { active: false, mainPid: null, stopped: true, applicationHealth: 'critical' },
  c: { active: false, mainPid: null, crashed: true, applicationHealth: 'critical' },
  d: { active: false, applicationHealth: 'critical' },
  x: { active: false, mainPid: null, applicationHealth: 'critical' },
};

/** One letter for each heartbeat, ten seconds apart. */
function watch(letters, more = {}) {
  const well = { active: true, mainPid: 1, applicationHealth: 'ok', syncStatus: 'synced', height: 5, ready: null };
  const readings = [...letters].map((letter, index) => ({
    ...well,
    ...SHOWN[letter],
    receivedAt: (index + 1) * 10_000,
  }));
  const baseline = { healthy: true, synced: true, heightGrowing: true, signing: { wasSteady: true } };
  const fixed = { baseline, policy: DEFAULT_HEALTH_POLICY, chain: aChain(), passedAt: 0, crashed: [], shared: [] };
  const { kind, reason } = watchUpgrade({ ...fixed, readings, now: letters.length * 10_000, ...more });
  return `${kind} ${reason?.code ?? ''}`.trim();
}

test.each([
  ['....', 'well'],
  ['...b', 'doubtful fell_behind'],
  ['..b.', 'doubtful fell_behind'],
  ['..b..', 'well'],
  ['..bbbbbbb', 'regressed fell_behind'],
  ['..b.b.b.b', 'regressed fell_behind'],
  ['bbbbbbbbb', 'well'],
  ['..sssssss', 'regressed sync_stalled'],
  ['..uuuuuuu', 'regressed health_regressed'],
  ['..mm', 'doubtful stopped_signing'],
  ['..mmm', 'regressed stopped_signing'],
  ['..xxxxxxx', 'well'],
  ['..lllllll', 'regressed fell_behind'],
  ['..huuuuuuu', 'changed_by_hand'],
  ['..ddhuuuuuuu', 'changed_by_hand'],
  ['..xxhuuuuuuu', 'regressed health_regressed'],
  ['..udhuuuuuuu', 'regressed health_regressed'],
  ['..chuuuuuuu', 'regressed health_regressed'],
  ['..mhkkk', 'changed_by_hand'],
  ['..h......kkk', 'changed_by_hand'],
  ['kkk', 'changed_by_hand'],
  ['..nnn', 'regressed stopped_signing'],
  ['..uhuuuuuuu', 'regressed health_regressed'],
  ['..h......uuuuuuu', 'regressed health_regressed'],
])('heartbeats %s are %s', (letters, expected) => expect(watch(letters)).toBe(expected));

test.each([
  ['is catching up', 'unknown', 1, 100_000, 'doubtful validator_cut_off'],
  ['has just caught up', 'not_signing', 5, 95_000, 'doubtful validator_cut_off'],
  ['goes on missing blocks at the head', 'not_signing', 5, 50_000, 'regressed validator_cut_off'],
  ['stands at the head of a halted chain', 'unknown', 5, 100_000, 'well'],
])('an unchanged validator that %s', (_, status, height, awayAt, expected) => {
  const bystanders = [
    { name: 'v', signedAt: 0, stillMs: 0, height, awayAt, signing: { unit: 'block', status, keys: null } },
  ];
  expect(watch('..........', { bystanders, isLatest: true, commandEndedAt: 0 })).toBe(expected);
});

test.each([
  ['are still away', 100_000, 'doubtful'],
  ['were away when it stopped', 45_000, 'doubtful'],
  ['were back before it stopped', 5_000, 'regressed'],
])('a validator gets no blocks, and its sentries %s', (_, sentriesAwayAt, expected) => {
  for (const [status, signedAt] of Object.entries({ not_signing: 20_000, signing: 100_000 })) {
    const bystanders = [{ name: 'v', signedAt, stillMs: 90_000, height: 1, signing: { unit: 'block', status } }];
    const more = { bystanders, isLatest: true, commandEndedAt: 0, sentriesAwayAt };
    expect(watch('..........', more)).toBe(`${expected} validator_cut_off`);
  }
});

test.each(['first', 'last'])('a validator that catches up and is listed %s hides no other', (place) => {
  const validator = (name, status, height, awayAt) => ({
    ...{ name, height, awayAt, signedAt: 0, stillMs: 0 },
    signing: { unit: 'block', status, keys: null },
  });
  const both = [validator('returns', 'unknown', 1, 100_000), validator('silent', 'not_signing', 5, null)];
  const bystanders = place === 'first' ? both : both.toReversed();
  expect(watch('..........', { bystanders, isLatest: true, commandEndedAt: 0 })).toBe('regressed validator_cut_off');
});

test.each([
  ['applies ever older blocks', (beat) => [beat, 4 * beat], 'regressed fell_behind'],
  ['gains on its chain', (beat) => [9 * beat, -4 * beat], 'well'],
  ['keeps pace', (beat) => [beat, 4 * (beat % 2)], 'well'],
  ['waits for peers, or for its chain', (beat) => [0, 10 * beat], 'well'],
  ['gets one block after a long wait', (beat) => [Number(beat > 9), 10 * beat], 'well'],
])('a node that has not caught up since its upgrade, and %s', (_, progress, expected) => {
  for (const behind of [SHOWN.b, { ...SHOWN.l, syncStatus: 'synced' }]) {
    const readings = Array.from({ length: 12 }, (_, beat) => {
      const [blocks, seconds] = progress(beat);
      const running = { active: true, mainPid: 1, applicationHealth: 'ok', ready: null, ...behind };
      return { ...running, height: 5 + blocks, headDelayMs: (90 + seconds) * 1000, receivedAt: (beat + 1) * 10_000 };
    });
    const wasBehind = (keptPace) => ({ baseline: { synced: false, keptPace }, readings, now: 120_000 });
    expect(watch('', { readings, now: 120_000 })).toBe(expected);
    expect(watch('', wasBehind(true))).toBe(expected);
    expect(watch('', wasBehind(false))).toBe('well');
  }
});

test('a node that was catching up before its upgrade may be synced only now and then', () => {
  expect(watch('..bbbbbbb', { baseline: { synced: false, keptPace: true } })).toBe('well');
});

test('one crash is a regression, and lag that unchanged nodes share is not', () => {
  expect(watch('....', { crashed: ['noded'] })).toBe('regressed crashed_after_check');
  expect(watch('..bbbbbbb', { shared: ['lag'] })).toBe('well');
});

test('a node that does not come up after somebody has stopped it says nothing about its release', () => {
  expect(watch('..hcc', { crashed: ['noded'] })).toBe('changed_by_hand');
  expect(watch('..h.c', { crashed: ['noded'] })).toBe('regressed crashed_after_check');
});

const NOW = 1e12;
const decide = (regressedAt, parts = {}) => {
  const nodes = [ended('a', 'succeeded'), aRow('b', { batchIndex: 1 })];
  return decideNext(aSnapshot({ nodes, troubled: [{ nodeId: 'a', why: '', regressedAt }], ...parts }), NOW);
};

test('a doubt holds the next node, and a regression pauses the rollout even after its last node', () => {
  expect(decide(null)).toMatchObject({ kind: 'wait', reasons: [{ code: 'upgraded_node_unwell' }] });
  for (const parts of [{}, { nodes: [ended('a', 'succeeded')] }]) {
    expect(decide(NOW - 5, parts)).toMatchObject({ kind: 'pause', reason: { code: 'upgrade_regressed' } });
  }
});

test('only a resume after the regression lets the rollout go on', () => {
  const resumed = (createdAt) => ({ controls: [{ id: 1, kind: 'resume', actor: 'ann', nodeId: null, createdAt }] });
  expect(decide(NOW - 5, resumed(NOW - 9)).kind).toBe('pause');
  expect(decide(NOW - 5, resumed(NOW - 1)).kind).toBe('run');
});

test('a rollout of one batch is never held, so that a fork reaches every node', () => {
  expect(decide(NOW - 5, { rollout: { strategy: 'all_at_once' } }).kind).toBe('run');
});

test('a standby regresses if it ignores the validator key that it was given, unless it did so before', () => {
  const withKey = (identity) => watch('iii', { baseline: { signing: { standing: 'inactive', keys: { identity } } } });
  expect([withKey('BB'), withKey('CC')]).toEqual(['regressed stopped_signing', 'well']);
});

test.each([
  ['SSSSSSMMMM', 'regressed misses_more', 'inactive'],
  ['SSSSSSMMMM', 'regressed misses_more', null],
  ['SSSSSSSSSM', 'well', 'inactive'],
])('a standby that first signs after its check, and then repeats %s, is %s (it was %s)', (round, verdict, standing) => {
  const readings = Array.from({ length: 7 }, (_, rounds) => {
    const turns = `MMMMMMSS${round.repeat(rounds)}S`;
    const [lastTurn, currentTurn] = [turns.length, turns.length + 1];
    const signing = { status: 'signing', standing: 'active', unit: 'block', turns, lastTurn, currentTurn, error: null };
    return { active: true, mainPid: 2, applicationHealth: 'ok', ready: null, signing, receivedAt: 10_000 * rounds };
  });
  const baseline = { signing: { standing, mustSign: false } };
  expect(watch('......', { readings, baseline })).toBe(verdict);
});
