import { DOWN_STATES, UNAVAILABLE_STATES } from '@hoodcloud/domain/rollout/snapshot/availability';
import { type RawBuilder, sql } from 'kysely';
import { OFFLINE_AFTER_MS } from '../nodes/liveness.ts';

/** Joins `nodes n` with the nodes that are in flight in any rollout. */
export const FLYING = sql`
  left join (select distinct node_id from rollout_nodes where status in ('in_progress', 'validating')) flying
    on flying.node_id = n.id`;

/** The SQL equivalent of the domain's `isUnavailable`, for `nodes n` joined with `FLYING`. */
export function isUnavailable(now: Date): RawBuilder<boolean> {
  return isOut(UNAVAILABLE_STATES, now);
}

/** The same for the domain's `isDown`. */
export function isDown(now: Date): RawBuilder<boolean> {
  return isOut(DOWN_STATES, now);
}

function isOut(states: readonly string[], now: Date): RawBuilder<boolean> {
  const online = new Date(now.getTime() - OFFLINE_AFTER_MS);
  return sql`(flying.node_id is not null or n.state = any(${[...states]}::text[])
    or n.last_heartbeat_at is null or n.last_heartbeat_at <= ${online})`;
}
