import type { ActivationMode } from '@hoodcloud/domain/fork/staging';
import type { HealthReading } from '@hoodcloud/domain/health/health-input';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import type { RolloutDirection, RolloutStatus } from '@hoodcloud/domain/state/rollout-status';
import type { MigrationType, RolloutStrategyName } from '@hoodcloud/domain/state/rollout-strategy-name';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { IS_UNREADABLE } from '../nodes/shared-keys.ts';
import type { StoredBaseline } from './record-baselines.ts';
import { readingsOf, type StoredReading, toReading } from './stored-readings.ts';

/** An open health check with everything needed to evaluate it. Times are epoch milliseconds. */
export interface OpenValidation {
  readonly id: string;
  readonly nodeId: string;
  readonly nodeName: string;
  readonly rolloutId: string;
  readonly attemptId: string;
  readonly workflowId: string;
  readonly chainProfileId: string;
  readonly binaryName: string;
  readonly expectedChecksum: string;
  readonly healthWaitMs: number;
  readonly since: number;
  readonly downtimeMs?: number | null;
  readonly nodeState: NodeState;
  /** The agent's current session; null when it has none. */
  readonly sessionId: string | null;
  /** When that session began; null if that was before the attempt. */
  readonly reconnectedAt?: number | null;
  readonly unreadable?: string | null;
  readonly bestHeight: number | null;
  readonly heightGrewAt: number | null;
  readonly blockIntervalMs: number | null;
  /** The runtime's restart count in the command's result; null when the agent reported none. */
  readonly restartsAtStart: number | null;
  readonly baseline: StoredBaseline;
  /** When the check stalled and began waiting for an operator; null if it has not. */
  readonly stalledAt: number | null;
  readonly direction: RolloutDirection;
  readonly rolloutStatus: RolloutStatus;
  readonly migrationType: MigrationType;
  readonly strategy: RolloutStrategyName;
  readonly activation: ActivationMode;
  readonly startAtHeight: number | null;
  readonly resync: boolean;
  readonly nodeType: string;
  readonly readings: readonly HealthReading[];
}

/** How many checks are held in memory at a time, with all their heartbeats. */
const PAGE = 1_000;

/**
 * Yields every open health check that has a baseline, with its component's heartbeats since the command's result, one
 * page per query. For a check that has been open for hours, only the last few hours are read.
 */
export function openValidations(db: Db, now: Date): AsyncGenerator<OpenValidation> {
  const oldest = sql`${now}::timestamptz - interval '2 hours' - v.health_wait_ms * interval '2 milliseconds'`;
  return loadValidations(db, sql`status = 'open'`, oldest);
}

/** Yields the checks that meet the condition `which`, with their heartbeats since the time `oldest`. */
export async function* loadValidations(
  db: Db,
  which: RawBuilder<unknown>,
  oldest: RawBuilder<unknown>,
): AsyncGenerator<OpenValidation> {
  let after: string | undefined;
  do {
    const page = await pageAfter(db, which, oldest, after);
    yield* page;
    after = page[PAGE - 1]?.id;
  } while (after);
}

async function pageAfter(
  db: Db,
  which: RawBuilder<unknown>,
  oldest: RawBuilder<unknown>,
  id: string | undefined,
): Promise<OpenValidation[]> {
  const { rows } = await sql<Omit<OpenValidation, 'readings'> & { readings: StoredReading[] | null }>`
    select v.id, v.node_id as "nodeId", n.name as "nodeName", v.rollout_id as "rolloutId",
           v.attempt_id as "attemptId", v.workflow_id as "workflowId", n.chain_profile_id as "chainProfileId",
           v.binary_name as "binaryName", v.expected_checksum as "expectedChecksum", v.health_wait_ms as "healthWaitMs",
           extract(epoch from v.since)::float8 * 1000 as since, n.state as "nodeState", rn.downtime_ms as "downtimeMs",
           (select s.id from agent_sessions s where s.node_id = v.node_id and s.ended_at is null) as "sessionId",
           (select extract(epoch from s.connected_at)::float8 * 1000 from agent_sessions s
             where s.node_id = v.node_id and s.ended_at is null and s.connected_at > rn.started_at) as "reconnectedAt",
           (select min(c.health_error) from node_components c
             where c.node_id = v.node_id and ${IS_UNREADABLE}) as unreadable,
           c.best_height as "bestHeight", extract(epoch from c.grew_at)::float8 * 1000 as "heightGrewAt",
           c.block_interval_ms as "blockIntervalMs", v.baseline,
           extract(epoch from v.stalled_at)::float8 * 1000 as "stalledAt", rn.attempt_direction as direction,
           o.status as "rolloutStatus", coalesce(host.migration_type, o.migration_type) as "migrationType", o.strategy, o.activation,
           o.start_at_height as "startAtHeight", coalesce(host.resync, o.resync) as resync, n.node_type as "nodeType",
           (select (a.result ->> 'restarts')::int from agent_commands a
             where a.attempt_id = v.attempt_id and a.operation = 'UPGRADE'
               -- restarts while another component of the host was changed do not count
               and (o.leader_id is null or a.ended_at >= v.since)) as "restartsAtStart", r.readings
      from (select * from health_validations
             where ${which} and baseline is not null and ${id ? sql`id > ${id}` : sql`true`}
             order by id limit ${PAGE}) v
      join nodes n on n.id = v.node_id
      join rollouts o on o.id = v.rollout_id
      join rollout_nodes rn on rn.id = v.rollout_node_id
      -- Components that change together are judged by the riskiest of them, and 'breaking' sorts first.
      left join lateral (select min(p.migration_type) as migration_type, bool_or(p.resync) as resync
                           from rollouts p where p.leader_id = o.leader_id) host on true
      left join chain_heights c on c.chain_profile_id = n.chain_profile_id
      left join lateral (${readingsOf(sql`h.received_at > greatest(v.since, ${oldest})`)}) r on true
     order by v.id`.execute(db);
  return rows.map((row) => ({ ...row, readings: (row.readings ?? []).map(toReading) }));
}
