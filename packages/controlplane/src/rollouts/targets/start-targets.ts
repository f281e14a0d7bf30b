import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { NoEligibleNodesError } from '../store/rollout-errors.ts';
import { evaluateTargets, type TargetSources, type TargetSpec, targetNodeIds } from './evaluate-targets.ts';

/**
 * Rejects a start without eligible nodes. They are evaluated again when the workflow resolves the targets.
 * @throws NoEligibleNodesError with each node's reason
 */
export async function refuseWithoutTargets(
  db: Db,
  sources: TargetSources,
  rollout: TargetSpec,
  now: number,
): Promise<void> {
  const evaluated = await evaluateTargets(db, sources, rollout, await targetNodeIds(db, rollout), now);
  if ([...evaluated.values()].some(({ kind }) => kind === 'eligible')) return;
  const names = await nodeNames(db, [...evaluated.keys()]);
  const skipped = [...evaluated].flatMap(([id, it]) => (it.kind === 'skipped' ? [{ id, reason: it.reason }] : []));
  const reasons = await nameNodesIn(
    db,
    skipped.map(({ reason }) => reason),
  );
  const errors: FieldError[] = skipped.map(({ id, reason }, index) => ({
    field: names.get(id) ?? id,
    code: reason.code,
    message: messageOf(reasons[index] ?? reason),
  }));
  throw new NoEligibleNodesError(errors);
}

async function nodeNames(db: Db, ids: readonly string[]): Promise<Map<string, string>> {
  const rows = await db
    .selectFrom('nodes')
    .select(['id', 'name'])
    .where('id', '=', sql<string>`any(${[...ids]}::uuid[])`)
    .execute();
  return new Map(rows.map(({ id, name }) => [id, name]));
}
