import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { Db } from '../db/database.ts';
import type { PreparedRollout } from '../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../rollouts/create/survey-fleet.ts';
import { loadCommitteeMembers } from '../rollouts/snapshot/load-sync-committees.ts';

/** Names the planned validators that are in a sync committee, and says whether they wait for its end. */
export async function syncCommitteeWarnings(
  db: Db,
  { request, upgrade }: PreparedRollout['draft'],
  planned: readonly PlannedNode[],
): Promise<string[]> {
  const rollout = {
    chain_profile_id: request.chain_profile_id,
    binary_name: upgrade.binary_name ?? '',
    start_at_height: request.start_at_height ?? null,
    hooks: upgrade.hooks,
  };
  const members = await loadCommitteeMembers(
    db,
    rollout,
    new Date(),
    planned.map(({ id }) => id),
  );
  if (members[0] === undefined) return [];
  const then = members[0].onlyWarns
    ? "The rollout will not wait for its end, so a restart costs more rewards than usual. To wait, add a `beacon` duty to `duties` in the chain's profile."
    : 'Each will wait for its end, up to 27 hours. To go ahead, run `hoodctl rollout override ROLLOUT duty/sync-committee --reason "…"`.';
  return [`In a sync committee: ${namesText(members.map(({ name }) => name).sort())}. ${then}`];
}
