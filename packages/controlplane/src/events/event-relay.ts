import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';

/** The channel that is notified when events are published. */
export const EVENTS_PUBLISHED = 'events_published';

/** The advisory lock that serializes publishing. */
const PUBLISH_LOCK = 4_711_001;
const BATCH = 1000;
/**
 * Rollouts write events one or two at a time, and each publication wakes every reader, so events are batched for this
 * long. It is small compared with the target of 250 ms from an agent's report to a watcher.
 */
const REST_MS = 40;

/**
 * Assigns `published_seq` to unpublished events. Concurrent transactions commit IDs out of order, so a reader that
 * followed IDs would miss late commits. Sequence numbers become visible strictly in order.
 * @returns the number of events published
 */
export async function publishEvents(db: Database): Promise<number> {
  return db.transaction().execute(async (tx) => {
    await sql`select pg_advisory_xact_lock(${PUBLISH_LOCK})`.execute(tx);
    // No join: statistics rarely show unpublished events, and after a burst its plan would be quadratic.
    const { numAffectedRows = 0n } = await sql`
      with waiting as (select array(select id from events where published_seq is null order by id limit ${BATCH}) as ids)
      update events
         set published_seq = (select coalesce(max(published_seq), 0) from events)
                             + array_position((select ids from waiting), id)
       where id = any((select ids from waiting)::bigint[])`.execute(tx);
    if (numAffectedRows > 0n) await sql`select pg_notify(${EVENTS_PUBLISHED}, '')`.execute(tx);
    return Number(numAffectedRows);
  });
}

/** The event relay as a loop of the reconciler. */
export function eventRelay(db: Database): Reconciler {
  return {
    name: 'event-relay',
    intervalMs: 5000,
    wokenBy: 'events',
    restMs: REST_MS,
    run: () => publishEvents(db),
  };
}
