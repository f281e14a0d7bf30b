import { ActivityNotFoundError, type Client } from '@temporalio/client';
import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { BEATS_PER_TIMEOUT, HEARTBEATS_PER_SECOND } from './heartbeat-timeout.ts';

const EVERY_MS = 2_000;
/** Per run, for commands and health checks each: twice the due rate, to drain a backlog without flooding Temporal. */
const MOST_PER_RUN = (2 * HEARTBEATS_PER_SECOND * EVERY_MS) / 1000;
const AT_ONCE = 25;
const DUE_AT = sql<Date>`coalesce(heartbeat_forwarded_at, created_at)
  + heartbeat_timeout_ms / ${sql.lit(BEATS_PER_TIMEOUT)} * interval '1 millisecond'`;
const NOW = sql<Date>`now()`;

/** What the Temporal UI shows for a waiting activity (spec "Monitoring Progress"). */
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
 * Sends heartbeats for waiting activities based on their rows, even for silent agents, until the command's deadline.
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
      return 0; // never rerun immediately: the interval limits the rate
    },
  };
}

/** Claims the waiting activities whose last heartbeat is a third of their timeout ago, most overdue first. */
export async function takeDueHeartbeats(db: Database): Promise<OpenActivity[]> {
  return [...(await dueCommands(db)), ...(await dueValidations(db))];
}

async function dueCommands(db: Database): Promise<OpenActivity[]> {
  const due = db
    .selectFrom('agent_commands')
    .select('id')
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    // A confirmation is awaited only while its attempt is still validating.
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
