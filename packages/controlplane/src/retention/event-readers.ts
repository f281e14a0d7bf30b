import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** Consumers of events beside the notification channels; those that are switched off hold nothing back. */
export interface EventConsumers {
  readonly nats: boolean;
  readonly traces: boolean;
}

/** How far every subscriber has come. */
export interface ReadEvents {
  /** All have had the events up to this number, and a newer one is there from which numbers go on. */
  readonly upTo: number;
  /** When the first event happened that one of them has not had; null: all have had all. */
  readonly oldestUnread: Date | null;
}

/**
 * Where the subscriber is that is furthest behind: NATS (which begins with the first event there is), traces, and each
 * configured notification channel. A channel that is no longer configured keeps its place, but nothing for it.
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
