import { type Reason, reason } from '../reasons/reasons.ts';

/** Whether rollouts may touch a node at all. An omitted fact is false. */
export interface Admission {
  readonly removed?: boolean;
  /** It joined with a token that requires approval, and nobody has given it. */
  readonly pendingApproval?: boolean;
  /** Its agent refuses every change. */
  readonly observeOnly?: boolean;
}

/** Why no rollout may change the node; null if one may. */
export function admissionReason({ removed, pendingApproval, observeOnly }: Admission): Reason | null {
  if (removed) return reason('node_removed');
  if (pendingApproval) return reason('node_pending_approval');
  return observeOnly ? reason('node_observe_only') : null;
}
