import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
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
 * Whether a rollout has yielded only to another client's rollout for the same fork, and not also to a later release of
 * its own client. The two have no node in common.
 */
export async function isBesideOwner(db: Db, rolloutId: string): Promise<boolean> {
  const { rows } = await sql`
    select from rollouts own
      join active_chains a using (chain_profile_id)
      join rollouts owner on owner.id = a.owner_id
     where own.id = ${rolloutId} and owner.binary_name <> own.binary_name and owner.start_at_height = own.start_at_height
       and not exists (select from rollouts later
                        where later.chain_profile_id = own.chain_profile_id and later.binary_name = own.binary_name
                          and later.yielded and later.created_at > own.created_at)`.execute(db);
  return rows.length > 0;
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

/** Frees the chain of an armed rollout, which is locked, for a rollout that takes it in the same transaction. */
export async function yieldChain(tx: Db, rolloutId: string): Promise<void> {
  await tx.updateTable('rollouts').set({ yielded: true }).where('id', '=', rolloutId).execute();
  await tx.deleteFrom('active_chains').where('owner_id', '=', rolloutId).execute();
  await wakeRollout(tx, rolloutId);
}

/** Frees the chain that a rollout or group owns, if any. The newest rollout that has yielded it gets it back. */
export async function releaseChain(db: Db, ownerId: string): Promise<void> {
  const freed = await db
    .deleteFrom('active_chains')
    .where('owner_id', '=', ownerId)
    .returning('chain_profile_id')
    .executeTakeFirst();
  if (freed === undefined) return;
  const next = await db
    .selectFrom('rollouts')
    .select('id')
    .where('chain_profile_id', '=', freed.chain_profile_id)
    .where('status', 'in', ACTIVE_ROLLOUT_STATUSES)
    .where('yielded', '=', true)
    .orderBy('created_at', 'desc')
    .limit(1)
    .forNoKeyUpdate()
    .executeTakeFirst();
  if (next === undefined) return;
  await db.updateTable('rollouts').set({ yielded: false }).where('id', '=', next.id).execute();
  await takeChain(db, freed.chain_profile_id, { type: 'rollout', id: next.id });
  await wakeRollout(db, next.id);
}
