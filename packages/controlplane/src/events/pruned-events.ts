import type { Db } from '../db/database.ts';
import { ProblemError } from '../http/problem-error.ts';
import { readCursor } from './event-cursor.ts';
import type { EventFilter } from './event-read-model.ts';

/** The place up to which old events have gone; not all before it have: what people did stays longer. */
export const PRUNED_EVENTS = 'retention';

/**
 * Refuses to go on after a number when events behind it have gone, since a reader would take the gap for quiet. From 0 on
 * a reader asks for what is there; of a rollout or group that is open nothing has gone.
 * @throws ProblemError 410 `events_pruned`, with the number after which nothing is missing
 */
export async function assertNoGap(db: Db, after: number, only: EventFilter): Promise<void> {
  if (after === 0) return;
  const pruned = await readCursor(db, PRUNED_EVENTS);
  if (after >= pruned || (await isOpen(db, only))) return;
  throw new ProblemError(
    410,
    'events_pruned',
    `Some events between number ${after} and ${pruned} are no longer kept. ` +
      `Resume with after=${pruned} to read without gaps, or use after=0 to read all retained events.`,
    { details: { go_on_after: pruned } },
  );
}

async function isOpen(db: Db, { rolloutId, groupId }: EventFilter): Promise<boolean> {
  const table = rolloutId ? 'rollouts' : 'rollout_groups';
  const id = rolloutId ?? groupId;
  if (id === undefined) return false;
  const open = await db
    .selectFrom(table)
    .select('id')
    .where('id', '=', id)
    .where('ended_at', 'is', null)
    .executeTakeFirst();
  return open !== undefined;
}
