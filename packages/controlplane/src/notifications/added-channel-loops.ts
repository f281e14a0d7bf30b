import type { AddedChannel } from '@hoodcloud/contracts/files/notification-channels';
import type { Db } from '../db/database.ts';
import { type PayloadCipher, UnknownPayloadKeyError } from '../db/payload-cipher.ts';
import { EVENTS_PUBLISHED } from '../events/event-relay.ts';
import type { Reconciler } from '../feature/feature.ts';
import { channelDispatch, type DispatchParts } from './channel-dispatch.ts';
import { type ChannelRules, markFailing, rulesOf } from './channel-store.ts';
import type { NotificationChannel } from './message/notification-message.ts';
import { openChannel } from './open-channels.ts';

/** Keeps one dispatch loop running for each channel that was added through the API. */
export function addedChannelLoops(parts: DispatchParts, cipher: PayloadCipher): Reconciler {
  let loops: Reconciler[] = [];
  return {
    name: 'added-channels',
    intervalMs: 2000,
    wokenBy: EVENTS_PUBLISHED,
    restMs: 500,
    children: () => loops,
    run: async () => {
      loops = [];
      for (const row of await selectAdded(parts.db).execute()) {
        if (await moveToCurrentKey(parts.db, cipher, row)) loops.push(dispatchOf(parts, cipher, rulesOf(row)));
      }
      return 0;
    },
  };
}

function selectAdded(db: Db) {
  return db
    .selectFrom('notification_channels')
    .select(['name', 'type', 'filter', 'settings', 'last_error'])
    .where('settings', 'is not', null)
    .$narrowType<{ settings: Buffer }>();
}

/**
 * Unlike a command, a channel never expires, so an old key could otherwise never be retired.
 * @returns false if its key is missing; its events then wait for the key, or for the channel to be replaced
 */
async function moveToCurrentKey(
  db: Db,
  cipher: PayloadCipher,
  { name, settings, last_error }: { name: string; settings: Buffer; last_error: string | null },
): Promise<boolean> {
  if (cipher.isCurrent(settings)) return true;
  try {
    await db
      .updateTable('notification_channels')
      .set({ settings: cipher.seal(cipher.open(settings)) })
      .where('name', '=', name)
      .where('settings', '=', settings)
      .execute();
    return true;
  } catch (error) {
    if (!(error instanceof UnknownPayloadKeyError)) throw error;
    if (last_error !== error.message) await markFailing(db, name, error.message);
    return false;
  }
}

function dispatchOf(parts: DispatchParts, cipher: PayloadCipher, rules: ChannelRules): Reconciler {
  const stored = selectAdded(parts.db).where('name', '=', rules.name);
  // A sender is kept for what it has learned, such as that its webhook was deleted.
  let opened: { settings: Buffer; sender: NotificationChannel } | undefined;
  const channel: NotificationChannel = {
    // The settings are read for each message, so that the test of a replaced channel never goes to its old address.
    send: async (message) => {
      const { settings } = await stored.executeTakeFirstOrThrow(() => new Error('the channel has been removed'));
      if (!opened?.settings.equals(settings)) {
        const config = JSON.parse(cipher.open(settings).toString()) as AddedChannel;
        opened = { settings, sender: openChannel(config, config.secret, parts.log) };
      }
      await opened.sender.send(message);
    },
  };
  return {
    ...channelDispatch(parts, rules, channel),
    run: async (now) => {
      const row = await stored.executeTakeFirst();
      return row ? channelDispatch(parts, rulesOf(row), channel).run(now) : 0;
    },
  };
}
