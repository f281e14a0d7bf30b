import { covers, type ScopedNode } from '../../policy/policy-scope.ts';
import { reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import type { RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { oncePerDecision } from './once-per-decision.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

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
 * Running attempts finish, and a rollback passes because it may be the fix.
 */
export const freeze: StartGate = ({ row, purpose }, { snapshot, now }) => {
  if (purpose === 'rollback') return OPEN;
  return wait(...freezeHolds(snapshot.fleet.get(row.nodeId), snapshot.freezes, now));
};
