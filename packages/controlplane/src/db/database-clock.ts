import { sql } from 'kysely';
import type { Db } from './database.ts';

/** The database time in epoch milliseconds. Rules compare it with timestamps that the database wrote. */
export async function databaseNow(db: Db): Promise<number> {
  const { rows } = await sql<{ now: Date }>`select clock_timestamp() as now`.execute(db);
  const now = rows[0]?.now;
  if (!now) throw new Error('the database did not return the current time');
  return now.getTime();
}
