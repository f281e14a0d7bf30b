import { covers, type ScopedNode } from '../../policy/policy-scope.ts';
import type { OverridableRule } from '../../policy/rule-override.ts';
import { reason } from '../../reasons/reasons.ts';
import { isZoneAbbreviation } from '../../time/time-zone.ts';
import { type WeeklyWindow, windowState } from '../../time/weekly-window.ts';
import { zoneTime } from '../../time/zone-time.ts';
import type { RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { oncePerDecision } from './once-per-decision.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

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
 * window covers can always start. Of the rollout's own windows, one must be open. A retry waits too, because it also
 * stops the node. A rollback passes because it may be the fix.
 */
export const maintenanceWindow: StartGate = ({ row, purpose }, { snapshot, now }) => {
  if (purpose === 'rollback') return OPEN;
  const node = snapshot.fleet.get(row.nodeId);
  return wait(...policyWindowHolds(node, snapshot.windows, now), ...ownWindowHolds(snapshot.rollout.windows, now));
};
