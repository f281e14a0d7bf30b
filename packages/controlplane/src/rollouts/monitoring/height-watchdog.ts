import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { storedReason, storedReasons } from '../../http/views.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { noteHeightsReached } from '../store/rollout-row.ts';

/** How long a rollout may be idle after its height before an incident is opened. */
export const IDLE_AFTER_HEIGHT_MS = 120_000;

/** Opens an incident when a chain has reached a rollout's height and the rollout has not started any node. */
export function heightWatchdog(db: Database): Reconciler {
  return {
    name: 'height-watchdog',
    intervalMs: 15_000,
    run: () => db.transaction().execute((tx) => watchHeights(tx)),
  };
}

/** @returns how many incidents were opened */
export async function watchHeights(db: Db): Promise<number> {
  await noteHeightsReached(db);
  const idle = await idleRollouts(db);
  for (const rollout of idle) await raise(db, rollout);
  return idle.length;
}

interface IdleRollout {
  readonly id: string;
  readonly chain: string;
  readonly height: number;
  readonly reachedAt: Date;
  readonly status: 'pending' | 'running' | 'paused';
  readonly statusReason: string | null;
  readonly statusReasonParams: unknown;
  readonly lastDecision: { readonly reasons?: unknown } | null;
  readonly recoveryPlan: string | null;
}

/** Reports each rollout once: a resolved incident is not reopened. */
async function idleRollouts(db: Db): Promise<IdleRollout[]> {
  const { rows } = await sql<IdleRollout>`
    select r.id, r.chain_profile_id as chain, r.start_at_height as height, r.height_reached_at as "reachedAt", r.status,
           r.status_reason as "statusReason", r.status_reason_params as "statusReasonParams",
           r.last_decision as "lastDecision", r.recovery_plan as "recoveryPlan"
      from rollouts r
     where r.status in ('pending', 'running', 'paused') and r.direction = 'upgrade'
       and r.height_reached_at < clock_timestamp() - make_interval(secs => ${IDLE_AFTER_HEIGHT_MS / 1000})
       and not exists (select 1 from rollout_nodes n where n.rollout_id = r.id and n.attempt_count > 0)
       and not exists (select 1 from incidents i where i.dedupe_key = 'height_passed:' || r.id)
     order by r.id
       for no key update of r skip locked`.execute(db);
  return rows;
}

async function raise(db: Db, rollout: IdleRollout): Promise<void> {
  const { id, chain, height } = rollout;
  const since = rollout.reachedAt.toISOString();
  const why = whyIdle(rollout);
  await openIncident(db, {
    category: 'height_passed',
    severity: 'critical',
    rolloutId: id,
    dedupeKey: `height_passed:${id}`,
    summary: `${chain} reached height ${height} at ${since}, and rollout ${id} has not started any node. ${why} Start or resume it, or cancel it.`,
    recoveryPlan: rollout.recoveryPlan,
    reason: reason('height_passed_idle', { height, since, why }),
    actor: 'system:height-watchdog',
  });
}

/** The recorded reason that the rollout is waiting. */
function whyIdle({ status, statusReason, statusReasonParams, lastDecision }: IdleRollout): string {
  if (status === 'pending') return messageOf(reason('not_started'));
  const [reported = null] =
    status === 'paused' ? [storedReason(statusReason, statusReasonParams)] : storedReasons(lastDecision?.reasons);
  return reported?.sentence ?? 'No reason was recorded.';
}
