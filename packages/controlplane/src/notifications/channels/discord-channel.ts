import type { DiscordConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { NotificationChannel } from '../message/notification-message.ts';
import { notificationText, severityMark } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MAX_CONTENT = 2000;
const SUPPRESS_EMBEDS = 1 << 2;

/** A Discord webhook. Its messages mention nobody and preview no link. */
export function discordChannel(config: DiscordConfig, webhook: string): NotificationChannel {
  const url = new URL(webhook);
  // Without it, Discord reports success even for a message that it does not save.
  url.searchParams.set('wait', 'true');
  return {
    send: (message) => {
      const { subject, body } = notificationText(message);
      const content = shortened(
        `${severityMark(message)}**${escaped(subject)}**\n${escaped(body)}`,
        MAX_CONTENT,
        /\\+$/,
      );
      const post = { content, allowed_mentions: { parse: [] }, flags: SUPPRESS_EMBEDS };
      return guardedPost({ ...config, url: url.href }, JSON.stringify(post), {});
    },
  };
}

/** Escapes Markdown, mentions, emoji names and the colon of a link. `-` is markup only at the start of a line. */
function escaped(text: string): string {
  return text.replace(/[\\*_~`|<>[\]#@:]|^-/gm, '\\$&');
}
