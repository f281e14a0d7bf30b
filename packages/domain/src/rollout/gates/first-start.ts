import type { ScopedNode } from '../../policy/policy-scope.ts';
import type { RolloutFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { freezeHolds } from './freeze.ts';
import { ownWindowHolds, policyWindowHolds } from './maintenance-window.ts';
import { startTimeHolds } from './scheduled-start.ts';
import type { Hold } from './start-gate.ts';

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
