import type { OverridableRule } from '../../policy/rule-override.ts';
import type { Reason } from '../../reasons/reasons.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { decisionContext } from '../snapshot/decision-context.ts';
import { underwayCount } from '../snapshot/drain.ts';
import { wantsAttempt } from '../snapshot/rollout-rows.ts';
import type { RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { purposeOf } from './start-gate.ts';
import { askGates } from './start-gates.ts';

/** An overridable rule that blocks nodes of a rollout. */
export interface HeldRule {
  readonly rule: OverridableRule;
  /** The reason of the first node that it blocks. */
  readonly reason: Reason;
  readonly nodeIds: readonly string[];
}

/**
 * Every rule that now blocks a node that has yet to start, in any batch, in gate order. A finished rollout starts
 * nothing, so no rule blocks it, even if it was canceled before some nodes started.
 */
export function heldRules(snapshot: RolloutSnapshot, now: number): HeldRule[] {
  if (isEndedRollout(snapshot.rollout.status)) return [];
  const context = decisionContext(snapshot, now);
  const found = new Map<string, { rule: OverridableRule; reason: Reason; nodeIds: string[] }>();
  for (const row of snapshot.nodes.filter(wantsAttempt)) {
    const asked = { ...context, underway: underwayCount(context), chosen: [] };
    for (const { rule, reason } of askGates({ row, purpose: purposeOf(row) }, asked).holds) {
      if (rule === undefined) continue;
      const known = found.get(rule.name) ?? { rule, reason, nodeIds: [] };
      known.nodeIds.push(row.nodeId);
      found.set(rule.name, known);
    }
  }
  return [...found.values()];
}
