import type { SlackConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { NotificationChannel, NotificationMessage } from '../message/notification-message.ts';
import { notificationText } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';

const MARKS = { info: ':information_source:', warning: ':warning:', critical: ':rotating_light:' } as const;
/** Discord drops a longer message. Slack and the others accept at least this much without splitting it. */
const MAX_TEXT = { discord: 2000, other: 3000 } as const;
const CUT = '…\n(Shortened; use hoodctl for the rest.)';

/** An incoming webhook in the `{ "text": … }` format of Slack, Mattermost, Rocket.Chat and Discord (`/slack`). */
export function slackChannel(config: SlackConfig, url: string): NotificationChannel {
  const { allow_http, allow_private_addresses } = config;
  // By its path and not its host, which may be a relay.
  const limit = /\/webhooks\/[^/]+\/[^/]+\/slack\/?(\?|$)/.test(url) ? MAX_TEXT.discord : MAX_TEXT.other;
  return {
    send: (message) =>
      guardedPost(
        { url, allow_http, allow_private_addresses },
        JSON.stringify({ text: shortened(slackText(message), limit) }),
        {},
      ),
  };
}

function slackText(message: NotificationMessage): string {
  const { subject, body } = notificationText(message);
  const mark = message.kind === 'event' ? `${MARKS[message.event.severity]} ` : '';
  return `${mark}*${escaped(subject)}*\n${escaped(body)}`;
}

/** Never cuts inside an escape or a surrogate pair. A summary lists its most severe events first, so those remain. */
function shortened(text: string, limit: number): string {
  if (text.length <= limit) return text;
  return text.slice(0, limit - CUT.length).replace(/(&[a-z]*|[\uD800-\uDBFF])$/, '') + CUT;
}

/** Slack's three control characters; without it a node's name could mention a whole channel. */
function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
