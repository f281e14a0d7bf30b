import { baselineOf } from '../health/baseline.ts';
import {
  type Bystander,
  DEFAULT_HEALTH_POLICY,
  type HealthPolicy,
  type HealthReading,
  type PeerHeights,
} from '../health/health-input.ts';
import { evaluateHealth, type HealthVerdict } from '../health/health-verdict.ts';
import { LOOK_BACK_MS } from '../health/height-progress.ts';
import type { Reason } from '../reasons/reasons.ts';
import { aChain } from './snapshot-builder.ts';

/** For tests: how a release behaves. Times are seconds since it was started. */
export interface Behaviour {
  /** No probe is answered before this time, in each of its lives. */
  readonly startsIn?: number;
  /** It crashes and is restarted repeatedly, at this interval. */
  readonly crashesEvery?: number;
  /** It crashes and is restarted once. */
  readonly crashesAt?: number;
  /** From then on its probe times out. */
  readonly hangsAt?: number;
  /** From then on its height stays the same. */
  readonly stallsAt?: number;
  /** From then on its `healthy_expression` is false. */
  readonly unhealthyFrom?: number;
  readonly syncedAt?: number;
  /** The one probe at about this time fails. */
  readonly probeFailsAt?: number;
  readonly reading?: Partial<HealthReading>;
  /** Fields that change over time, which is negative before the upgrade. */
  readonly readingAt?: (at: number) => Partial<HealthReading>;
}

/** For tests: a node's upgrade and what surrounds it. */
export interface Scenario {
  readonly before?: Behaviour;
  readonly after: Behaviour;
  /** Omitted: the chain has other nodes, which the rollout has not changed. */
  readonly others?: 'none' | 'upgraded';
  /** The chain halts at this time and resumes at `chainResumesAt`. */
  readonly chainHaltsAt?: number;
  readonly chainResumesAt?: number;
  /** No heartbeat arrives between these times, and the agent then connects again. */
  readonly cutOff?: readonly [from: number, to: number];
  readonly areSentriesAway?: boolean;
  readonly validatorDoubt?: Reason;
  readonly blockSeconds?: number;
  readonly heartbeatSeconds?: number;
  /** The default is one minute. Null if the profile has none. */
  readonly maxBlockSeconds?: number | null;
  readonly policy?: Partial<HealthPolicy>;
  /** The validators that the rollout has not changed. It gets the time, and the start in epoch milliseconds. */
  readonly bystandersAt?: (at: number, start: number) => Bystander[];
}

/** The check's result, or its state when time ran out, and when it stalled. Times are seconds since the start. */
export interface Checked {
  readonly verdict: HealthVerdict;
  readonly at: number;
  readonly stalledAt: number | null;
}

const START = 10_000_000;
const BEFORE_SECONDS = 300;
const NEW = 'b'.repeat(64);

function chainHeight(
  { chainHaltsAt = Infinity, chainResumesAt = Infinity, blockSeconds = 2 }: Scenario,
  at: number,
): number {
  const running = Math.min(at, chainHaltsAt) + Math.max(0, at - chainResumesAt);
  return 1_000 + Math.floor(running / blockSeconds);
}

function readingOf(scenario: Scenario, it: Behaviour, at: number, age: number): HealthReading {
  const { crashesEvery = Infinity, crashesAt = Infinity, heartbeatSeconds = 5 } = { ...scenario, ...it };
  const restarts = Math.floor(age / crashesEvery) + (age >= crashesAt ? 1 : 0);
  const uptime = age >= crashesAt ? age - crashesAt : age % crashesEvery;
  const flakes = it.probeFailsAt !== undefined && age >= it.probeFailsAt && age < it.probeFailsAt + heartbeatSeconds;
  const answers = uptime >= (it.startsIn ?? 0) && age < (it.hangsAt ?? Infinity) && !flakes;
  const metrics = {
    applicationHealth: age >= (it.unhealthyFrom ?? Infinity) ? 'degraded' : 'ok',
    syncStatus: age >= (it.syncedAt ?? 0) ? 'synced' : 'syncing',
    height: chainHeight(scenario, at - Math.max(0, age - (it.stallsAt ?? Infinity))),
  } as const;
  const none = { applicationHealth: 'unknown', syncStatus: 'unknown', height: null, probeError: 'timed out' } as const;
  const seen = answers ? { ...metrics, ...it.reading, ...it.readingAt?.(at) } : none;
  return {
    receivedAt: START + at * 1000,
    sessionId: 's',
    active: true,
    mainPid: 100 + restarts,
    mainPidStartedAt: restarts,
    restarts,
    runningSha256: NEW,
    ready: null,
    lag: seen.height === null || scenario.others ? null : Math.max(0, chainHeight(scenario, at) - seen.height),
    ...seen,
  };
}

function peersAt(scenario: Scenario, at: number, own: number): PeerHeights {
  const height = chainHeight(scenario, at);
  let grewAt = at;
  while (chainHeight(scenario, grewAt - 1) === height) grewAt -= 1;
  if (scenario.others !== undefined) return { bestHeight: own, untouchedHeight: null, untouchedGrewAt: null };
  const earlierHeights = Object.fromEntries(LOOK_BACK_MS.map((ms) => [ms, chainHeight(scenario, at - ms / 1000)]));
  return { bestHeight: height, earlierHeights, untouchedHeight: height, untouchedGrewAt: START + grewAt * 1000 };
}

/** Simulates an upgrade heartbeat by heartbeat until its check passes or fails, or until `seconds` have passed. */
export function check(scenario: Scenario, seconds = 900): Checked {
  const { before = {}, after, heartbeatSeconds: step = 5, maxBlockSeconds = 60 } = scenario;
  const [cutAt, backAt] = scenario.cutOff ?? [Infinity, Infinity];
  const maxBlockIntervalMs = maxBlockSeconds === null ? null : maxBlockSeconds * 1000;
  const earlier = Array.from({ length: Math.floor(BEFORE_SECONDS / step) }, (_, index) =>
    readingOf(scenario, before, index * step - BEFORE_SECONDS, index * step),
  );
  const baseline = baselineOf(earlier, maxBlockIntervalMs);
  const evaluators = { checksApplication: true, checksSync: true, checksHeight: true };
  const policy = { ...DEFAULT_HEALTH_POLICY, ...evaluators, ...scenario.policy };
  const readings: HealthReading[] = [];
  let stalledAt: number | null = null;
  for (let at = 1; ; at += step) {
    const session = at < backAt ? { sessionId: 's' } : { sessionId: 's2', reconnectedAt: START + backAt * 1000 };
    if (at < cutAt || at >= backAt)
      readings.push({ ...readingOf(scenario, after, at, at), sessionId: session.sessionId });
    const peers = peersAt(scenario, at, readings.findLast(({ height }) => height !== null)?.height ?? 0);
    const chain = aChain({
      bestHeight: peers.bestHeight,
      heightGrewAt: peers.untouchedGrewAt,
      maxBlockIntervalMs,
      blockIntervalMs: (scenario.blockSeconds ?? 2) * 1000,
    });
    const fixed = { commandEndedAt: START, ...session, expectedSha256: NEW, nodeState: 'maintenance' } as const;
    const now = START + at * 1000;
    const bystanders = scenario.bystandersAt?.(at, START) ?? [];
    const verdict = evaluateHealth({
      ...fixed,
      bystanders,
      ...(scenario.validatorDoubt && { validatorDoubt: scenario.validatorDoubt }),
      sentriesAwayAt: scenario.areSentriesAway ? now : null,
      now,
      restartsAtStart: 0,
      readings,
      baseline,
      peers,
      chain,
      policy,
    });
    if (verdict.kind === 'stalled') stalledAt ??= at;
    if (verdict.kind === 'healthy' || verdict.kind === 'failed' || at >= seconds) return { verdict, at, stalledAt };
  }
}
