import type { EventKind } from '@hoodcloud/contracts/common/event-kinds';
import type { Page } from '@hoodcloud/contracts/common/fields';
import {
  type deliveryListQuerySchema,
  type NotificationChannelView,
  type NotificationDeliveryView,
  notificationDeliverySchema,
} from '@hoodcloud/contracts/http/notifications';
import type { z } from 'zod';
import type { Db } from '../db/database.ts';
import { readCursor } from '../events/event-cursor.ts';
import { listEvents } from '../events/event-read-model.ts';
import { newestFirst } from '../http/page-cursor.ts';
import { orNotFound } from '../http/problem-error.ts';
import { shownColumns, timestamp, timestampOrNull } from '../http/views.ts';
import { usualKinds, wants } from './channel-filter.ts';
import { cursorOf, rulesOf } from './channel-store.ts';

/** The maximum number of events scanned to count a channel's backlog. */
const LOOK_AHEAD = 1000;

/** Every channel that is or was configured, by name. */
export async function listChannels(db: Db): Promise<NotificationChannelView[]> {
  const rows = await selectChannels(db).orderBy('c.name').execute();
  return Promise.all(rows.map((row) => channelView(db, row)));
}

/** One channel; null when no configuration ever named it. */
export async function findChannel(db: Db, name: string): Promise<NotificationChannelView | null> {
  const row = await selectChannels(db).where('c.name', '=', name).executeTakeFirst();
  return row ? channelView(db, row) : null;
}

function selectChannels(db: Db) {
  return db
    .selectFrom('notification_channels as c')
    .selectAll('c')
    .select((eb) =>
      eb
        .selectFrom('notification_deliveries as d')
        .whereRef('d.channel', '=', 'c.name')
        .where('d.status', '=', 'dead')
        .select((count) => count.fn.countAll<number>().as('dead'))
        .as('dead_letters'),
    );
}

type ChannelRow = Awaited<ReturnType<ReturnType<typeof selectChannels>['executeTakeFirstOrThrow']>>;

async function channelView(db: Db, row: ChannelRow): Promise<NotificationChannelView> {
  const filter = rulesOf(row);
  const { type, events, chains = null, min_severity, max_per_minute = null } = filter;
  const { items } = await listEvents(db, { after: await readCursor(db, cursorOf(row.name)), limit: LOOK_AHEAD });
  const failing = row.failing_since !== null;
  return {
    name: row.name,
    type,
    events: events ?? usualKinds(filter),
    chains,
    min_severity,
    max_per_minute,
    source: row.settings === null ? 'file' : 'api',
    configured: row.configured,
    failing_since: timestampOrNull(row.failing_since),
    last_error: row.last_error,
    next_attempt_at: failing ? timestamp(row.next_attempt_at) : null,
    last_delivered_at: timestampOrNull(row.last_delivered_at),
    waiting: items.filter((event) => wants(filter, event)).length,
    dead_letters: row.dead_letters ?? 0,
  };
}

type DeliveryFilter = z.infer<typeof deliveryListQuerySchema>;

/** One page of dead letters, their retries and test messages, newest first. */
export async function listDeliveries(db: Db, filter: DeliveryFilter): Promise<Page<NotificationDeliveryView>> {
  let select = selectDeliveries(db);
  if (filter.channel) select = select.where('d.channel', '=', filter.channel);
  if (filter.status) select = select.where('d.status', '=', filter.status);
  return newestFirst(select, 'd', filter, deliveryView);
}

/** One message. @throws ProblemError 404 */
export async function deliveryById(db: Db, id: string): Promise<NotificationDeliveryView> {
  const row = await selectDeliveries(db).where('d.id', '=', id).executeTakeFirst();
  return deliveryView(orNotFound(row, 'notification_delivery', id));
}

function selectDeliveries(db: Db) {
  return db
    .selectFrom('notification_deliveries as d')
    .leftJoin('events as e', 'e.published_seq', 'd.event_seq')
    .selectAll('d')
    .select(['e.kind as event_kind', 'e.rollout_id']);
}

type DeliveryRow = Awaited<ReturnType<ReturnType<typeof selectDeliveries>['executeTakeFirstOrThrow']>>;

function deliveryView(row: DeliveryRow): NotificationDeliveryView {
  return { ...shownColumns(notificationDeliverySchema, row), event_kind: row.event_kind as EventKind | null };
}
