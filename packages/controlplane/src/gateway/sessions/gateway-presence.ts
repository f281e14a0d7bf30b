import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { AGENT_BACKOFF_CAP_MS, GATEWAY_LOST_AFTER_MS } from '../../nodes/liveness.ts';

/** A gateway renews its row at this interval. */
export const PRESENCE_INTERVAL_MS = 2_000;

/**
 * Renews one gateway's row at each call. A failed renewal counts as an interruption, however short: without Postgres the
 * gateway turns agents away, and one that was already backing off then waits for up to a minute more.
 */
export function presenceRenewal(db: Db, gatewayId: string): (reconnectWindowMs: number) => Promise<void> {
  let hasFailed = false;
  return async (reconnectWindowMs) => {
    try {
      await renewPresence(db, gatewayId, reconnectWindowMs, hasFailed);
      hasFailed = false;
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
}

/**
 * Records that the gateway accepts agents, and gives agents time to reconnect if they may have lost their connection: when a
 * gateway starts after another one, or when a row has expired (its gateway stopped, crashed, hung or lost Postgres).
 * A gateway that stops leaves its row, which is how the others and its successor learn of it.
 */
export async function renewPresence(
  db: Db,
  gatewayId: string,
  reconnectWindowMs: number,
  missedRenewal = false,
): Promise<void> {
  // An agent first waits within the window it was given, then backs off for as long as it finds no gateway.
  const reconnectSeconds = (reconnectWindowMs + AGENT_BACKOFF_CAP_MS) / 1000;
  const expired = sql`seen_at < statement_timestamp() - make_interval(secs => ${GATEWAY_LOST_AFTER_MS / 1000})`;
  await sql`
    with known as (
      select max(agents_back_by) as back_by,
             ${missedRenewal}::boolean or bool_or(${expired}) or not bool_or(gateway_id = ${gatewayId}) as interrupted
        from gateways
    ), removed as (
      delete from gateways where gateway_id in (
        select gateway_id from gateways where gateway_id <> ${gatewayId} and ${expired} for no key update skip locked)
    )
    insert into gateways (gateway_id, seen_at, agents_back_by)
    select ${gatewayId}, clock_timestamp(),
           greatest(back_by, case when interrupted then clock_timestamp() + make_interval(secs => ${reconnectSeconds}) end)
      from known
    on conflict (gateway_id) do update set seen_at = excluded.seen_at, agents_back_by = excluded.agents_back_by`.execute(
    db,
  );
}
