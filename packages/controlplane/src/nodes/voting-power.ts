import { sql } from 'kysely';

/** Older reports of voting power are ignored. */
const STALE_AFTER = sql.lit('24 hours');

/**
 * The voting power of node `n`, as `numeric`: its `voting_power` label, or else the value that its metrics reported
 * within the last day. Null when it is unknown.
 */
export const VOTING_POWER = sql<string | null>`
  case when n.labels->>'voting_power' ~ '^[0-9]{1,18}$' then (n.labels->>'voting_power')::numeric
       when n.voting_power_at > clock_timestamp() - ${STALE_AFTER}::interval then n.voting_power::numeric end`;
