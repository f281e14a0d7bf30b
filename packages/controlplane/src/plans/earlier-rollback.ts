import { oneLine } from '@hoodcloud/domain/text/printable';
import type { Db } from '../db/database.ts';
import type { RolloutDraft } from '../rollouts/create/rollout-draft.ts';

/** Warns if the chain's last rollout of the same version was rolled back on request, perhaps by somebody else. */
export async function earlierRollbackWarnings(db: Db, { request, upgrade }: RolloutDraft): Promise<string[]> {
  const last = db
    .selectFrom('rollouts')
    .select('id')
    .where('chain_profile_id', '=', request.chain_profile_id)
    .where('binary_name', '=', upgrade.binary_name ?? '')
    .where('target_version', '=', upgrade.target_version ?? '')
    .where('started_at', 'is not', null)
    .orderBy('started_at', 'desc')
    .limit(1);
  const rollback = await db
    .selectFrom('rollout_controls')
    .select(['rollout_id', 'reason'])
    .where('rollout_id', '=', last)
    .where('kind', '=', 'rollback')
    .orderBy('seq')
    .executeTakeFirst();
  if (rollback === undefined) return [];
  const why = rollback.reason ? ` The reason was: ${oneLine(rollback.reason)}` : '';
  return [`${upgrade.target_version} was rolled back in rollout ${rollback.rollout_id}.${why}`];
}
