import type { ConditionView } from '@hoodcloud/contracts/http/conditions';
import type { ComponentProgress } from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { messageOf, reason, severityOf } from '@hoodcloud/domain/reasons/reasons';
import { type RolloutConditions, rolloutConditions } from '@hoodcloud/domain/rollout/decide/rollout-conditions';

/** A rollout, or a component of a group. */
type Shown = Pick<ComponentProgress, 'status' | 'status_reason' | 'failed_nodes' | 'conditions'> &
  Partial<Pick<RolloutDetail, 'waiting' | 'why' | 'in_flight_nodes'>>;

/** A condition as the server reports it. One up to 0.3.0 reports none, so the same rule is applied to what it shows. */
export function conditionOf(
  type: keyof RolloutConditions,
  { conditions, status, status_reason, failed_nodes, waiting, why = [], in_flight_nodes = 0 }: Shown,
  nodes: readonly RolloutNodeView[] = [],
): Pick<ConditionView, 'status' | 'reason'> {
  const reported = conditions?.find((one) => one.type === type);
  if (reported) return reported;
  const isStalled = status_reason?.code === 'health_check_stalled' && waiting?.kind !== 'wait';
  const isAboutToStart = why.some(({ code }) => code === 'rollback_by_operator' || code === 'nodes_offered');
  const regressed = nodes.find(({ regression }) => regression);
  const { status: answer, reason: cause } = rolloutConditions({
    status: status ?? 'pending',
    statusReason: status_reason,
    failedNodes: failed_nodes,
    waitingFor: waiting?.reasons ?? [],
    isBusy: isAboutToStart || (in_flight_nodes > 0 && !isStalled),
    regression: regressed ? reason('upgrade_regressed', { node: regressed.node_name }) : null,
  })[type];
  return { status: answer, reason: cause && { sentence: messageOf(cause), severity: severityOf(cause), ...cause } };
}
