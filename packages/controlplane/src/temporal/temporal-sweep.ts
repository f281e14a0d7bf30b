import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';

/** A result that the workflow has not read within this time is delivered again. */
const RESULT_UNTAKEN_MS = 60_000;

/** The workflow of an attempt with no activity for this long is started again. */
const SILENT_MS = 600_000;

/**
 * Requeues the messages that Temporal may have lost, for example after a restore: for open rollouts and groups, unread
 * results, inactive attempts and retries that never started. Messages already queued are not duplicated.
 */
export function temporalSweep(db: Database): Reconciler {
  // A restore ends in a start, and a node whose workflow it has lost would go without its health check meanwhile.
  let silentMs = 0;
  return {
    name: 'engine-sweep',
    intervalMs: 60_000,
    run: async () => {
      await sweep(db, silentMs);
      silentMs = SILENT_MS;
      return 0; // the relay delivers the messages, so there is no need to rerun early
    },
  };
}

/** @returns how many messages were queued */
export async function sweep(db: Database, silentMs: number): Promise<number> {
  const { numAffectedRows = 0n } = await sql`
    insert into engine_messages (workflow_type, workflow_id, signal, activity_id)
    select workflow_type, workflow_id, signal, activity_id from (
      ${openRollouts()} union ${openGroups()} union ${untakenResults()} union ${silentAttempts(silentMs)} union ${requestedRetries()}
    ) as due
    where not exists (
      select 1 from engine_messages waiting
       where waiting.workflow_id = due.workflow_id and waiting.signal is not distinct from due.signal
         and waiting.activity_id is not distinct from due.activity_id)`.execute(db);
  return Number(numAffectedRows);
}

/** Running or paused rollouts, and others with an unprocessed start, cancel, rollback or retry of a skipped node. */
function openRollouts() {
  return sql`
    select 'RolloutWorkflow' as workflow_type, 'rollout-' || r.id as workflow_id, 'wake' as signal, null as activity_id
      from rollouts r
     where r.status in ('running', 'paused')
        or (r.status in ('completed', 'failed', 'canceled')
            and exists (select 1 from rollout_controls c
                         where c.rollout_id = r.id and c.kind = 'rollback' and c.created_at > r.status_changed_at))
        or r.id in (select rollout_id from rollout_nodes where status = 'skipped' and status_reason = 'retry_by_operator')
        or (r.status = 'pending' and exists (select 1 from rollout_controls c
                         where c.rollout_id = r.id and c.kind in ('start', 'cancel')))`;
}

/** Running or paused groups, and pending ones with a start or cancel. */
function openGroups() {
  return sql`
    select 'RolloutGroupWorkflow', 'rollout-group-' || g.id, 'wake', null from rollout_groups g
     where g.status in ('running', 'paused')
        or (g.status = 'pending' and exists (select 1 from rollout_group_controls c
                         where c.group_id = g.id and c.kind in ('start', 'cancel')))`;
}

/** A confirmation's result is read only if it runs hooks; otherwise its attempt has already finished. */
function untakenResults() {
  const since = sql`clock_timestamp() - make_interval(secs => ${RESULT_UNTAKEN_MS / 1000})`;
  const inFlight = sql`exists (select 1 from rollout_nodes n where n.id = t.rollout_node_id and n.status in ('in_progress', 'validating') and not n.awaits_workflow)`;
  return sql`
    select 'UpgradeNodeWorkflow', t.workflow_id, null, t.id::text from agent_commands t
     where t.ended_at < ${since} and t.result_taken_at is null and t.operation in ('UPGRADE', 'COMPENSATE', 'CONFIRM') and ${inFlight}
    union
    select 'UpgradeNodeWorkflow', t.workflow_id, null, t.id::text from health_validations t
     where t.ended_at < ${since} and t.result_taken_at is null and ${inFlight}`;
}

/**
 * Attempts in progress whose row and commands have not changed for `silentMs`. Those that wait for their first workflow
 * get it from their rollout, in waves.
 */
function silentAttempts(silentMs: number) {
  const since = sql`clock_timestamp() - make_interval(secs => ${silentMs / 1000})`;
  return sql`
    select 'UpgradeNodeWorkflow', 'upgrade-' || n.rollout_id || '-' || n.node_id, 'wake', null from rollout_nodes n
     where n.status in ('in_progress', 'validating') and n.updated_at < ${since} and not n.awaits_workflow
       and (n.workflow_offered_at is null or n.workflow_offered_at < ${since})
       and not exists (select 1 from agent_commands c
                        where c.rollout_node_id = n.id
                          and greatest(c.created_at, c.delivered_at, c.progress_at, c.ended_at) > ${since})`;
}

/** A finished or paused rollout starts no nodes, so the workflow of a retry is started directly. */
function requestedRetries() {
  return sql`
    select 'UpgradeNodeWorkflow', 'upgrade-' || n.rollout_id || '-' || n.node_id, 'wake', null
      from rollout_nodes n join rollouts r on r.id = n.rollout_id
     where n.requested_attempt > n.attempt_count and n.status in ('failed', 'rolled_back')
       and r.status in ('completed', 'failed', 'rolled_back', 'paused')`;
}
