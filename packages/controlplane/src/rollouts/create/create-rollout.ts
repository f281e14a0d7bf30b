import { randomUUID } from 'node:crypto';
import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import type { Db } from '../../db/database.ts';
import { takeChain } from '../store/chain-owner.ts';
import { RolloutActiveError, RolloutRulesError } from '../store/rollout-errors.ts';
import { insertRollout } from './insert-rollout.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from './prepare-rollout.ts';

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
  await takeChain(tx, prepared.draft.request.chain_profile_id, { type: 'rollout', id });
  await insertRollout(tx, prepared.draft, { id, actor, group: null });
}

function refuseBroken({ violations, activeOwner, draft }: PreparedRollout): void {
  const others = violations.filter(({ rule }) => rule !== 5);
  if (others.length > 0) throw new RolloutRulesError(violations);
  if (violations.length > 0) throw new RolloutActiveError(draft.request.chain_profile_id, activeOwner);
}
