import { DomainError } from '@hoodcloud/domain/state/errors';
import { isInFlight, type NodeUpgradeStatus } from '@hoodcloud/domain/state/node-upgrade-status';
import { takeCommandResults } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import type { Db } from '../../db/database.ts';
import { takeCheckResults } from '../../health-checks/attempt-checks.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { lockRolloutNodes, type RolloutNodeRow, type RolloutRow } from '../store/rollout-row.ts';
import type { Attempts } from './shared-step.ts';

const BEGUN: readonly NodeUpgradeStatus[] = ['in_progress', 'validating', 'succeeded', 'failed', 'rolled_back'];

/** The activity refers to an attempt that is not the one in progress. */
export class AttemptNotUnderWayError extends DomainError {
  constructor(ref: AttemptRef) {
    super('attempt_not_under_way', `Attempt ${ref.attempt} on node ${ref.nodeId} is not in progress.`, { ...ref });
  }
}

/** An attempt and its node's locked row. */
export interface Attempt {
  readonly ref: AttemptRef;
  readonly row: RolloutNodeRow;
}

/** Locks the rows. An attempt is left out unless it is its node's latest. */
export async function lockAttempts(tx: Db, { rolloutId, refs }: Attempts): Promise<Attempt[]> {
  const nodeIds = refs.map(({ nodeId }) => nodeId);
  const rows = new Map((await lockRolloutNodes(tx, rolloutId, nodeIds)).map((row) => [row.node_id, row]));
  return refs.flatMap((ref) => {
    const row = rows.get(ref.nodeId);
    return row?.attempt_count === ref.attempt ? [{ ref, row }] : [];
  });
}

/**
 * Checks that all the attempts are among the locked ones and have begun. They may have finished, because an attempt's
 * steps run again if the worker died before Temporal recorded them.
 * @throws AttemptNotUnderWayError
 */
export function requireBegun(refs: readonly AttemptRef[], locked: readonly Attempt[]): void {
  const begun = new Set(locked.filter(({ row }) => BEGUN.includes(row.status)).map(({ ref }) => ref));
  const other = refs.find((ref) => !begun.has(ref));
  if (other) throw new AttemptNotUnderWayError(other);
}

export function hasEnded({ row }: Attempt): boolean {
  return !isInFlight(row.status);
}

export function readRollout(tx: Db, rolloutId: string): Promise<RolloutRow> {
  return tx.selectFrom('rollouts').selectAll().where('id', '=', rolloutId).executeTakeFirstOrThrow();
}

/** Records that the workflows have read their attempts' results, so that the sweep stops redelivering them. */
export async function takeResults(db: Db, refs: readonly AttemptRef[]): Promise<void> {
  const attempts = refs.map(attemptIdOf);
  await takeCheckResults(db, attempts);
  await takeCommandResults(db, attempts);
}
