import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** Which event consumers are enabled, apart from notification channels. Disabled ones do not delay pruning. */
export interface EventConsumers {
  readonly nats: boolean;
  readonly traces: boolean;
}

/** The progress of the slowest subscriber. */
export interface ReadEvents {
  /** Every subscriber has received the events up to this sequence number. Always excludes the latest event. */
  readonly upTo: number;
  /** The time of the oldest event that some subscriber has not received, if any. */
  readonly oldestUnread: Date | null;
}

/**
 * Finds the slowest subscriber among NATS (which starts at the first event), traces and the configured notification
 * channels. A removed channel keeps its cursor but does not delay pruning.
 */
export async function readEvents(db: Db, consumers: EventConsumers): Promise<ReadEvents> {
  const { rows } = await sql<{ newest: number; slowest: number | null }>`
    select coalesce((select max(published_seq) from events), 0)::float8 as newest,
           (select min(last_seq)::float8 from (
              select coalesce((select last_seq from event_cursors where consumer = 'nats'), 0) as last_seq where ${consumers.nats}
              union all
              select last_seq from event_cursors where consumer = 'traces' and ${consumers.traces}
              union all
              select coalesce(c.last_seq, 0) from notification_channels n
                left join event_cursors c on c.consumer = 'channel:' || n.name
               where n.configured) as places) as slowest`.execute(db);
  const { newest, slowest } = rows[0] ?? { newest: 0, slowest: null };
  const read = Math.min(newest, slowest ?? newest);
  const unread = await db
    .selectFrom('events')
    .select('occurred_at')
    .where('published_seq', '>', read)
    .orderBy('published_seq')
    .limit(1)
    .executeTakeFirst();
  return { upTo: Math.min(read, newest - 1), oldestUnread: unread?.occurred_at ?? null };
}
