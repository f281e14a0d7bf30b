import { messageIdOf } from '@hoodcloud/contracts/events/event-message';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import type { Database } from '../db/database.ts';
import { moveCursor, readCursor } from '../events/event-cursor.ts';
import { listEvents } from '../events/event-read-model.ts';
import { EVENTS_PUBLISHED } from '../events/event-relay.ts';
import type { Logger, Reconciler } from '../feature/feature.ts';
import { isForPeople, wants } from './channel-filter.ts';
import {
  buryEvents,
  type ChannelRules,
  type ChannelState,
  cursorOf,
  noteDelivered,
  noteFailure,
  readChannelState,
  registerChannels,
} from './channel-store.ts';
import { DeliveryError, type NotificationChannel, type NotificationMessage } from './message/notification-message.ts';
import { countNotification } from './notification-metrics.ts';
import type { OpenChannel } from './open-channels.ts';
import { sendRequested } from './ordered-deliveries.ts';

/** The fallback poll interval. New events wake the loop immediately. */
const INTERVAL_MS = 2000;
/** Events per run. A channel that people read takes more, so that one summary can cover the whole backlog. */
const PAGE = { single: 50, summarized: 500 } as const;
const FIRST_PAUSE_MS = 2000;
const MOST_PAUSE_MS = 300_000;

export interface DispatchParts {
  readonly db: Database;
  readonly log: Pick<Logger, 'warn'>;
}

/**
 * Delivers a channel's events in order, retrying each message until it is accepted or becomes a dead letter. Each
 * channel has its own loop, so an outage delays no other channel. Delivery is at least once: after a crash, a message
 * may be sent again with the same ID.
 */
export function channelDispatch(parts: DispatchParts, config: ChannelRules, channel: NotificationChannel): Reconciler {
  return {
    name: `notify-${config.name}`,
    intervalMs: INTERVAL_MS,
    wokenBy: EVENTS_PUBLISHED,
    run: async () => {
      const ordered = await sendRequested(parts.db, config.name, channel);
      const state = await readChannelState(parts.db, config.name);
      if (!state || state.resting) return ordered;
      return ordered + (await sendNext(parts, config, channel, state));
    },
  };
}

/** @returns how far the cursor advanced; 0 when the channel has to wait */
async function sendNext(
  parts: DispatchParts,
  config: ChannelRules,
  channel: NotificationChannel,
  state: ChannelState,
): Promise<number> {
  const { db } = parts;
  const left = (config.max_per_minute ?? Number.POSITIVE_INFINITY) - state.sentInMinute;
  if (left <= 0) return 0;
  const after = await readCursor(db, cursorOf(config.name));
  const { items } = await listEvents(db, { after, limit: isForPeople(config) ? PAGE.summarized : PAGE.single });
  const wanted = items.filter((event) => wants(config, event));
  if (wanted.length === 0) {
    const last = items.at(-1);
    if (last) await moveCursor(db, cursorOf(config.name), last.seq);
    return items.length;
  }
  for (const [sent, events] of messagesOf(config, wanted, left).entries()) {
    try {
      await channel.send(messageOf(events));
    } catch (error) {
      await handleFailure(parts, config, sent === 0 ? state.attempts : 0, events, error);
      return sent;
    }
    await noteDelivered(db, config.name, events.at(-1)?.seq ?? null);
    countNotification(config.name, 'delivered');
  }
  return wanted.length;
}

/** One event per message. For people, the last message within the rate limit summarizes the rest. */
function messagesOf(config: ChannelRules, wanted: readonly EventView[], left: number): (readonly EventView[])[] {
  if (wanted.length <= left) return wanted.map((event) => [event]);
  if (!isForPeople(config)) return wanted.slice(0, left).map((event) => [event]);
  return [...wanted.slice(0, left - 1).map((event) => [event]), wanted.slice(left - 1)];
}

function messageOf(events: readonly EventView[]): NotificationMessage {
  const [first] = events;
  const last = events.at(-1);
  if (!first || !last) throw new Error('a message needs at least one event');
  if (events.length === 1) return { kind: 'event', id: messageIdOf(first), event: first };
  return { kind: 'summary', id: `${messageIdOf(first)}_to_${last.seq}`, events };
}

async function handleFailure(
  { db, log }: DispatchParts,
  config: ChannelRules,
  attemptsBefore: number,
  events: readonly EventView[],
  error: unknown,
): Promise<void> {
  if (!(error instanceof DeliveryError)) throw error;
  const attempts = attemptsBefore + 1;
  // Chat services ask for delays below a second, which would use up all tries within one burst.
  const pauseMs = Math.max(error.retryAfterMs ?? 0, pauseAfter(attempts));
  const seqs = events.map(({ seq }) => seq);
  const { name } = config;
  if (!error.permanent && attempts < config.max_attempts) {
    log.warn(
      { channel: name, attempts, pauseMs, seqs, reason: error.message },
      'notification delivery failed; retrying',
    );
    countNotification(name, 'failed');
    await noteFailure(db, name, error.message, attempts, pauseMs);
    return;
  }
  log.warn(
    { channel: name, attempts, seqs, reason: error.message },
    'notification moved to the dead letters; see hoodctl notification dead-letters',
  );
  countNotification(name, 'dead');
  // A permanent rejection concerns only this message, so the next one is sent without a delay.
  await buryEvents(db, name, seqs, { error: error.message, attempts, pauseMs: error.permanent ? 0 : pauseMs });
}

/** Exponential backoff from 2 s to 5 min, with jitter so that channels with the same receiver do not retry together. */
export function pauseAfter(attempts: number, random: () => number = Math.random): number {
  return Math.round(backoffMs({ firstMs: FIRST_PAUSE_MS, capMs: MOST_PAUSE_MS, jitter: 0.5 }, attempts - 1, random()));
}

/** Keeps the stored channels in sync with the configuration. */
export function channelRegistration(db: Database, channels: readonly OpenChannel[]): Reconciler {
  return {
    name: 'notification-channels',
    intervalMs: 30_000,
    run: async () => {
      await registerChannels(
        db,
        channels.map(({ config }) => config),
      );
      return 0; // one run is always enough
    },
  };
}
