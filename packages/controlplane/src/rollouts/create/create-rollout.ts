import { randomUUID } from 'node:crypto';
import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import type { Db } from '../../db/database.ts';
import { makeWay } from '../claim/claim-chain.ts';
import { takeChain } from '../store/chain-owner.ts';
import { RolloutActiveError, RolloutRulesError } from '../store/rollout-errors.ts';
import { insertRollout } from './insert-rollout.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from './prepare-rollout.ts';
import { claimantOfDraft } from './rollout-draft.ts';

/**
 * Creates a pending rollout in the caller's transaction: inserts the row, claims the chain and appends the event.
 * @returns its id
 * @throws RolloutRulesError with all violations; RolloutActiveError when the only one is that the chain is taken
 */
export async function createRollout(
  tx: Db,
  sources: RolloutSources,
  request: CreateRolloutBody,
  actor: string,
): Promise<string> {
  const id = randomUUID();
  await createPrepared(tx, await prepareRollout(tx, sources, request, id), { id, actor });
  return id;
}

/**
 * Creates a pending rollout that was prepared in the same transaction.
 * @throws as `createRollout`
 */
export async function createPrepared(
  tx: Db,
  prepared: PreparedRollout,
  { id, actor }: { readonly id: string; readonly actor: string },
): Promise<void> {
  refuseBroken(prepared);
  const { draft, claim } = prepared;
  const chain = draft.request.chain_profile_id;
  const yielded = claim !== null && (await makeWay(tx, chain, claimantOfDraft(draft, prepared.nodes)));
  if (!yielded) await takeChain(tx, chain, { type: 'rollout', id });
  // Staging a patch would take the place of the armed release.
  const request = { ...draft.request, stage: draft.request.stage && claim?.kind !== 'patch' };
  await insertRollout(tx, { ...draft, request }, { id, actor, group: null, yielded });
}

function refuseBroken({ violations, activeOwner, claim, draft }: PreparedRollout): void {
  const others = violations.filter(({ rule }) => rule !== 5);
  if (others.length > 0) throw new RolloutRulesError(violations);
  const why = claim?.kind === 'refused' ? claim.why : undefined;
  if (violations.length > 0) throw new RolloutActiveError(draft.request.chain_profile_id, activeOwner, why);
}
