import type { DiscordConfig } from '@hoodcloud/contracts/files/notification-channels';
import { DeliveryError, type NotificationChannel } from '../message/notification-message.ts';
import { notificationText, severityMark } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MAX_CONTENT = 2000;
const SUPPRESS_EMBEDS = 1 << 2;
/** Discord may block a client that does not name itself in this form. */
const HEADERS = { 'user-agent': 'DiscordBot (hoodcloud-rollout, 1)' };
const UNKNOWN_WEBHOOK = /"code":\s*10015\b/;
const DELETED = 'the Discord webhook was deleted and is no longer called; give the channel a new URL';

/** A Discord webhook. Its messages mention nobody and preview no link. */
export function discordChannel(config: DiscordConfig, webhook: string): NotificationChannel {
  const url = new URL(webhook);
  // Without it, Discord reports success even for a message that it does not save.
  url.searchParams.set('wait', 'true');
  // Discord restricts an address that keeps calling a deleted webhook.
  let isDeleted = false;
  return {
    send: async (message) => {
      if (isDeleted) throw new DeliveryError(DELETED);
      const { subject, body } = notificationText(message);
      const content = shortened(
        `${severityMark(message)}**${escaped(subject)}**\n${escaped(body)}`,
        MAX_CONTENT,
        /\\+$/,
      );
      const post = { content, allowed_mentions: { parse: [] }, flags: SUPPRESS_EMBEDS };
      await guardedPost({ ...config, url: url.href }, JSON.stringify(post), HEADERS).catch((cause: Error) => {
        isDeleted = UNKNOWN_WEBHOOK.test(cause.message);
        throw isDeleted ? new DeliveryError(DELETED, { cause }) : cause;
      });
    },
  };
}

/** Escapes Markdown, mentions, emoji names and the colon of a link. `-` is markup only at the start of a line. */
function escaped(text: string): string {
  return text.replace(/[\\*_~`|<>[\]#@:]|^-/gm, '\\$&');
}
