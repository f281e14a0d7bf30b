import type { Db } from '../db/database.ts';
import { ProblemError } from '../http/problem-error.ts';
import { readCursor } from './event-cursor.ts';
import type { EventFilter } from './event-read-model.ts';

/** The cursor of the latest pruned event. Earlier audit events may remain, because they are kept longer. */
export const PRUNED_EVENTS = 'retention';

/**
 * Rejects a read that would silently skip pruned events. Reading from 0 is always allowed and returns what is retained.
 * The events of an unfinished rollout or group are never pruned.
 * @throws ProblemError 410 `events_pruned`, with the sequence number from which there are no gaps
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
