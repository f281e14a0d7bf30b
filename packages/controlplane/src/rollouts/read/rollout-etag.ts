import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { etagOf } from '../../http/etag.ts';

/**
 * Covers the rollout's status, direction and controls. Node progress is excluded, because it changes constantly while
 * an operator is deciding.
 * @throws when there is no such rollout
 */
export async function rolloutEtag(db: Db, id: string): Promise<string> {
  const row = await db
    .selectFrom('rollouts as r')
    .select(['r.status', 'r.status_changed_at', 'r.direction'])
    .select(
      sql<string>`(select coalesce(max(seq), 0) from rollout_controls where rollout_id = r.id)::text`.as('orders'),
    )
    .where('r.id', '=', id)
    .executeTakeFirstOrThrow();
  return etagOf([id, row.status, row.status_changed_at, row.direction, row.orders]);
}
