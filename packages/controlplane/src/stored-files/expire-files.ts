import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { NEEDED_BY } from './file-needs.ts';

/** A file has up to thousands of chunks, so a statement takes only a few files. */
const FILES_AT_ONCE = 4;

/**
 * Deletes files whose time is up, and those that a killed process left unfinished. A file that is still needed gets
 * another day instead.
 * @returns the number deleted
 */
export async function expireFiles(db: Db): Promise<number> {
  await sql`
    update stored_files f set kept_until = now() + interval '1 day'
     where case when kept_until < now() and state = 'complete' then cardinality(${NEEDED_BY}) > 0 end`.execute(db);
  // The needs are checked again, because a file's time may have run out between the two statements.
  const { numAffectedRows = 0n } = await sql`
    delete from stored_files where kept_until < now() and id in (
      select id from stored_files f
       where case when kept_until < now() then state <> 'complete' or cardinality(${NEEDED_BY}) = 0 end
       order by kept_until limit ${FILES_AT_ONCE})`.execute(db);
  return Number(numAffectedRows);
}
