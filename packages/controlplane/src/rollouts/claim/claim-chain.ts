import {
  type ArmedRollout,
  type ChainClaim,
  type ChainPace,
  type Claimant,
  decideClaim,
} from '@hoodcloud/domain/fork/chain-claim';
import { effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { planNameOf, releaseSpecOf } from '../release/release-spec.ts';
import { downloadsOf, type NamedArtifacts, targetArtifacts } from '../release/target-artifacts.ts';
import { loadControls } from '../snapshot/load-rollout-snapshot.ts';
import { ownerOf, yieldChain } from '../store/chain-owner.ts';
import { lockRollout, type RolloutRow } from '../store/rollout-row.ts';

/** What a rollout's row and a draft have in common. */
export type ClaimFields = NamedArtifacts &
  Pick<
    RolloutRow,
    'activation' | 'plan_name' | 'release_name' | 'upgrade_id' | 'start_at_height' | 'health_wait_ms'
  > & {
    readonly binary_name: string | null;
    readonly target_version: string | null;
    readonly manifest_content_hash: string | null;
  };

export function claimantOf(fields: ClaimFields, nodeIds: Claimant['nodeIds'] = null): Claimant {
  const { start_at_height: height } = fields;
  return {
    binary: fields.binary_name ?? '',
    version: fields.target_version ?? '',
    checksums: downloadsOf(targetArtifacts(fields))
      .map(({ checksum }) => checksum)
      .sort(),
    manifestHash: fields.manifest_content_hash,
    height,
    fork: height === null || fields.activation === 'rollout' ? null : { height, plan: planNameOf(fields) },
    setsHaltHeight: releaseSpecOf(fields).halt_config !== undefined,
    healthWaitMs: fields.health_wait_ms,
    nodeIds,
  };
}

/** What a rollout may do on a chain that has an owner; null if it has to wait for the owner to end. */
export async function loadClaim(db: Db, chain: string, wanted: Claimant): Promise<ChainClaim | null> {
  const armed = await loadArmedRollouts(db, chain, wanted.fork === null ? undefined : wanted.binary);
  if (armed.length === 0) return null;
  const owner = await ownerOf(db, chain);
  // There is one patch at a time, but a release can be replaced meanwhile.
  if (wanted.height === null && !armed.some(({ id }) => id === owner?.id)) return null;
  return decideClaim(wanted, armed, await loadPace(db, chain));
}

/**
 * Has an armed owner yield the chain, if `wanted` may have it. The owner's lock keeps it from starting a node meanwhile.
 * @returns whether `wanted` is a fork that starts out yielded, because a patch has the chain
 */
export async function makeWay(tx: Db, chain: string, wanted: Claimant): Promise<boolean> {
  const owner = await ownerOf(tx, chain);
  if (owner?.type !== 'rollout') return false;
  const locked = await lockRollout(tx, owner.id);
  if ((await ownerOf(tx, chain))?.id !== owner.id) return makeWay(tx, chain, wanted);
  const claim = await loadClaim(tx, chain, wanted);
  if (claim === null || claim.kind === 'refused') return false;
  if (claimantOf(locked).fork === null) return true;
  await yieldChain(tx, owner.id);
  return false;
}

/**
 * The chain's rollouts whose agents swap by themselves, oldest first; none once one of them has changed a node.
 * @param client only its rollouts must not have changed a node, because the chain may need this client to continue
 */
export async function loadArmedRollouts(db: Db, chain: string, client?: string): Promise<ArmedRollout[]> {
  const rows = await db
    .selectFrom('rollouts as r')
    .selectAll('r')
    .select(
      sql<boolean>`exists (select from rollout_nodes n where n.rollout_id = r.id
                             and (n.attempt_count > 0 or n.stage_state = 'activated'))`.as('has_begun'),
    )
    .select(
      sql<string[] | null>`(select array_agg(n.node_id::text) from rollout_nodes n
                             where n.rollout_id = r.id and n.status = 'pending')`.as('pending_ids'),
    )
    .where('chain_profile_id', '=', chain)
    .where('status', 'in', ACTIVE_ROLLOUT_STATUSES)
    .where('group_id', 'is', null)
    .where('activation', '<>', 'rollout')
    .orderBy('created_at')
    .execute();
  const isInTheWay = ({ has_begun, binary_name, direction }: (typeof rows)[number]): boolean =>
    has_begun && (binary_name === (client ?? binary_name) || direction === 'rollback');
  if (rows.some(isInTheWay) || rows.every(({ status }) => status === 'pending')) return [];
  const armed: ArmedRollout[] = [];
  for (const row of rows) {
    const { fork, ...claimant } = claimantOf(row, row.pending_ids);
    const isEnding = effectiveControls(await loadControls(db, row.id)).cancel !== null;
    if (isEnding && !row.yielded) return [];
    if (fork !== null && !isEnding) armed.push({ ...claimant, fork, id: row.id });
  }
  return armed;
}

export async function loadPace(db: Db, chain: string): Promise<ChainPace> {
  const row = await db.selectFrom('chain_heights').selectAll().where('chain_profile_id', '=', chain).executeTakeFirst();
  return {
    bestHeight: row?.best_height ?? null,
    blockIntervalMs: row?.block_interval_ms ?? null,
  };
}
