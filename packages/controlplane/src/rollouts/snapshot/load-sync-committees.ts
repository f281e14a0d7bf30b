import type { NodeDuty } from '@hoodcloud/domain/node/node-duty';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { FleetNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { syncCommitteeDuty } from '@hoodcloud/domain/signing/sync-committee';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { storedHooks } from '../release/rollout-hooks.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

type Upgrade = Pick<RolloutRow, 'chain_profile_id' | 'binary_name' | 'start_at_height' | 'hooks'>;

interface Member {
  readonly id: string;
  readonly name: string;
  readonly duty: NodeDuty;
  /** Its chain is from before this wait was the default. */
  readonly onlyWarns: boolean;
}

/**
 * The nodes that are signing in a sync committee whose end is worth waiting for. A beacon duty in the profile takes the
 * place of that wait, a rollout for a height cannot wait a day, and an upgrade of the agent stops no validator.
 */
export async function loadCommitteeMembers(
  db: Db,
  rollout: Upgrade,
  now: Date,
  nodeIds: readonly string[],
): Promise<Member[]> {
  const hasOwnRule = storedHooks(rollout).some(({ beacon }) => beacon !== undefined);
  if (
    nodeIds.length === 0 ||
    hasOwnRule ||
    rollout.start_at_height !== null ||
    rollout.binary_name === AGENT_BINARY_NAME
  )
    return [];
  const { rows } = await sql<Omit<Member, 'duty'> & { seconds: number; forkAt: Date | null }>`
    select id, name, signing -> 'syncCommitteeSeconds' as seconds,
           exists (select from unguarded_chains where chain_profile_id = ${rollout.chain_profile_id}) as "onlyWarns",
           (select min((details ->> 'due_at')::timestamptz) from upcoming_upgrades
             where chain_profile_id = ${rollout.chain_profile_id} and state not in ('done', 'cancelled')) as "forkAt"
      from nodes
     where id = any(${[...nodeIds]}::uuid[]) and signing ? 'syncCommitteeSeconds'
       and signing ->> 'status' = 'signing'`.execute(db);
  return rows.flatMap(({ seconds, forkAt, ...node }) => {
    const duty = syncCommitteeDuty(seconds, forkAt && forkAt.getTime() - now.getTime());
    return duty ? [{ ...node, duty }] : [];
  });
}

/** Adds a duty to the nodes that wait for their sync committee. */
export async function withSyncCommittees(
  db: Db,
  rollout: RolloutRow,
  now: Date,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  const members = await loadCommitteeMembers(db, rollout, now, [...fleet.keys()]);
  const waiting = members.flatMap(({ id, duty, onlyWarns }): [string, FleetNodeFacts][] => {
    const node = fleet.get(id);
    return node && !onlyWarns ? [[id, { ...node, duties: [...(node.duties ?? []), duty] }]] : [];
  });
  return waiting.length === 0 ? fleet : new Map([...fleet, ...waiting]);
}
