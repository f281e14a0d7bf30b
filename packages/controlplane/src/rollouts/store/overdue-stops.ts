import { isStopOverdue, STOPPING_STEPS } from '@hoodcloud/domain/attempt/stop-timeout';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';

/** A command whose agent waits for a stop that has outlasted its timeout. */
export interface OverdueStop {
  readonly commandId: string;
  readonly rolloutId: string;
  readonly nodeId: string;
  readonly nodeName: string;
  readonly binaryName: string;
  readonly action: string;
}

interface UndoRow extends OverdueStop {
  readonly note: string | null;
  readonly oldAgentFailedStop: boolean;
  readonly active: boolean;
}

/**
 * The overdue stops that agents are waiting for, according to their last progress report. The wait always happens
 * during an undo, because the stop either is part of the undo or caused it.
 * @param rolloutId only those of this rollout
 */
export async function overdueStops(db: Db, rolloutId?: string): Promise<OverdueStop[]> {
  const { rows } = await sql<UndoRow>`
    select c.id as "commandId", c.rollout_id as "rolloutId", c.node_id as "nodeId", n.name as "nodeName",
           r.binary_name as "binaryName", c.action_name as action, c.progress_note as note,
           coalesce(k.active, false) as active,
           n.agent_capabilities = '{}' and exists (select 1 from events e
                    where e.node_id = c.node_id and e.kind = 'node_upgrade_phase_changed'
                      and e.data @> jsonb_build_object('command_id', c.id, 'from', 'STOPPED', 'to', 'ROLLBACKING')
                  ) as "oldAgentFailedStop"
      from agent_commands c
      join rollout_nodes rn on rn.id = c.rollout_node_id
      join rollouts r on r.id = c.rollout_id
      join nodes n on n.id = c.node_id
      left join node_components k on k.node_id = c.node_id and k.binary_name = r.binary_name
     where c.status in ('pending', 'delivered', 'acknowledged') and c.action_name = any(${[...STOPPING_STEPS]})
       and rn.upgrade_phase = 'ROLLBACKING' ${rolloutId === undefined ? sql`` : sql`and c.rollout_id = ${rolloutId}`}
     order by n.name`.execute(db);
  return rows.filter(isStopOverdue);
}
