import { covers, type ScopedNode } from '../../policy/policy-scope.ts';
import type { OverridableRule } from '../../policy/rule-override.ts';
import { reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import { isZoneAbbreviation } from '../../time/time-zone.ts';
import { type WeeklyWindow, windowState } from '../../time/weekly-window.ts';
import { zoneTime } from '../../time/zone-time.ts';
import type { RolloutFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type Hold, oncePerDecision, type StartGate, wait } from './start-gate.ts';

const standing = oncePerDecision((freezes: RolloutSnapshot['freezes'], now) =>
  freezes
    .filter(({ spec }) => Date.parse(spec.from) <= now && now < Date.parse(spec.to))
    .map(({ name, spec: { scope, to, reason: why } }) => {
      const rule = { name: `freeze/${name}`, persons: 2 } as const;
      const until = Date.parse(to);
      const hold: Hold = { reason: reason('frozen', { freeze: rule.name, why, until: isoTime(until) }), until, rule };
      return { scope, hold };
    }),
);

/** The freezes that hold a node. A node that the fleet does not know is covered by all. */
export function freezeHolds(node: ScopedNode | undefined, freezes: RolloutSnapshot['freezes'], now: number): Hold[] {
  return standing(freezes, now)
    .filter(({ scope }) => node === undefined || covers(scope, node))
    .map(({ hold }) => hold);
}

/**
 * No covered node starts during a freeze, and every freeze is reported. In an emergency two people can override it.
 * Running attempts finish.
 */
export const freeze: StartGate = ({ row }, { snapshot, now }) => {
  return wait(...freezeHolds(snapshot.fleet.get(row.nodeId), snapshot.freezes, now));
};

function holdOutside(rule: OverridableRule, windows: readonly WeeklyWindow[], now: number): readonly Hold[] {
  // Earlier releases stored such windows. Nobody knows which zone was meant, so they stay closed.
  const unclear = windows.find(({ time_zone }) => isZoneAbbreviation(time_zone))?.time_zone;
  if (unclear !== undefined) {
    const opens = `never, because ${unclear} is not the IANA name of a time zone`;
    return [{ reason: reason('outside_window', { window: rule.name, opens }), rule }];
  }
  const { open, opensAt } = windowState(windows, now);
  const timeZone = windows[0]?.time_zone;
  if (open || timeZone === undefined) return [];
  const window = rule.name;
  if (opensAt === null) return [{ reason: reason('outside_window', { window, opens: 'never' }), rule }];
  const opens = zoneTime(opensAt, timeZone);
  return [{ reason: reason('outside_window', { window, opens }), rule, until: opensAt }];
}

const holdOfPolicy = oncePerDecision(({ name, spec }: RolloutSnapshot['windows'][number], now) =>
  holdOutside({ name: `maintenance_window/${name}`, persons: 1 }, [spec], now),
);
const holdOfRollout = oncePerDecision((windows: readonly WeeklyWindow[], now) =>
  holdOutside({ name: 'rollout_windows', persons: 1 }, windows, now),
);

/** The closed windows that cover a node. A node that the fleet does not know is covered by all of them. */
export function policyWindowHolds(
  node: ScopedNode | undefined,
  windows: RolloutSnapshot['windows'],
  now: number,
): readonly Hold[] {
  return windows
    .filter(({ spec }) => node === undefined || covers(spec.scope, node))
    .flatMap((window) => holdOfPolicy(window, now));
}

/** Blocks a rollout unless at least one of its own windows is open. */
export function ownWindowHolds(windows: readonly WeeklyWindow[] | null | undefined, now: number): readonly Hold[] {
  return windows ? holdOfRollout(windows, now) : [];
}

/**
 * A node starts only while every window that covers it is open, since each is a separate commitment. A node that no
 * window covers can always start. Of the rollout's own windows, one must be open.
 */
export const maintenanceWindow: StartGate = ({ row }, { snapshot, now }) => {
  const node = snapshot.fleet.get(row.nodeId);
  return wait(...policyWindowHolds(node, snapshot.windows, now), ...ownWindowHolds(snapshot.rollout.windows, now));
};

/** Blocks a rollout before its start time. */
export function startTimeHolds(startAt: number | null | undefined, now: number): Hold[] {
  if (startAt === null || startAt === undefined || startAt <= now) return [];
  const rule = { name: 'start_at', persons: 1 } as const;
  return [{ reason: reason('waiting_for_start_time', { at: isoTime(startAt) }), until: startAt, rule }];
}

/** No node starts before the rollout's start time; the rollout itself starts and waits. */
export const scheduledStart: StartGate = (_candidate, { snapshot, now }) =>
  wait(...startTimeHolds(snapshot.rollout.startAt, now));

/** The rules about when a node may start, which a plan can evaluate before the rollout exists. */
export type TimeRules = Pick<RolloutFacts, 'startAt' | 'windows'> & {
  readonly policies: Pick<RolloutSnapshot, 'windows' | 'freezes'>;
};

/** How many openings are tried before giving up: a month of daily windows, or a year of weekly ones. */
const MAX_STEPS = 60;

/** The time rules that block a node's first start. */
export function timeHolds(node: ScopedNode, { startAt, windows, policies }: TimeRules, now: number): Hold[] {
  return [
    ...freezeHolds(node, policies.freezes, now),
    ...policyWindowHolds(node, policies.windows, now),
    ...ownWindowHolds(windows, now),
    ...startTimeHolds(startAt, now),
  ];
}

/**
 * The first moment at or after `now` when no time rule blocks the node, in epoch milliseconds. Null means never,
 * because its windows are not open at the same time.
 */
export function firstStart(node: ScopedNode, rules: TimeRules, now: number): number | null {
  let at = now;
  for (let look = 0; look < MAX_STEPS; look += 1) {
    const holds = timeHolds(node, rules, at);
    if (holds.length === 0) return at;
    const untils = holds.map(({ until }) => until);
    if (untils.some((until) => until === undefined)) return null;
    at = Math.max(...untils.map((until) => until ?? at));
  }
  return null;
}
