import { sql } from 'kysely';
import { BEATS_PER_TIMEOUT, HEARTBEATS_PER_SECOND } from './heartbeat-timeout.ts';

export const EVERY_MS = 2_000;

/** Per run, for commands and health checks each: twice the due rate, to drain a backlog without flooding Temporal. */
export const MOST_PER_RUN = (2 * HEARTBEATS_PER_SECOND * EVERY_MS) / 1000;

export const DUE_AT = sql<Date>`coalesce(heartbeat_forwarded_at, created_at)
  + heartbeat_timeout_ms / ${sql.lit(BEATS_PER_TIMEOUT)} * interval '1 millisecond'`;

export const NOW = sql<Date>`now()`;

/** What the Temporal UI shows for a waiting activity (spec "Monitoring Progress"). */
export interface HeartbeatDetails {
  readonly action_index: number | null;
  readonly action_name: string | null;
  readonly progress_pct: number | null;
}

export interface OpenActivity {
  readonly workflowId: string;
  readonly activityId: string;
  readonly details: HeartbeatDetails | null;
}
