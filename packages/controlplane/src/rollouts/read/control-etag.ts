import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { etagOf } from '../../http/etag.ts';

const CONTROLS = {
  rollouts: sql`rollout_controls where rollout_id = r.id`,
  rollout_groups: sql`rollout_group_controls where group_id = r.id`,
};

/**
 * Covers the status, direction and controls of a rollout or group. Progress is excluded, because it changes constantly
 * while an operator is deciding.
 * @throws when there is no such row
 */
export async function controlEtag(db: Db, table: keyof typeof CONTROLS, id: string): Promise<string> {
  const row = await db
    .selectFrom(db.dynamic.table(table).as('r'))
    .select(['r.status', 'r.status_changed_at', 'r.direction'])
    .select(sql<string>`(select coalesce(max(seq), 0) from ${CONTROLS[table]})::text`.as('orders'))
    .where('r.id', '=', id)
    .executeTakeFirstOrThrow();
  return etagOf([id, row.status, row.status_changed_at, row.direction, row.orders]);
}
