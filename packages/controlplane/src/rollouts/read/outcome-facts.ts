import type { ConditionView } from '@hoodcloud/contracts/http/conditions';
import { OFFLINE_AFTER_MS } from '@hoodcloud/domain/node/silence';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { type OutcomeFacts, rolloutConditions } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { conditionView, storedReason, waitingView } from '../../http/views.ts';
import { DOWN_AS, IS_REPLACED, WAS_KEPT_DOWN, WAS_LEFT_CRASHED } from '../../nodes/down-as.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

export interface OutcomeRow extends RolloutRow {
  readonly regressed: { readonly node: string; readonly why: Reason } | null;
  readonly lacksNode: boolean;
}

/** The first node that went wrong after the check of the attempt whose release it still has. */
const REGRESSED = sql<OutcomeRow['regressed']>`(
  select jsonb_build_object('node', n.name, 'why', v.watch_reason)
    from health_validations v join rollout_nodes rn on rn.id = v.rollout_node_id join nodes n on n.id = v.node_id
   where v.rollout_id = rollouts.id and v.watch_reason is not null and v.regressed_at is not null
     and rn.status = 'succeeded'
     and not exists (select from health_validations later
                      where later.rollout_node_id = rn.id and later.created_at > v.created_at)
   order by v.regressed_at limit 1)`;

/** Only a standby and a node that somebody has stopped can do without the release of a fork. */
const IS_BEHIND_FORK = sql<boolean>`(rollouts.activation <> 'rollout' and rollouts.succeeded_nodes < rollouts.total_nodes and exists (
  select from rollout_nodes rn join nodes n on n.id = rn.node_id
    join node_components c on c.node_id = n.id and c.binary_name = rollouts.binary_name
   where rn.rollout_id = rollouts.id and rn.status = 'skipped' and rn.status_reason = 'stopped_before_fork'
     and n.removed_at is null and coalesce(n.height, 0) <= rollouts.start_at_height + 1
     and (c.active or c.crashed) and (${DOWN_AS}) is distinct from 'standby'))`;

/**
 * It has left a node down that nobody had stopped, and neither that node nor another with its key has run since. Its
 * summary then names that node, so other rollouts are spared the search.
 */
const KEEPS_NODE_DOWN = sql<boolean>`((rollouts.status_reason_params ? 'detail') is true and rollouts.id in (
  select rn.rollout_id from node_components c join nodes n on n.id = c.node_id
    join rollout_nodes rn on rn.node_id = n.id join rollouts o on o.id = rn.rollout_id and o.binary_name = c.binary_name
   where not c.active and (${WAS_KEPT_DOWN} or ${WAS_LEFT_CRASHED}) and n.removed_at is null and not ${IS_REPLACED}
     and not exists (
       select from nodes other join node_components twin on twin.node_id = other.id
        where other.chain_profile_id = n.chain_profile_id and other.id <> n.id and twin.local_keys && c.local_keys
          and twin.keys_loaded_at > rn.ended_at - make_interval(secs => ${OFFLINE_AFTER_MS / 1000}))))`;

/** Selects rollouts with all that their conditions depend on. */
export function selectOutcomes(db: Db) {
  return db
    .selectFrom('rollouts')
    .selectAll()
    .select([REGRESSED.as('regressed'), sql<boolean>`${IS_BEHIND_FORK} or ${KEEPS_NODE_DOWN}`.as('lacksNode')]);
}

/** The facts as of the rollout's last evaluation. */
export function outcomeFacts({ regressed, lacksNode, ...row }: OutcomeRow): OutcomeFacts {
  const statusReason = storedReason(row.status_reason, row.status_reason_params);
  return {
    status: row.status,
    statusReason,
    // A node leaves the counter when its retry starts, and the summary only when that has succeeded.
    failedNodes: row.failed_nodes || Number(statusReason?.params.failed ?? 0),
    waitingFor: waitingView(row.last_decision)?.reasons ?? [],
    isBusy: false,
    lacksNode,
    regression: regressed && reason('upgrade_regressed', { node: regressed.node, why: messageOf(regressed.why) }),
  };
}

export function rolloutConditionViews(facts: OutcomeFacts): ConditionView[] {
  return Object.entries(rolloutConditions(facts)).map(([type, condition]) => conditionView(type, condition));
}
