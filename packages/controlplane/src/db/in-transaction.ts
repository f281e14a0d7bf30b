import type { Db } from './database.ts';

/** Runs the work in the caller's transaction, or in a new one if the caller has none. */
export function inTransaction<Result>(db: Db, work: (tx: Db) => Promise<Result>): Promise<Result> {
  return db.isTransaction ? work(db) : db.transaction().execute(work);
}
