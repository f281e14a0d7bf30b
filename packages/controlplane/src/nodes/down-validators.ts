import { isCrashLooping } from '@hoodcloud/domain/health/crash-loop';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** For a query on `nodes`. A standby that has taken over keeps the type with which it joined. */
export const IS_VALIDATOR = sql<boolean>`(nodes.node_type = 'validator' or nodes.signing ->> 'standing' = 'active') is true`;

/** `ScopedNode.signs` of the node `n`. */
export const SIGNS = sql<boolean>`((n.signing ->> 'standing' = 'active') is true)`;

/** The validators of a chain whose component does not run, or keeps crashing. */
export async function loadDownValidators(
  db: Db,
  chain: string,
  binaryName: string,
): Promise<{ id: string; name: string }[]> {
  const rows = await db
    .selectFrom('nodes')
    .innerJoin('node_components as c', 'c.node_id', 'nodes.id')
    .select(['nodes.id', 'nodes.name', 'c.active', 'c.restart_times'])
    .where('nodes.chain_profile_id', '=', chain)
    .where('c.binary_name', '=', binaryName)
    .where(IS_VALIDATOR)
    .where(sql<boolean>`(not c.active or c.restarts > 0)`)
    .orderBy('nodes.name')
    .execute();
  return rows.filter(({ active, restart_times }) => !active || isCrashLooping(restart_times.map(Number), Date.now()));
}
