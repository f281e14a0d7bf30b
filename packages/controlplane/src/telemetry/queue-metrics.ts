import { sql } from 'kysely';
import type { Registry } from 'prom-client';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { leaderGauges, metricsLoop } from './leader-metrics.ts';

/** @param lead whether this process is the leader; a former leader stops exporting these metrics */
export function queueInstruments(registry: Registry, lead: () => boolean = () => true) {
  const gauge = leaderGauges(registry, lead);
  return {
    waiting: gauge('hoodcloud_queue_messages', ['queue'], 'Messages waiting for delivery, by queue.'),
    oldest: gauge(
      'hoodcloud_queue_oldest_seconds',
      ['queue'],
      'Age of the oldest waiting message, by queue; 0 when the queue is empty.',
    ),
    incidents: gauge(
      'hoodcloud_incidents_open',
      ['category', 'severity'],
      'Unresolved incidents, by category and severity.',
    ),
  };
}

/**
 * Exports the depth and the age of the oldest message of each outbox. Only the leader does, so that a sum over
 * instances is correct.
 */
export function queueMetrics(db: Database, registry: Registry): Reconciler {
  return metricsLoop('queue-metrics', registry, queueInstruments, async (instruments) => {
    for (const { queue, waiting, oldest } of await queues(db)) {
      instruments.waiting.set({ queue }, waiting);
      instruments.oldest.set({ queue }, oldest);
    }
    instruments.incidents.reset();
    for (const { category, severity, open } of await openIncidents(db)) {
      instruments.incidents.set({ category, severity }, open);
    }
    return 0;
  });
}

interface QueueState {
  readonly queue: string;
  readonly waiting: number;
  readonly oldest: number;
}

async function queues(db: Database): Promise<QueueState[]> {
  const { rows } = await sql<QueueState>`
    select queue, count(since)::int as waiting,
           coalesce(extract(epoch from clock_timestamp() - min(since)), 0)::float8 as oldest
      from (values ('engine_messages'), ('agent_commands'), ('events')) as known(queue)
      left join (
        select 'engine_messages' as queue, created_at as since from engine_messages
        union all select 'agent_commands', created_at from agent_commands where status in ('pending', 'delivered')
        union all select 'events', occurred_at from events where published_seq is null
      ) as rows using (queue)
     group by queue`.execute(db);
  return rows;
}

function openIncidents(db: Database) {
  return db
    .selectFrom('incidents')
    .select(({ fn }) => ['category', 'severity', fn.countAll<number>().as('open')])
    .where('status', '!=', 'resolved')
    .groupBy(['category', 'severity'])
    .execute();
}
