import { type RawBuilder, sql } from 'kysely';
import type { Database } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { OFFLINE_AFTER_MS } from '../../nodes/liveness.ts';
import { startNodeUpgrade, wakeRollout } from '../../temporal/temporal-outbox.ts';
import { selectResumable } from './resume-attempt.ts';

/** Wakes the affected workflows when a host goes offline or reconnects, since heartbeats do not wake them. */
export function silentHosts(db: Database): Reconciler {
  return {
    name: 'silent-hosts',
    intervalMs: 3_000,
    run: async (now) => {
      for (const rolloutId of await blockedRollouts(db, now)) await wakeRollout(db, rolloutId);
      // The node's workflow resumes the attempt. It has one run at a time, so the suspended run cannot act on the
      // reopened rows.
      const resumable = await selectResumable(db)
        .where(hasNoMessage(sql`'upgrade-' || r.rollout_id || '-' || r.node_id`))
        .execute();
      for (const { rollout_id, node_id } of resumable) await startNodeUpgrade(db, rollout_id, node_id);
      return 0; // the rows stay as they are until the workflows run, so there is no point in running again at once
    },
  };
}

/** Rollouts that were canceled or rolled back and have an attempt in flight on an offline host. */
async function blockedRollouts(db: Database, now: Date): Promise<string[]> {
  const { rows } = await sql<{ rollout_id: string }>`
    select distinct r.rollout_id from rollout_nodes r join nodes n on n.id = r.node_id
     where r.status in ('in_progress', 'validating') and n.last_heartbeat_at <= ${new Date(now.getTime() - OFFLINE_AFTER_MS)}
       and exists (select from rollout_controls c where c.rollout_id = r.rollout_id and c.kind in ('cancel', 'rollback'))
       and ${hasNoMessage(sql`'rollout-' || r.rollout_id`)}`.execute(db);
  return rows.map(({ rollout_id }) => rollout_id);
}

/** Messages do not pile up while Temporal is down. */
function hasNoMessage(workflowId: RawBuilder<unknown>): RawBuilder<boolean> {
  return sql<boolean>`not exists (select from engine_messages m where m.workflow_id = ${workflowId})`;
}
