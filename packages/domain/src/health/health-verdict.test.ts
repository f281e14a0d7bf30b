import { describe, expect, test } from 'vitest';
import { messageOf } from '../reasons/reasons.ts';
import { aChain } from '../testing/snapshot-builder.ts';
import { newRestarts } from './failed-criteria.ts';
import { DEFAULT_HEALTH_POLICY, evaluateHealth, type HealthInput, type HealthReading } from './health-verdict.ts';

const NEW = 'b'.repeat(64);
const OLD = 'a'.repeat(64);
const START = 100_000;
const END = START + DEFAULT_HEALTH_POLICY.waitMs;
const DEADLINE = END + DEFAULT_HEALTH_POLICY.graceMs;

const good = (second: number, over: Partial<HealthReading> = {}): HealthReading => ({
  receivedAt: START + second * 1_000,
  sessionId: 's1',
  active: true,
  mainPid: 42,
  mainPidStartedAt: 7,
  restarts: 0,
  runningSha256: NEW,
  applicationHealth: 'ok',
  syncStatus: 'syncing',
  height: 5,
  ready: null,
  ...over,
});

/** A reading every five seconds from second 5 to second 60, changed by `over`. */
const minute = (over: (second: number) => Partial<HealthReading> = () => ({})) =>
  Array.from({ length: 12 }, (_, index) => good(5 * (index + 1), over(5 * (index + 1))));

interface Parts extends Partial<Omit<HealthInput, 'policy'>> {
  policy?: Partial<HealthInput['policy']>;
}
const evaluate = ({ policy, ...parts }: Parts) =>
  evaluateHealth({
    now: END,
    commandEndedAt: START,
    sessionId: 's1',
    expectedSha256: NEW,
    nodeState: 'maintenance',
    readings: minute(),
    chain: aChain(),
    ...parts,
    policy: { ...DEFAULT_HEALTH_POLICY, ...policy },
  });
const reported = (parts: Parts) => {
  const verdict = evaluate(parts);
  return verdict.kind === 'healthy'
    ? 'healthy'
    : `${verdict.kind} ${verdict.reasons.map(({ code }) => code).join(' ')}`;
};

describe('healthy', () => {
  test('when the time is over and the last readings are good', () => {
    expect(reported({})).toBe('healthy');
  });

  test('never before health_wait_duration has passed, however good it looks', () => {
    expect(evaluate({ now: END - 1 })).toMatchObject({
      kind: 'wait',
      until: END,
      reasons: [{ code: 'health_window' }],
    });
  });

  test('while it still syncs, and while the application is degraded (relaxed criteria)', () => {
    expect(reported({ readings: minute(() => ({ syncStatus: 'syncing', applicationHealth: 'degraded' })) })).toBe(
      'healthy',
    );
  });

  test('after one failed probe in between: that is not node trouble', () => {
    expect(reported({ readings: minute((second) => (second === 30 ? { applicationHealth: 'critical' } : {})) })).toBe(
      'healthy',
    );
  });

  test('when only the configs changed and whatever executable runs', () => {
    expect(reported({ expectedSha256: null })).toBe('healthy');
  });

  test('with a digest that carries its prefix', () => {
    expect(reported({ expectedSha256: `sha256:${NEW}` })).toBe('healthy');
  });
});

describe('fresh means after', () => {
  test('readings from before the result was written do not count', () => {
    const readings = minute().map((reading) => ({ ...reading, receivedAt: reading.receivedAt - 60_000 }));
    expect(reported({ readings })).toBe('wait no_fresh_heartbeat');
  });

  test('readings of an earlier session do not count', () => {
    expect(reported({ sessionId: 's2' })).toBe('wait no_fresh_heartbeat');
    expect(reported({ sessionId: null })).toBe('wait no_fresh_heartbeat');
  });

  test('a node that stays silent stalls when the grace time is over', () => {
    expect(reported({ readings: [], now: DEADLINE - 1 })).toBe('wait no_fresh_heartbeat');
    expect(reported({ readings: [], now: DEADLINE })).toBe('stalled no_fresh_heartbeat');
  });

  test('a node that still runs the old version does not pass', () => {
    expect(reported({ readings: minute(() => ({ runningSha256: OLD })) })).toBe('failed wrong_version_running');
  });

  test('good readings that have become stale do not pass', () => {
    const readings = minute().slice(0, 5);
    expect(reported({ readings })).toBe('wait heartbeats_stopped');
    expect(reported({ readings, now: DEADLINE })).toBe('stalled heartbeats_stopped');
  });
});

describe('a server that was restored from a backup learns from the host first', () => {
  const now = START + 3_600_000;
  const bad = { applicationHealth: 'critical' } as const;

  test.each([
    ['good', {}],
    ['bad', bad],
    ['without a process', { active: false, mainPid: null }],
  ])('old heartbeats that are %s fail no node', (_, over) => {
    expect(reported({ readings: minute(() => over), now, silenceCountsFrom: now + 1 })).toBe('wait heartbeats_stopped');
    expect(reported({ readings: minute(() => over), now })).toBe('stalled heartbeats_stopped');
  });

  test.each([
    ['stopped', { active: false, mainPid: null, stopped: true }],
    ['starting', { active: false, activating: true, applicationHealth: 'unknown', height: null }],
  ])('nor do they fail the rollback of a node that was %s', (_, over) => {
    const parts = { readings: [good(5, over)], now, policy: { isRollback: true } };
    expect(evaluate({ ...parts, silenceCountsFrom: now + 1 }).kind).toBe('wait');
    expect(evaluate(parts).kind).toBe('failed');
  });

  test('nor do they add to the first new one', () => {
    const after = (...fresh) => reported({ readings: [...minute(() => bad), ...fresh], now });
    expect(after(good(3_600))).toMatch(/^wait/);
    expect(after(good(3_600, bad))).toMatch(/^wait/);
    expect(after(good(3_595), good(3_600))).toBe('healthy');
    expect(after(good(3_595, bad), good(3_600, bad))).toBe('failed application_critical');
  });
});

describe('crashes fail early', () => {
  test('more than three new restarts are a crash loop', () => {
    const restarting = (per: number) => minute((second) => ({ restarts: Math.floor(second / per) })).slice(0, 5);
    expect(reported({ readings: restarting(5), now: START + 25_000 })).toBe('failed crash_loop');
    expect(reported({ readings: restarting(10), now: START + 25_000 })).toMatch(/^wait/);
  });

  test('restarts before the first reading count when the count at the start is known', () => {
    const readings = [good(5, { restarts: 4 })];
    expect(reported({ readings, restartsAtStart: 0, now: START + 6_000 })).toBe('failed crash_loop');
    expect(reported({ readings, now: START + 6_000 })).toMatch(/^wait/);
  });

  test('after two crashes, a short health wait grows to twice the time between them', () => {
    const until = (end) => ({
      readings: Array.from({ length: end / 5 }, (_, i) =>
        good(5 * i + 5, { restarts: Math.min(2, Math.floor(i / 8)) }),
      ),
      policy: { waitMs: 20_000 },
      now: START + end * 1000,
    });
    expect([130, 175].map((end) => reported(until(end)))).toEqual(['wait health_window', 'healthy']);
  });

  test('a chain may allow more', () => {
    const readings = minute((second) => ({ restarts: second / 5 })).slice(0, 6);
    expect(reported({ readings, policy: { maxRestarts: 10 }, now: START + 30_000 })).toMatch(/^wait/);
  });

  test('no main process for ten seconds is a crash', () => {
    const dead = (from: number, to: number) =>
      minute((second) => (second >= from && second <= to ? { active: false, mainPid: 0, runningSha256: null } : {}));
    expect(reported({ readings: dead(15, 25).slice(0, 5), now: START + 25_000 })).toBe('failed no_main_process');
    expect(reported({ readings: dead(20, 25).slice(0, 5), now: START + 25_000 })).toMatch(/^wait/);
    expect(reported({ readings: dead(20, 30) })).toBe('wait health_window');
  });

  test('a counter that was reset starts again', () => {
    expect(
      newRestarts([
        good(1, { restarts: 5 }),
        good(2, { restarts: 1 }),
        good(3, { restarts: null }),
        good(4, { restarts: 2 }),
      ]),
    ).toBe(2);
  });
});

describe('ten seconds of uptime', () => {
  const short = { waitMs: 4_000, graceMs: 60_000 };

  test('a shorter health_wait_duration does not shorten them', () => {
    const readings = [good(2), good(4)];
    expect(reported({ readings, policy: short, now: START + 4_000 })).toBe('wait not_stable_yet');
    expect(reported({ readings: [good(2), good(7), good(12)], policy: short, now: START + 12_000 })).toBe('healthy');
  });

  test('a restart resets them', () => {
    const readings = minute((second) => (second >= 55 ? { restarts: 1, mainPid: 43, mainPidStartedAt: 8 } : {}));
    expect(reported({ readings })).toBe('wait health_window not_stable_yet');
  });

  test('a check that passes after a restart says so', () => {
    const readings = minute((second) => (second >= 55 ? { restarts: 1, mainPid: 43, mainPidStartedAt: 8 } : {}));
    const later = minute().map((one) => ({ ...readings.at(-1), receivedAt: one.receivedAt + 60_000 }));
    const { reason } = evaluate({ readings: [...readings, ...later], now: END + 60_000 });
    expect(messageOf(reason)).toMatch(/ Warning: it was restarted once during its health check\.$/);
    expect(messageOf(evaluate({ readings }).reasons[0]), 'while it waits').toContain('restarted once');
    expect(messageOf(evaluate({}).reason)).not.toContain('Warning');
  });

  test('a new process that the runtime did not count resets them too', () => {
    expect(reported({ readings: minute((second) => (second >= 55 ? { mainPidStartedAt: 8 } : {})) })).toBe(
      'wait health_window not_stable_yet',
    );
  });

  test('a chain may ask for less', () => {
    const policy = { ...short, minStableMs: 0 };
    expect(reported({ readings: [good(2)], policy, now: START + 4_000 })).toBe('healthy');
  });
});

describe('a criterion must fail in consecutive readings', () => {
  test.each([
    ['application_critical', { applicationHealth: 'critical' }],
    ['sync_stalled', { syncStatus: 'stalled' }],
    ['wrong_version_running', { runningSha256: OLD }],
  ] as [string, Partial<HealthReading>][])('%s in the last two fails the node', (code, over) => {
    expect(reported({ readings: minute((second) => (second >= 55 ? over : {})) })).toBe(`failed ${code}`);
  });

  test('in the last one only it is waited for, and decided in the grace time', () => {
    const readings = minute((second) => (second >= 60 ? { applicationHealth: 'critical' } : {}));
    expect(reported({ readings })).toBe('wait application_critical');
    expect(reported({ readings: [...readings, good(65), good(70)], now: START + 70_000 })).toBe('healthy');
    expect(
      reported({ readings: [...readings, good(65, { applicationHealth: 'critical' })], now: START + 65_000 }),
    ).toBe('failed application_critical');
  });

  test('and over five seconds, however often a changed node reports', () => {
    const policy = { waitMs: 0 };
    const bad = { applicationHealth: 'critical' } as const;
    const seconds = (...all: number[]) => all.map((second) => good(second, bad));
    expect(reported({ readings: seconds(1, 2, 4), policy, now: START + 4_000 })).toBe('wait application_critical');
    expect(reported({ readings: seconds(1, 2, 6), policy, now: START + 6_000 })).toBe('failed application_critical');
    expect(reported({ readings: [...seconds(1), good(3), ...seconds(6)], policy, now: START + 6_000 })).toBe(
      'wait application_critical',
    );
  });

  test('two different criteria failing in turn are not a persistent failure', () => {
    const readings = minute((second) =>
      second === 55 ? { applicationHealth: 'critical' } : second === 60 ? { syncStatus: 'stalled' } : {},
    );
    expect(reported({ readings })).toBe('wait application_critical sync_stalled');
  });

  test.each(['down', 'failed'] as const)('a node that is %s is not healthy', (nodeState) => {
    expect(reported({ nodeState })).toBe('wait node_down');
    expect(reported({ nodeState, now: DEADLINE })).toBe('failed node_down');
  });
});

describe('unknown never counts as healthy', () => {
  const unknown = minute(() => ({ applicationHealth: 'unknown', syncStatus: 'unknown' }));

  test('where the chain defines an expression', () => {
    expect(reported({ readings: unknown, policy: { checksApplication: true } })).toBe(
      'stalled application_unknown startup_timed_out',
    );
    expect(reported({ readings: unknown, policy: { checksSync: true } })).toBe(
      'stalled sync_unknown startup_timed_out',
    );
  });

  test('a chain without expressions is evaluated by its processes', () => {
    expect(reported({ readings: unknown })).toBe('healthy');
  });

  test('ready_expression must hold at the end; an absent metric is not true', () => {
    const policy = { checksReady: true };
    expect(reported({ policy })).toBe('failed not_ready');
    expect(reported({ policy, readings: minute(() => ({ ready: false })) })).toBe('failed not_ready');
    expect(reported({ policy, readings: minute((second) => ({ ready: second >= 55 })) })).toBe('healthy');
  });
});

describe('a halted chain fails no node', () => {
  const chain = aChain({ bestHeight: 5, heightGrewAt: START, maxBlockIntervalMs: 30_000 });

  test('neither as stalled nor as not ready', () => {
    const readings = minute(() => ({ syncStatus: 'stalled', ready: false }));
    const peers = { bestHeight: 5, untouchedHeight: 5, untouchedGrewAt: START };
    expect(reported({ chain, peers, readings, policy: { checksReady: true } })).toBe('healthy');
  });

  test('but a crash loop is a crash loop', () => {
    expect(reported({ chain, readings: minute((second) => ({ restarts: second / 5 })) })).toBe('failed crash_loop');
  });
});
