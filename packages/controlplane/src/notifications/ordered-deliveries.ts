import { messageIdOf } from '@hoodcloud/contracts/events/event-message';
import { type Selectable, sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { NotificationDeliveriesTable } from '../db/generated/tables.ts';
import { listEvents } from '../events/event-read-model.ts';
import { EVENTS_PUBLISHED } from '../events/event-relay.ts';
import { timestamp } from '../http/views.ts';
import { markFailing, noteDelivered } from './channel-store.ts';
import { DeliveryError, type NotificationChannel, type NotificationMessage } from './message/notification-message.ts';
import { countNotification } from './notification-metrics.ts';

const BATCH = 20;

/**
 * Sends the test messages and dead letters that an operator requested, one attempt each. It ignores the channel's
 * backoff, because the operator wants to know whether it works now. A success also clears the backoff.
 * @returns the number of messages attempted
 */
export async function sendRequested(db: Database, name: string, channel: NotificationChannel): Promise<number> {
  const due = await db
    .selectFrom('notification_deliveries')
    .selectAll()
    .where('channel', '=', name)
    .where('status', '=', 'due')
    .orderBy('created_at')
    .limit(BATCH)
    .execute();
  for (const row of due) {
    const error = await tryOnce(channel, await messageOf(db, row));
    // Before the result, so that whoever waits for it finds the channel in the same state.
    if (!error) await noteDelivered(db, name, null);
    else if (row.event_seq === null) await markFailing(db, name, error.message);
    await db
      .updateTable('notification_deliveries')
      .set({
        status: error ? 'dead' : 'delivered',
        attempts: row.attempts + 1,
        last_error: error?.message ?? null,
        ended_at: sql`clock_timestamp()`,
      })
      .where('id', '=', row.id)
      .execute();
    countNotification(name, error ? 'dead' : 'delivered');
  }
  return due.length;
}

async function tryOnce(
  channel: NotificationChannel,
  message: NotificationMessage | null,
): Promise<DeliveryError | null> {
  if (!message) return new DeliveryError('its event has been deleted');
  try {
    await channel.send(message);
    return null;
  } catch (error) {
    if (error instanceof DeliveryError) return error;
    throw error;
  }
}

type RequestedRow = Selectable<NotificationDeliveriesTable>;

async function messageOf(db: Database, row: RequestedRow): Promise<NotificationMessage | null> {
  if (row.event_seq === null) {
    const orderedAt = timestamp(row.created_at);
    return { kind: 'test', id: `test_${row.id}`, orderedBy: row.ordered_by ?? 'nobody', orderedAt };
  }
  const [event] = (await listEvents(db, { after: row.event_seq - 1, limit: 1 })).items;
  if (event?.seq !== row.event_seq) return null;
  const incidentResolved = event.subject_type === 'incident' && !(await isUnresolved(db, event.subject_id));
  return { kind: 'event', id: messageIdOf(event), event, incidentResolved };
}

async function isUnresolved(db: Database, incidentId: string): Promise<boolean> {
  const incident = await db.selectFrom('incidents').select('status').where('id', '=', incidentId).executeTakeFirst();
  return incident !== undefined && incident.status !== 'resolved';
}

/**
 * Queues a test message.
 * @returns the ID of the delivery that will hold the result
 */
export async function requestTest(db: Db, channel: string, actor: string): Promise<string> {
  const { id } = await db
    .insertInto('notification_deliveries')
    .values({ channel, status: 'due', ordered_by: actor })
    .returning('id')
    .executeTakeFirstOrThrow();
  await wakeChannels(db);
  return id;
}

/**
 * Queues one dead letter, or all of a channel, for another attempt.
 * @returns the number queued
 */
export async function requestResend(
  db: Db,
  which: { id: string } | { channel: string },
  actor: string,
): Promise<number> {
  let update = db
    .updateTable('notification_deliveries')
    .set({ status: 'due', ordered_by: actor, ended_at: null })
    .where('status', '=', 'dead')
    .where('event_seq', 'is not', null);
  update = 'id' in which ? update.where('id', '=', which.id) : update.where('channel', '=', which.channel);
  const { numUpdatedRows } = await update.executeTakeFirst();
  await wakeChannels(db);
  return Number(numUpdatedRows);
}

async function wakeChannels(db: Db): Promise<void> {
  await sql`select pg_notify(${EVENTS_PUBLISHED}, '')`.execute(db);
}
