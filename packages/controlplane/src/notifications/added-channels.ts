import type { AddedChannel } from '@hoodcloud/contracts/files/notification-channels';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { PayloadCipher } from '../db/payload-cipher.ts';
import { appendEvent } from '../events/append-event.ts';
import { moveCursor } from '../events/event-cursor.ts';
import { newestSeq } from '../events/event-read-model.ts';
import { orNotFound, ProblemError } from '../http/problem-error.ts';
import { columnsOf, cursorOf } from './channel-store.ts';

/**
 * Adds a channel, which receives only future events, or replaces one, which keeps its backlog and dead letters.
 * @throws ProblemError 409 for a channel of the notifications file
 */
export async function storeChannel(tx: Db, cipher: PayloadCipher, channel: AddedChannel, actor: string): Promise<void> {
  const { name } = channel;
  const before = await lockUnlessInFile(tx, name);
  const values = {
    ...columnsOf(channel),
    settings: cipher.seal(Buffer.from(JSON.stringify(channel))),
    configured: true,
    attempts: 0,
    next_attempt_at: sql<Date>`now()`,
  };
  const { id } = await tx
    .insertInto('notification_channels')
    .values({ name, ...values })
    .onConflict((conflict) => conflict.column('name').doUpdateSet(values))
    .returning('id')
    .executeTakeFirstOrThrow();
  if (!before?.settings) await moveCursor(tx, cursorOf(name), await newestSeq(tx));
  await appendEvent(tx, { kind: 'channel_stored', subjectType: 'channel', subjectId: id, actor, data: { name } });
}

/**
 * Deletes a channel with its secret and dead letters.
 * @throws ProblemError 404, or 409 for a channel of the notifications file
 */
export async function removeChannel(tx: Db, name: string, actor: string): Promise<void> {
  const { id } = orNotFound(await lockUnlessInFile(tx, name), 'notification_channel', name);
  await tx.deleteFrom('notification_channels').where('name', '=', name).execute();
  await appendEvent(tx, { kind: 'channel_removed', subjectType: 'channel', subjectId: id, actor, data: { name } });
}

async function lockUnlessInFile(tx: Db, name: string) {
  const row = await tx
    .selectFrom('notification_channels')
    .select(['id', 'configured', 'settings'])
    .where('name', '=', name)
    .forNoKeyUpdate()
    .executeTakeFirst();
  if (!row?.configured || row.settings !== null) return row;
  const message = `The channel ${name} is defined in HOODCLOUD_NOTIFICATIONS_FILE. Change it there, and restart the server.`;
  throw new ProblemError(409, 'channel_in_file', message);
}
