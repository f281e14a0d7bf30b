import { NO_MEMBER_STATES } from '@hoodcloud/domain/rollout/snapshot/availability';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { VOTING_POWER } from './voting-power.ts';

/** Whether these nodes have all of their chain's voting power, and no other node of the fleet runs the component. */
export async function isWholeChain(
  db: Db,
  of: { readonly chain_profile_id: string; readonly binary_name: string },
  nodeIds: readonly string[],
): Promise<boolean> {
  if (nodeIds.length === 0) return false;
  const { rows } = await sql<{ whole: boolean | null }>`
    select bool_and(n.id = any(${nodeIds}) or c.active is false)
           and sum(${VOTING_POWER}) >= percentile_disc(0.5) within group (order by nullif(n.chain_power, 0)) as whole
      from nodes n join node_components c on c.node_id = n.id and c.binary_name = ${of.binary_name}
     where n.chain_profile_id = ${of.chain_profile_id} and n.state <> all(${[...NO_MEMBER_STATES]}::text[])`.execute(
    db,
  );
  return rows[0]?.whole === true;
}
