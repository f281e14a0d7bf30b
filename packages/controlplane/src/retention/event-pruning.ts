import type { Cutoffs } from '@hoodcloud/domain/policy/retention';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { moveCursor } from '../events/event-cursor.ts';
import { PRUNED_EVENTS } from '../events/pruned-events.ts';
import type { Pruning } from './prune.ts';
import { restingSince } from './prunings.ts';

/**
 * Prunes old events. Those caused by users form the audit log and are kept longer. These are always kept: events that
 * are unpublished or that a subscriber has not received; the latest event, from which the next sequence number is
 * derived; the events of a rollout or group that is unfinished or finished within the retention period; and events with
 * an undelivered notification.
 */
export function eventPrunings(cutoffs: Cutoffs, upTo: number): Pruning[] {
  // These must match the predicates of the indexes `events_of_the_system_by_age` and `events_of_people_by_age`.
  return [
    ofActors(sql<boolean>`e.actor like 'system:%'`, cutoffs.events, upTo),
    ofActors(sql<boolean>`e.actor not like 'system:%'`, cutoffs.audit, upTo),
  ];
}

function ofActors(actors: RawBuilder<boolean>, cutoff: Date, upTo: number): Pruning {
  return {
    table: 'events',
    prune: (db, limit) =>
      db.transaction().execute(async (tx) => {
        const { rows } = await sql<{ count: number; last: number | null }>`
          with gone as (
            delete from events where id in (
              select e.id from events e
               where ${actors} and e.occurred_at < ${cutoff} and e.published_seq <= ${upTo}
                 and not exists (select 1 from rollouts r where r.id = e.rollout_id and not coalesce(${restingSince(cutoff)}, false))
                 and not exists (select 1 from rollout_groups g
                                  where e.subject_type = 'rollout_group' and g.id = e.subject_id
                                    and (g.ended_at is null or g.ended_at >= ${cutoff}))
                 and not exists (select 1 from notification_deliveries d
                                  where d.event_seq = e.published_seq and d.status in ('due', 'dead'))
               order by e.occurred_at limit ${limit})
            returning published_seq)
          select count(*)::int as count, max(published_seq)::float8 as last from gone`.execute(tx);
        const { count, last } = rows[0] ?? { count: 0, last: null };
        if (last !== null) await moveCursor(tx, PRUNED_EVENTS, last);
        return count;
      }),
  };
}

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
