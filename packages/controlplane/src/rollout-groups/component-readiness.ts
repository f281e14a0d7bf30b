import type { ComponentProgress } from '@hoodcloud/contracts/http/rollout-groups';
import { holdsSomeNodes, isWaitingReason } from '@hoodcloud/domain/explain/waiting-reasons';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storedReasons } from '../http/reason-view.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';

export type ComponentReadiness = Pick<ComponentProgress, 'staging' | 'blocked_by'>;

const OF_CANARIES: readonly string[] = ['canary_observation', 'waiting_for_approval'];

/** How far a component is staged, and what keeps its nodes from starting. */
export async function componentReadiness(db: Db, rollout: RolloutRow | undefined): Promise<ComponentReadiness> {
  if (rollout === undefined || isEndedRollout(rollout.status)) return { staging: null, blocked_by: [] };
  const decision = rollout.last_decision as { readonly reasons?: unknown } | null;
  return {
    staging: rollout.stage && rollout.direction === 'upgrade' ? await countStaged(db, rollout.id) : null,
    blocked_by: storedReasons(decision?.reasons).filter(
      ({ code }) => isWaitingReason(code) && (holdsSomeNodes(code) || OF_CANARIES.includes(code)),
    ),
  };
}

async function countStaged(db: Db, rolloutId: string): Promise<ComponentProgress['staging']> {
  const { rows } = await sql<NonNullable<ComponentProgress['staging']>>`
    select count(*)::int as nodes,
           (count(*) filter (where stage_state in ('staged', 'armed', 'activated')))::int as staged,
           (count(*) filter (where stage_state = 'not_ready'))::int as not_ready
      from rollout_nodes where rollout_id = ${rolloutId} and status = 'pending' having count(*) > 0`.execute(db);
  return rows[0] ?? null;
}
