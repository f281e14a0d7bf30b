import { baselineOf } from '@hoodcloud/domain/health/baseline';
import type { Baseline, HealthReading } from '@hoodcloud/domain/health/health-input';
import { evaluateHealth } from '@hoodcloud/domain/health/health-verdict';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import { endRestart, failRestartCheck } from '../rollouts/store/halt-restarts.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { maxBlockIntervalMs } from './heartbeat-ingest.ts';
import { loadPeerHeights } from './load-witnesses.ts';
import type { OpenValidation } from './open-validations.ts';
import { readingsOf, type StoredReading, toReading } from './stored-readings.ts';
import { inputOf } from './validation-input.ts';

/** `halt_restarts.baseline` */
type RestartBaseline = Baseline & Pick<HealthReading, 'mainPid' | 'mainPidStartedAt'>;

/** The release stays, so the node is judged as after a patch that migrates nothing. */
const AS_A_PATCH = {
  direction: 'upgrade',
  migrationType: 'none',
  strategy: 'rolling',
  activation: 'rollout',
  startAtHeight: null,
  resync: false,
  // The node's own state lags behind its heartbeats, and may still be `down` from the restart.
  nodeState: 'maintenance',
  expectedChecksum: '',
  restartsAtStart: null,
  stalledAt: null,
  attemptId: '',
  workflowId: '',
} as const satisfies Partial<OpenValidation>;

interface RestartCheck extends Omit<OpenValidation, keyof typeof AS_A_PATCH | 'readings'> {
  readonly status: 'checking' | 'failed';
  readonly baseline: RestartBaseline;
  readonly readings: readonly StoredReading[] | null;
  /** The node has left the fleet, has reached the height, or has had an upgrade with a check of its own since. */
  readonly isObsolete: boolean | null;
}

/** What a node is like before its restart; null if it is not running, in which case its agent only edits the file. */
export async function restartBaseline(
  db: Db,
  nodeId: string,
  binaryName: string,
  longestBlockMs: number | null,
): Promise<RestartBaseline | null> {
  const { rows } = await sql<{ readings: StoredReading[] | null }>`
    select r.readings
      from (select id as node_id, ${binaryName}::text as binary_name from nodes where id = ${nodeId}) v,
           lateral (${readingsOf(sql`h.received_at > now() - interval '10 minutes'`)}) r`.execute(db);
  const readings = inOrder(rows[0]?.readings ?? null);
  const last = readings.at(-1);
  if (!last?.mainPid || last.crashed) return null;
  return { ...baselineOf(readings, longestBlockMs), mainPid: last.mainPid, mainPidStartedAt: last.mainPidStartedAt };
}

/** Checks the health of nodes that were restarted for a halt height. A failure undoes nothing, but holds the next restart. */
export function restartChecks({ db }: Pick<Services, 'db'>, evaluators: ChainEvaluators): Reconciler {
  return {
    name: 'restart-checks',
    intervalMs: 1_000,
    run: async (now) => {
      for (const check of await loadChecks(db, now)) await judge(db, evaluators, check, now);
      return 0;
    },
  };
}

async function judge(db: Db, evaluators: ChainEvaluators, check: RestartCheck, at: Date): Promise<void> {
  const { id, status, baseline } = check;
  const readings = inOrder(check.readings);
  const last = readings.at(-1);
  const isUntouched =
    last?.active && last.mainPid === baseline.mainPid && last.mainPidStartedAt === baseline.mainPidStartedAt;
  if (isUntouched || check.isObsolete) return endRestart(db, id, status);
  const [chain, now] = [await evaluators.of(check.chainProfileId), at.getTime()];
  const peers = await loadPeerHeights(db, check, { now, maxBlockIntervalMs: maxBlockIntervalMs(chain) });
  const shared = { now, peers, silenceCountsFrom: await silenceCountsFrom(db, at) };
  const input = inputOf({ ...check, ...AS_A_PATCH, readings }, chain, shared);
  const verdict = evaluateHealth(input);
  if (verdict.kind === 'wait') return;
  if (verdict.kind !== 'healthy') {
    const since = verdict.kind === 'failed' ? at : new Date(check.since);
    return failRestartCheck(db, id, verdict.reasons.map(messageOf).join(' '), since);
  }
  // Without a profile only the process is checked, which is not enough to pass.
  if (chain === null) return failRestartCheck(db, id, messageOf(reason('profile_missing')), at);
  if (!verdict.catchingUp) return endRestart(db, id, status);
  if (now - check.since > input.policy.catchUpMs) await failRestartCheck(db, id, 'It has not caught up in time.', at);
}

function inOrder(stored: readonly StoredReading[] | null): HealthReading[] {
  return (stored ?? []).map(toReading).sort((a, b) => a.receivedAt - b.receivedAt);
}

async function loadChecks(db: Db, now: Date): Promise<RestartCheck[]> {
  const oldest = sql`${now}::timestamptz - interval '2 hours' - o.health_wait_ms * interval '2 milliseconds'`;
  const { rows } = await sql<RestartCheck>`
    select rn.id, hr.status, hr.baseline, extract(epoch from hr.since)::float8 * 1000 as since, r.readings,
           n.id as "nodeId", n.name as "nodeName", n.node_type as "nodeType", n.chain_profile_id as "chainProfileId",
           o.id as "rolloutId", o.status as "rolloutStatus", o.binary_name as "binaryName",
           o.health_wait_ms as "healthWaitMs", c.best_height as "bestHeight", c.block_interval_ms as "blockIntervalMs",
           extract(epoch from c.grew_at)::float8 * 1000 as "heightGrewAt",
           (select s.id from agent_sessions s where s.node_id = n.id and s.ended_at is null) as "sessionId",
           n.removed_at is not null or n.state = 'terminated' or rn.stage_state = 'activated'
             or c.best_height >= o.start_at_height - 1
             or exists (select from rollout_nodes later where later.node_id = n.id and later.started_at > hr.began_at)
             as "isObsolete"
      from halt_restarts hr
      join rollout_nodes rn on rn.id = hr.rollout_node_id
      join rollouts o on o.id = rn.rollout_id
      join nodes n on n.id = rn.node_id
      left join chain_heights c on c.chain_profile_id = n.chain_profile_id
     cross join lateral (select rn.node_id, o.binary_name) v
     cross join lateral (${readingsOf(sql`h.received_at > greatest(hr.since, ${oldest})`)}) r
     where hr.status in ('checking', 'failed')`.execute(db);
  return rows;
}
