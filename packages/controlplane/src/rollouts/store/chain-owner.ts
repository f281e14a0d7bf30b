import type { Db } from '../../db/database.ts';
import { RolloutActiveError } from './rollout-errors.ts';

export interface ChainOwner {
  readonly type: 'rollout' | 'rollout_group';
  readonly id: string;
}

/** The rollout or group that the chain belongs to now. */
export async function ownerOf(db: Db, chainProfileId: string): Promise<ChainOwner | null> {
  const row = await db
    .selectFrom('active_chains')
    .select(['owner_type as type', 'owner_id as id'])
    .where('chain_profile_id', '=', chainProfileId)
    .executeTakeFirst();
  return row ?? null;
}

/**
 * Claims the chain for a rollout or group. The database resolves concurrent claims: the loser blocks here until the
 * winner commits.
 * @throws RolloutActiveError when another rollout or group owns the chain
 */
export async function takeChain(tx: Db, chainProfileId: string, by: ChainOwner): Promise<void> {
  const taken = await tx
    .insertInto('active_chains')
    .values({ chain_profile_id: chainProfileId, owner_type: by.type, owner_id: by.id })
    .onConflict((conflict) => conflict.doNothing())
    .returning('owner_id')
    .executeTakeFirst();
  if (taken) return;
  throw new RolloutActiveError(chainProfileId, await ownerOf(tx, chainProfileId));
}

/** Frees the chain that a rollout or group owns, if any. */
export async function releaseChain(db: Db, ownerId: string): Promise<void> {
  await db.deleteFrom('active_chains').where('owner_id', '=', ownerId).execute();
}
