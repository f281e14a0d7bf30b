import { isOverridden, type OverridableRule } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { renderDuration } from '../../time/duration-text.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

const RULE: OverridableRule = { name: 'catching-up', persons: 1 };
/** A resume after the deadline waits this long again. */
const EXTENSION_MS = 3_600_000;

/** Why the rollout paused at the deadline. */
export function catchUpTimedOut({ snapshot }: Pick<DecisionContext, 'snapshot'>): Reason {
  return reason('catch_up_timed_out', { node: snapshot.catchingUp?.[0]?.nodeId ?? 'An upgraded node' });
}

/** The next batch waits until the nodes of earlier batches that were synced before their upgrade are synced again. */
export const catchingUp: StartGate = ({ row, purpose }, context) => {
  const { snapshot, controls, now } = context;
  if (purpose !== 'first') return OPEN;
  const behind = (snapshot.catchingUp ?? []).filter(({ batchIndex }) => batchIndex < row.batchIndex);
  const [first] = behind.toSorted((a, b) => a.deadline - b.deadline);
  if (first === undefined) return OPEN;
  const resumedAt = controls.resume?.createdAt ?? 0;
  const deadline = resumedAt >= first.deadline ? resumedAt + EXTENSION_MS : first.deadline;
  if (now >= deadline && !isOverridden(RULE, snapshot.overrides, now)) {
    return { kind: 'stop', reason: reason('catch_up_timed_out', { node: first.nodeId }) };
  }
  const left = renderDuration(Math.ceil(Math.max(0, deadline - now) / 60_000) * 60_000);
  return wait({ reason: reason('catching_up', { node: first.nodeId, left }), until: deadline, rule: RULE });
};
