import type { Cutoffs } from '@hoodcloud/domain/policy/retention';
import { type RawBuilder, sql } from 'kysely';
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
