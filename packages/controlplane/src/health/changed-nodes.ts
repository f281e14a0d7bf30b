import type { ApplicationHealth, NodeState, SyncStatus } from '@hoodcloud/domain/state/node-state';
import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import { OFFLINE_AFTER_MS } from '../nodes/liveness.ts';

/** A row becomes visible slightly after its timestamp, so consecutive polls overlap by this much. */
const OVERLAP_MS = 2_000;
/** Every node is evaluated at least this often, so that a clock that was set back cannot hide changes for long. */
const EVERY_NODE_MS = 60_000;

/** A node as the heartbeat evaluator sees it. Times are epoch milliseconds of the server's clock. */
export interface EvaluatedNode {
  readonly id: string;
  readonly name: string;
  readonly state: NodeState;
  readonly chainProfileId: string;
  readonly lastHeartbeatAt: number | null;
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
  /** Neither its chain's height nor its reference is ahead of it by more than the block that a halt may leave. */
  readonly isAtHead: boolean;
  readonly running: boolean | null;
  /** For each component that has restarted, when it did, newest first. */
  readonly restartTimes: readonly (readonly number[])[];
  /** The open session, if it has itself been silent for too long. Silence before a session opened does not count. */
  readonly silentSessionId: string | null;
}

interface Row extends EvaluatedNode {
  readonly updatedAt: number;
}

/**
 * Finds the nodes whose state may have changed since the last poll: those with a new heartbeat or update, and those
 * that are silent but not yet marked down. In a healthy fleet of 10,000, a poll reads only the nodes that sent a
 * heartbeat since the last one. A new instance starts with every node.
 */
export class ChangedNodes {
  readonly #db: Database;
  #heard = 0;
  #updated = 0;
  #everyNodeAt = Number.NEGATIVE_INFINITY;

  constructor(db: Database) {
    this.#db = db;
  }

  /** @param now the time against which silence is measured */
  async next(now: Date): Promise<EvaluatedNode[]> {
    const isAll = now.getTime() - this.#everyNodeAt >= EVERY_NODE_MS;
    if (isAll) {
      this.#everyNodeAt = now.getTime();
      this.#heard = 0;
      this.#updated = 0;
    }
    const rows = await this.#load(new Date(now.getTime() - OFFLINE_AFTER_MS));
    for (const { lastHeartbeatAt, updatedAt } of rows) {
      this.#heard = Math.max(this.#heard, lastHeartbeatAt ?? 0);
      this.#updated = Math.max(this.#updated, updatedAt);
    }
    return rows;
  }

  async #load(silentSince: Date): Promise<Row[]> {
    const [heard, updated] = [this.#heard, this.#updated].map((at) => new Date(Math.max(0, at - OVERLAP_MS)));
    const { rows } = await sql<Row>`
      with changed as (
        select n.id, n.name, n.state, n.chain_profile_id, n.last_heartbeat_at, n.application_health, n.sync_status,
               n.updated_at,
               n.sync_status = 'stalled' and exists (
                 select from chain_heights h where h.chain_profile_id = n.chain_profile_id
                    and greatest(h.best_height, n.reference_height) <= n.height + 1) as at_head,
               (select s.id from agent_sessions s
                 where s.node_id = n.id and s.ended_at is null and n.last_heartbeat_at < ${silentSince}
                   and s.connected_at < ${silentSince}) as session_id
          from nodes n
         where n.state not in ('maintenance', 'terminating', 'terminated', 'failed')
           and (n.last_heartbeat_at > ${heard} or n.updated_at > ${updated} or n.last_heartbeat_at < ${silentSince})
      )
      select n.id, n.name, n.state, n.chain_profile_id as "chainProfileId",
             extract(epoch from n.last_heartbeat_at)::float8 * 1000 as "lastHeartbeatAt",
             extract(epoch from n.updated_at)::float8 * 1000 as "updatedAt",
             n.application_health as "applicationHealth", n.sync_status as "syncStatus", n.at_head as "isAtHead",
             c.running, coalesce(c.restart_times, '[]') as "restartTimes", n.session_id as "silentSessionId"
        from changed n
       cross join lateral (
          select bool_and(active and coalesce(main_pid, 0) > 0) as running,
                 jsonb_agg(array(select extract(epoch from at) * 1000 from unnest(restart_times) as at))
                   filter (where restart_times <> '{}') as restart_times
            from node_components where node_id = n.id
        ) c
       where n.last_heartbeat_at is null or n.last_heartbeat_at >= ${silentSince}
          or n.state <> 'down' or n.session_id is not null`.execute(this.#db);
    return rows;
  }
}
