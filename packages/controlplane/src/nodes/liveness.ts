import { OFFLINE_AFTER_MS } from '@hoodcloud/domain/node/silence';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';

export { OFFLINE_AFTER_MS };

/** A gateway that has not renewed its row for so long is down, or cannot reach Postgres. */
export const GATEWAY_LOST_AFTER_MS = 10_000;

/** The longest pause of any released agent between two attempts to connect. */
export const AGENT_BACKOFF_CAP_MS = 60_000;

/**
 * The last heartbeat of node `n` in epoch milliseconds, for reads of whole fleets, where parsing timestamps is a large
 * part of the cost. It is rounded to microseconds first, so that the float cannot fall just short of a millisecond.
 */
export const HEARTBEAT_MS = sql<number | null>`(date_part('epoch', n.last_heartbeat_at) * 1e6)::bigint / 1000`;

/** Whether the last heartbeat is recent. A brief reconnect does not make a node offline. */
export function isOnline(lastHeartbeatAt: Date | null, now: Date): boolean {
  return lastHeartbeatAt !== null && now.getTime() - lastHeartbeatAt.getTime() < OFFLINE_AFTER_MS;
}

/** `isOnline` for a query on `nodes`. */
export function onlineAt(now: Date): RawBuilder<boolean> {
  return sql<boolean>`coalesce(last_heartbeat_at > ${new Date(now.getTime() - OFFLINE_AFTER_MS)}, false)`;
}

/**
 * The moment from which missing heartbeats, heights and results count against a node, in epoch milliseconds: the end of the
 * latest outage plus the time that agents may need to reconnect. It is 0 when there was no outage. While no gateway is up it
 * stays ahead of `now`. Measure every silence from the later of this moment and the last sign of life.
 */
export async function silenceCountsFrom(db: Db, now: Date): Promise<number> {
  const { rows } = await sql<{ seen_at: Date | null; back_by: Date | null }>`
    select max(seen_at) as seen_at, max(agents_back_by) as back_by from gateways`.execute(db);
  const seenAt = rows[0]?.seen_at?.getTime();
  const backBy = rows[0]?.back_by?.getTime() ?? 0;
  const isDown = seenAt !== undefined && now.getTime() - seenAt > GATEWAY_LOST_AFTER_MS;
  return isDown ? Math.max(backBy, now.getTime() + AGENT_BACKOFF_CAP_MS) : backBy;
}
