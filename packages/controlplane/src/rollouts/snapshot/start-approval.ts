import type { StartApproval } from '@hoodcloud/domain/release/trust-rules';
import type { Selectable } from 'kysely';
import { isPerson, isSamePerson } from '../../auth/same-person.ts';
import type { Db } from '../../db/database.ts';
import type { RolloutsTable } from '../../db/generated/tables.ts';

/**
 * The second person's approval to start a rollout. It is required if the chain required it at creation or does now, so
 * relaxing the profile does not release rollouts that already exist.
 * @param demandedNow whether the chain profile currently requires it
 * @returns null when no approval is required
 */
export async function loadStartApproval(
  db: Db,
  { id, leader_id, start_approval, created_by: creator }: Selectable<RolloutsTable>,
  demandedNow: boolean,
): Promise<StartApproval | null> {
  if (!demandedNow && !start_approval) return null;
  const said = await db
    .selectFrom('rollout_controls')
    .select('actor')
    .where('rollout_id', '=', leader_id ?? id)
    .where('kind', '=', 'approve_canary')
    .orderBy('seq')
    .execute();
  for (const { actor } of said) {
    // Check again: the requirement may be newer than the control, and a direct signal has no known sender.
    if (isPerson(actor) && !(await isSamePerson(db, creator, actor))) return { creator, approvedBy: actor };
  }
  return { creator, approvedBy: null };
}
