import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** The sequence number of the last event that a consumer processed. A new consumer starts at 0. */
export async function readCursor(db: Db, consumer: string): Promise<number> {
  const row = await db
    .selectFrom('event_cursors')
    .select('last_seq')
    .where('consumer', '=', consumer)
    .executeTakeFirst();
  return row?.last_seq ?? 0;
}

/** Like `readCursor`, but a new consumer starts after the latest event. */
export async function cursorFromNow(db: Db, consumer: string): Promise<number> {
  await db
    .insertInto('event_cursors')
    .columns(['consumer', 'last_seq'])
    .expression((eb) =>
      eb
        .selectFrom('events')
        .select((e) => [
          e.val(consumer).as('consumer'),
          e.fn.coalesce(e.fn.max('published_seq'), e.val(0)).as('last_seq'),
        ]),
    )
    .onConflict((conflict) => conflict.column('consumer').doNothing())
    .execute();
  return readCursor(db, consumer);
}

/** Records that a consumer has processed every event up to `lastSeq`. The cursor never moves backwards. */
export async function moveCursor(db: Db, consumer: string, lastSeq: number): Promise<void> {
  await db
    .insertInto('event_cursors')
    .values({ consumer, last_seq: lastSeq })
    .onConflict((conflict) =>
      conflict.column('consumer').doUpdateSet({
        last_seq: sql`greatest(event_cursors.last_seq, excluded.last_seq)`,
        updated_at: sql`now()`,
      }),
    )
    .execute();
}

/** The number of published events after a cursor. */
export async function countWaiting(db: Db, after: number): Promise<number> {
  const { waiting } = await db
    .selectFrom('events')
    .select((eb) => eb.fn.countAll<number>().as('waiting'))
    .where('published_seq', '>', after)
    .executeTakeFirstOrThrow();
  return waiting;
}
