import type { TelegramConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { NotificationChannel } from '../message/notification-message.ts';
import { notificationText, severityMark } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MAX_TEXT = 4096;

/**
 * A Telegram bot that posts to one chat. Formatting is sent as ranges instead of markup, so no text needs escaping.
 * The body is preformatted, because elsewhere Telegram turns `@name`, `/command` and addresses into links.
 */
export function telegramChannel(config: TelegramConfig, token: string): NotificationChannel {
  const url = `${config.api_url.replace(/\/+$/, '')}/bot${token}/sendMessage`;
  return {
    send: (message) => {
      const { subject, body } = notificationText(message);
      const text = shortened(`${severityMark(message)}${subject}\n${body}`, MAX_TEXT).trimEnd();
      const headline = text.indexOf('\n');
      const post = {
        chat_id: config.chat_id,
        message_thread_id: config.thread_id,
        text,
        entities: [
          { type: 'bold', offset: 0, length: headline },
          { type: 'pre', offset: headline + 1, length: text.length - headline - 1 },
        ],
        link_preview_options: { is_disabled: true },
      };
      return guardedPost({ ...config, url }, JSON.stringify(post), {});
    },
  };
}
