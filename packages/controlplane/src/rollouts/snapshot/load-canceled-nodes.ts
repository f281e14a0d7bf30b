import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import { type CanceledNode, LEFTOVERS, type Leftover, leftoversOf } from '@hoodcloud/domain/fork/incomplete-cancel';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { onlineAt } from '../../nodes/liveness.ts';

export interface CanceledRow extends CanceledNode {
  readonly rolloutId: string;
  readonly chain: string;
  readonly version: string;
  readonly height: number;
  readonly nodeId: string;
  readonly name: string;
}

/** The nodes that a canceled fork still affects, by name. @param rolloutId only those of this rollout */
export async function loadCanceledNodes(db: Db, now: Date, rolloutId?: string): Promise<CanceledRow[]> {
  const { rows } = await sql<CanceledRow>`
    select r.id as "rolloutId", r.chain_profile_id as chain, r.target_version as version, r.start_at_height as height,
           n.id as "nodeId", n.name, rn.stage_state as "stageState", ${onlineAt(now)} as online,
           exists (select from agent_commands sent
                    where sent.rollout_node_id = rn.id and sent.operation = 'STAGE' and not exists (
                      select from agent_commands answered
                       where answered.rollout_node_id = rn.id and answered.outcome is not null
                         and answered.created_at >= sent.created_at)) as "hasUnansweredStage",
           (r.release_spec ? 'halt_config' and (rn.was_armed
             or exists (select from halt_restarts where rollout_node_id = rn.id))) is true as "gotHaltHeight",
           (c.halt_height = r.start_at_height) is true as "hasHalted",
           (n.height > r.start_at_height) is true as "isPastHeight",
           (rn.stage_changed_at > r.ended_at and s.binary_version = r.target_version) is true as "swappedLate",
           exists (select from rollout_nodes its join rollouts later on later.id = its.rollout_id
                    where its.node_id = n.id and later.created_at > r.created_at and later.binary_name = r.binary_name
                      and (later.start_at_height = r.start_at_height or later.target_version = r.target_version)
                      and (later.status <> 'canceled' or its.stage_goal is not null)) as "isTakenOver"
      from rollouts r
      join rollout_nodes rn on rn.rollout_id = r.id
      join nodes n on n.id = rn.node_id
      left join node_components c on c.node_id = n.id and c.binary_name = r.binary_name
      left join node_config_state s on s.node_id = n.id and s.binary_name = r.binary_name
     where r.status = 'canceled' and r.activation <> 'rollout' and rn.status in ('pending', 'skipped')
       and rn.stage_goal is not null and n.removed_at is null and ${rolloutId ? sql`r.id = ${rolloutId}` : sql`true`}
       and (rn.stage_state <> 'unstaged' or c.halt_height = r.start_at_height)
     order by n.name`.execute(db);
  return rows.filter((row) => leftoversOf(row).length > 0);
}

/** Says what a canceled rollout has left on these nodes of its own; null without any. */
export function leftoverReason(rows: readonly CanceledRow[]): Reason | null {
  const [first] = rows;
  if (first === undefined) return null;
  const what = Object.entries(LEFTOVERS).flatMap(([leftover, text]) => {
    const names = rows.filter((row) => leftoversOf(row).includes(leftover as Leftover)).map(({ name }) => name);
    return names.length === 0 ? [] : `${someNames(names)} ${text} height ${first.height}`;
  });
  return reason('cancel_incomplete', { version: first.version, what: what.join(', and ') });
}
