import type { SlackConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { NotificationChannel, NotificationMessage } from '../message/notification-message.ts';
import { notificationText } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MARKS = { info: ':information_source:', warning: ':warning:', critical: ':rotating_light:' } as const;
/** Discord drops a longer message. Slack and the others accept at least this much without splitting it. */
const MAX_TEXT = { discord: 2000, other: 3000 } as const;
/** What may start formatting, a link, an emoji or a mention. An underscore within a word does not. */
const MARKUP = /[*~`@#|\\$]|(?<![a-z\d])_|\]\(|:\/\/|www\.|:[a-z+][\w+-]*:/i;
const OPEN_ENTITY = /&[a-z]*$/;
const FENCE = '```';

/** An incoming webhook in the `{ "text": … }` format of Slack, Mattermost, Rocket.Chat and Discord (`/slack`). */
export function slackChannel(config: SlackConfig, url: string): NotificationChannel {
  // By its path and not its host, which may be a relay.
  const limit = /\/webhooks\/[^/]+\/[^/]+\/slack\/?(\?|$)/.test(url) ? MAX_TEXT.discord : MAX_TEXT.other;
  return {
    send: (message) => {
      const post = { text: slackText(message, limit), unfurl_links: false, unfurl_media: false };
      return guardedPost({ ...config, url }, JSON.stringify(post), {});
    },
  };
}

function slackText(message: NotificationMessage, limit: number): string {
  const { subject, body } = notificationText(message);
  const mark = message.kind === 'event' ? `${MARKS[message.event.severity]} ` : '';
  const headline = `${mark}*${escaped(subject)}*\n`;
  if (!MARKUP.test(body)) return shortened(headline + escaped(body), limit, OPEN_ENTITY);
  // These receivers share no escape for Markdown, but all of them show a code block as it is.
  const block = `${headline}${FENCE}\n${escaped(body).replaceAll('`', '`\u200b')}`;
  return `${shortened(block, limit - FENCE.length - 1, OPEN_ENTITY)}\n${FENCE}`;
}

/**
 * Escapes Slack's three control characters; without it a node's name could mention a whole channel. The other receivers
 * also read a plain `@here` as a mention, which a space without width prevents.
 */
function escaped(text: string): string {
  const plain = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return plain.replace(/@(?=all|channel|everyone|here)/gi, '@\u200b');
}
