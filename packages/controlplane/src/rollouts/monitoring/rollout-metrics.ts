import { isEndedNode } from '@hoodcloud/domain/state/node-upgrade-status';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import { Counter, Histogram, type Registry } from 'prom-client';
import type { Database } from '../../db/database.ts';
import { newestSeq } from '../../events/event-read-model.ts';
import { EVENTS_PUBLISHED } from '../../events/event-relay.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { leaderGauges, metricsLoop } from '../../telemetry/leader-metrics.ts';
import { outcomeFacts, rolloutConditionViews, selectOutcomes } from '../read/outcome-facts.ts';

/** From a rolling restart of one small node to a fleet that goes node by node over a day. */
const ROLLOUT_SECONDS = [30, 60, 300, 900, 3600, 4 * 3600, 24 * 3600];
const NODE_SECONDS = [5, 15, 30, 60, 120, 300, 600, 1800];

export type RolloutInstruments = ReturnType<typeof rolloutInstruments>;

const BATCH = 1000;
/** Each run recounts the nodes of all active rollouts, so it is paced for a scraper, not run for every event. */
const REST_MS = 1_000;
/**
 * Updates counters from events and gauges from active rollouts. It runs only on the leader, so that sums over instances
 * are correct. Counters start from the moment this process became the leader.
 */
export function rolloutMetrics(db: Database, registry: Registry): Reconciler {
  let cursor: number | null = null;
  const loop = metricsLoop('rollout-metrics', registry, rolloutInstruments, async (instruments) => {
    cursor ??= await newestSeq(db);
    const events = await endedSince(db, cursor);
    for (const event of events) count(instruments, event);
    cursor = events.at(-1)?.seq ?? cursor;
    await showActive(db, instruments);
    return events.length === BATCH ? BATCH : 0;
  });
  return { ...loop, wokenBy: EVENTS_PUBLISHED, restMs: REST_MS };
}

interface HistoryEvent {
  readonly seq: number;
  readonly of: 'rollout' | 'node';
  readonly chain: string;
  readonly strategy: string;
  /** The status that the event ended with. */
  readonly to: string | null;
  readonly seconds: number | null;
}

/** Status changes of rollouts and their nodes after a sequence number, with the time since each started. */
async function endedSince(db: Database, after: number): Promise<HistoryEvent[]> {
  const { rows } = await sql<HistoryEvent>`
    select e.published_seq as seq, e.subject_type as of, r.chain_profile_id as chain, r.strategy, e.data->>'to' as to,
           extract(epoch from e.occurred_at - coalesce(n.started_at, r.started_at))::float8 as seconds
      from events e join rollouts r on r.id = e.rollout_id
      left join rollout_nodes n on n.rollout_id = e.rollout_id and n.node_id = e.node_id
     where e.published_seq > ${after} and e.subject_type in ('rollout', 'node')
     order by e.published_seq limit ${BATCH}`.execute(db);
  return rows;
}

function count(instruments: RolloutInstruments, { of, chain, strategy, to, seconds }: HistoryEvent): void {
  if (to === null) return;
  if (of === 'rollout' && isEndedRollout(to as never)) {
    instruments.rollouts.inc({ chain, strategy, status: to });
    if (seconds !== null) instruments.rolloutSeconds.observe({ chain, strategy, status: to }, seconds);
  } else if (of === 'node' && isEndedNode(to as never)) {
    instruments.nodes.inc({ chain, status: to });
    if (seconds !== null && to !== 'skipped') instruments.nodeSeconds.observe({ chain, status: to }, seconds);
  }
}

async function showActive(db: Database, { active, progress, phases, conditions }: RolloutInstruments): Promise<void> {
  const newest = sql<string>`(
    select distinct on (chain_profile_id, binary_name) id from rollouts
     order by chain_profile_id, binary_name, created_at desc)`;
  const rollouts = await selectOutcomes(db)
    .where((eb) => eb('status', 'in', ['pending', 'running', 'paused']).or('id', 'in', newest))
    .execute();
  const inPhase = await db
    .selectFrom('rollout_nodes as n')
    .innerJoin('rollouts as r', 'r.id', 'n.rollout_id')
    .select(({ fn }) => [
      'r.id',
      'r.chain_profile_id as chain',
      'n.upgrade_phase as phase',
      fn.countAll<number>().as('nodes'),
    ])
    .where('r.status', 'in', ['pending', 'running', 'paused'])
    .where('n.upgrade_phase', 'is not', null)
    .groupBy(['r.id', 'r.chain_profile_id', 'n.upgrade_phase'])
    .execute();
  for (const gauge of [active, progress, phases, conditions]) gauge.reset();
  for (const row of rollouts) {
    const { id, chain_profile_id: chain, total_nodes: total, pending_nodes: pending } = row;
    for (const { type, status } of rolloutConditionViews(outcomeFacts(row)))
      conditions.inc({ chain, condition: type, status });
    if (isEndedRollout(row.status)) continue;
    active.inc({ chain });
    progress.set({ chain, rollout_id: id }, total === 0 ? 0 : (total - pending) / total);
  }
  for (const { id, chain, phase, nodes } of inPhase) phases.set({ chain, rollout_id: id, phase: phase ?? '' }, nodes);
}

/**
 * Spec "Prometheus Metrics": these names, types and labels.
 * @param lead whether this process is the leader. A former leader stops exporting gauges, because its values are stale
 * and the new leader exports the current ones
 */
export function rolloutInstruments(registry: Registry, lead: () => boolean = () => true) {
  const registers = [registry];
  const gauge = leaderGauges(registry, lead);
  return {
    rollouts: new Counter({
      name: 'hoodcloud_rollout_total',
      help: 'Finished rollouts, by status. One that is rolled back later counts again.',
      labelNames: ['chain', 'strategy', 'status'],
      registers,
    }),
    rolloutSeconds: new Histogram({
      name: 'hoodcloud_rollout_duration_seconds',
      help: 'Duration of a rollout from start to finish.',
      labelNames: ['chain', 'strategy', 'status'],
      buckets: ROLLOUT_SECONDS,
      registers,
    }),
    nodes: new Counter({
      name: 'hoodcloud_rollout_node_upgrades_total',
      help: 'Finished upgrade and rollback attempts, and skipped nodes, by status.',
      labelNames: ['chain', 'status'],
      registers,
    }),
    nodeSeconds: new Histogram({
      name: 'hoodcloud_rollout_node_upgrade_duration_seconds',
      help: 'Duration of an upgrade or rollback attempt, including its health check.',
      labelNames: ['chain', 'status'],
      buckets: NODE_SECONDS,
      registers,
    }),
    active: gauge('hoodcloud_rollout_active', ['chain'], 'Rollouts that are pending, running or paused.'),
    progress: gauge(
      'hoodcloud_rollout_progress',
      ['chain', 'rollout_id'],
      'Fraction of the nodes of an active rollout that are not pending or in an attempt, from 0 to 1.',
    ),
    conditions: gauge(
      'hoodcloud_rollout_condition',
      ['chain', 'condition', 'status'],
      'Rollouts by the status of each condition. It counts the active ones, and the newest of each component.',
    ),
    phases: gauge(
      'hoodcloud_rollout_node_phase',
      ['chain', 'rollout_id', 'phase'],
      'Nodes of an active rollout that have a phase, by that phase.',
    ),
  };
}
