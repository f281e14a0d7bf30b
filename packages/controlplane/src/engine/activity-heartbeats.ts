import { ActivityNotFoundError, type Client } from '@temporalio/client';
import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature.ts';
import { BEATS_PER_TIMEOUT, HEARTBEATS_PER_SECOND } from './heartbeat-timeout.ts';

const EVERY_MS = 2_000;
/** Of commands, and of proofs: twice what falls due, so that a backlog drains without flooding the engine. */
const MOST_PER_RUN = (2 * HEARTBEATS_PER_SECOND * EVERY_MS) / 1000;
const AT_ONCE = 25;
const DUE_AT = sql<Date>`coalesce(heartbeat_forwarded_at, created_at)
  + heartbeat_timeout_ms / ${sql.lit(BEATS_PER_TIMEOUT)} * interval '1 millisecond'`;
const NOW = sql<Date>`now()`;

/** What the engine's UI shows of a waiting activity (spec "Monitoring Progress"). */
interface HeartbeatDetails {
  readonly action_index: number | null;
  readonly action_name: string | null;
  readonly progress_pct: number | null;
}

interface OpenActivity {
  readonly workflowId: string;
  readonly activityId: string;
  readonly details: HeartbeatDetails | null;
}

/**
 * Heartbeats the activities that wait, from their rows: also on behalf of agents that are silent, until the
 * command's own deadline has passed.
 */
export function activityHeartbeats(db: Database, client: Client): Reconciler {
  return {
    name: 'activity-heartbeats',
    intervalMs: EVERY_MS,
    wokenBy: null,
    runs: 'leader',
    run: async () => {
      const open = await takeDueHeartbeats(db);
      for (let start = 0; start < open.length; start += AT_ONCE) {
        await Promise.all(open.slice(start, start + AT_ONCE).map((activity) => heartbeat(client, activity)));
      }
      return 0; // never more work at once: the pause is what limits the rate
    },
  };
}

/** Waiting activities of whose own timeout a third has passed since their last heartbeat, longest due first; noted as beaten. */
export async function takeDueHeartbeats(db: Database): Promise<OpenActivity[]> {
  return [...(await dueCommands(db)), ...(await dueValidations(db))];
}

async function dueCommands(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('agent_commands')
    .select('id')
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    // a confirmation that is waited for is of an attempt that has not ended
    .where((eb) =>
      eb.or([
        eb('operation', 'in', ['UPGRADE', 'COMPENSATE']),
        eb.and([
          eb('operation', '=', 'CONFIRM'),
          eb('rollout_node_id', 'in', eb.selectFrom('rollout_nodes').select('id').where('status', '=', 'validating')),
        ]),
      ]),
    )
    .where('deadline_at', '>', sql<Date>`clock_timestamp()`)
    .where(DUE_AT, '<=', NOW)
    .orderBy(DUE_AT)
    .limit(MOST_PER_RUN)
    .forNoKeyUpdate()
    .skipLocked();
  const rows = await db
    .updateTable('agent_commands')
    .set({ heartbeat_forwarded_at: NOW })
    .where('id', '=', sql<string>`any(array${due})`)
    .returning(['id', 'workflow_id', 'action_index', 'action_name', 'progress_pct'])
    .execute();
  return rows.map(({ id, workflow_id, ...details }) => ({ workflowId: workflow_id, activityId: id, details }));
}

async function dueValidations(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('health_validations')
    .select('id')
    .where('status', '=', 'open')
    .where(DUE_AT, '<=', NOW)
    .orderBy(DUE_AT)
    .limit(MOST_PER_RUN)
    .forNoKeyUpdate()
    .skipLocked();
  const rows = await db
    .updateTable('health_validations')
    .set({ heartbeat_forwarded_at: NOW })
    .where('id', '=', sql<string>`any(array${due})`)
    .returning(['id', 'workflow_id'])
    .execute();
  return rows.map(({ id, workflow_id }) => ({ workflowId: workflow_id, activityId: id, details: null }));
}

async function heartbeat(client: Client, { workflowId, activityId, details }: OpenActivity): Promise<void> {
  try {
    await client.activity.heartbeat({ workflowId, activityId }, details);
  } catch (error) {
    // Not started yet, or its workflow is gone: nothing to keep alive.
    if (!(error instanceof ActivityNotFoundError)) throw error;
  }
}
