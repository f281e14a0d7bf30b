import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { storedReason, storedReasons } from '../../http/views.ts';
import { type Finding, LastingIncidents } from '../../incidents/lasting-incidents.ts';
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

/** @returns how many incidents were opened or resolved */
export async function watchHeights(db: Db): Promise<number> {
  await noteHeightsReached(db);
  const whenOver = 'The rollout has started a node, or has ended.';
  const incidents = new LastingIncidents({ actor: 'system:height-watchdog', categories: ['height_passed'], whenOver });
  return incidents.update(db, (await idleRollouts(db)).map(findingOf), new Date());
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

async function idleRollouts(db: Db): Promise<IdleRollout[]> {
  const { rows } = await sql<IdleRollout>`
    select r.id, r.chain_profile_id as chain, r.start_at_height as height, r.height_reached_at as "reachedAt", r.status,
           r.status_reason as "statusReason", r.status_reason_params as "statusReasonParams",
           r.last_decision as "lastDecision", r.recovery_plan as "recoveryPlan"
      from rollouts r
     where r.status in ('pending', 'running', 'paused') and r.direction = 'upgrade'
       and r.height_reached_at < clock_timestamp() - make_interval(secs => ${IDLE_AFTER_HEIGHT_MS / 1000})
       and not exists (select 1 from rollout_nodes n where n.rollout_id = r.id and n.attempt_count > 0)
     order by r.id`.execute(db);
  return rows;
}

function findingOf(rollout: IdleRollout): Finding {
  const { id, chain, height } = rollout;
  const since = rollout.reachedAt.toISOString();
  const why = whyIdle(rollout);
  return {
    category: 'height_passed',
    severity: 'critical',
    rolloutId: id,
    dedupeKey: `height_passed:${id}`,
    summary: `${chain} reached height ${height} at ${since}, and rollout ${id} has not started any node. ${why} Start or resume it, or cancel it.`,
    recoveryPlan: rollout.recoveryPlan,
    reason: reason('height_passed_idle', { height, since, why }),
    isAccepted: () => true,
  };
}

/** The recorded reason that the rollout is waiting. */
function whyIdle({ status, statusReason, statusReasonParams, lastDecision }: IdleRollout): string {
  if (status === 'pending') return messageOf(reason('not_started'));
  const [reported = null] =
    status === 'paused' ? [storedReason(statusReason, statusReasonParams)] : storedReasons(lastDecision?.reasons);
  return reported?.sentence ?? 'No reason was recorded.';
}
