import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { FleetNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { syncCommitteeDuty } from '@hoodcloud/domain/signing/sync-committee';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { storedHooks } from '../release/rollout-hooks.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

/**
 * Adds a duty to the nodes that are signing in a sync committee. A beacon duty in the profile takes its place, a rollout
 * for a height cannot wait a day, and an upgrade of the agent stops no validator.
 */
export async function withSyncCommittees(
  db: Db,
  rollout: RolloutRow,
  now: Date,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  const hasOwnRule = storedHooks(rollout).some(({ beacon }) => beacon !== undefined);
  if (fleet.size === 0 || hasOwnRule || rollout.start_at_height !== null || rollout.binary_name === AGENT_BINARY_NAME)
    return fleet;
  const { rows } = await sql<{ id: string; seconds: number; forkAt: Date | null }>`
    select id, signing -> 'syncCommitteeSeconds' as seconds,
           (select min((details ->> 'due_at')::timestamptz) from upcoming_upgrades
             where chain_profile_id = ${rollout.chain_profile_id} and state not in ('done', 'cancelled')) as "forkAt"
      from nodes
     where id = any(${[...fleet.keys()]}::uuid[]) and signing ? 'syncCommitteeSeconds'
       and signing ->> 'status' = 'signing'`.execute(db);
  const members = rows.flatMap(({ id, seconds, forkAt }): [string, FleetNodeFacts][] => {
    const [node, duty] = [fleet.get(id), syncCommitteeDuty(seconds, forkAt && forkAt.getTime() - now.getTime())];
    return node && duty ? [[id, { ...node, duties: [...(node.duties ?? []), duty] }]] : [];
  });
  return members.length === 0 ? fleet : new Map([...fleet, ...members]);
}
