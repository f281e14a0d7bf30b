import type { RolloutDirection } from '@hoodcloud/domain/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { RolloutRow } from './rollout-row.ts';

/**
 * Requests a rollback attempt of every node that succeeded and that no newer rollout has changed since.
 * @param directions of the rows to take; a succeeded row with `rollback` was requested before, and perhaps skipped
 */
export async function requestRollbacks(
  tx: Db,
  rollout: RolloutRow,
  directions: readonly RolloutDirection[],
): Promise<void> {
  await sql`
    update rollout_nodes as mine
       set requested_attempt = attempt_count + 1, attempt_direction = 'rollback', offered_at = null, updated_at = now()
     where rollout_id = ${rollout.id} and status = 'succeeded' and attempt_direction = any(${directions}::text[])
       and not exists (select 1 from rollout_nodes newer join rollouts r on r.id = newer.rollout_id
                        where newer.node_id = mine.node_id and newer.attempt_count > 0
                          and r.binary_name = ${rollout.binary_name} and newer.started_at > mine.ended_at
                          and newer.rollout_id <> mine.rollout_id)`.execute(tx);
}
