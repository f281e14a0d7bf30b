import type { TelegramConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { Logger } from '../../feature/feature.ts';
import type { NotificationChannel } from '../message/notification-message.ts';
import { notificationText, severityMark } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MAX_TEXT = 4096;
/** Telegram refuses this topic's id, and posts there if none is given. */
const GENERAL_TOPIC = 1;

/**
 * A Telegram bot that posts to one chat. Formatting is sent as ranges instead of markup, so no text needs escaping.
 * The body is preformatted, because elsewhere Telegram turns `@name`, `/command` and addresses into links.
 */
export function telegramChannel(
  config: TelegramConfig,
  token: string,
  log?: Pick<Logger, 'warn'>,
): NotificationChannel {
  const url = `${config.api_url.replace(/\/+$/, '')}/bot${token}/sendMessage`;
  let chatId = config.chat_id;
  return {
    send: async (message) => {
      const { subject, body } = notificationText(message);
      const text = shortened(`${severityMark(message)}${subject}\n${body}`, MAX_TEXT).trimEnd();
      const headline = text.indexOf('\n');
      const post = {
        message_thread_id: config.thread_id === GENERAL_TOPIC ? undefined : config.thread_id,
        text,
        entities: [
          { type: 'bold', offset: 0, length: headline },
          { type: 'pre', offset: headline + 1, length: text.length - headline - 1 },
        ],
        link_preview_options: { is_disabled: true },
      };
      const send = (): Promise<void> =>
        guardedPost({ ...config, url }, JSON.stringify({ chat_id: chatId, ...post }), {});
      await send().catch((error: Error) => {
        const moved = /"migrate_to_chat_id":\s*(-?\d+)\D/.exec(error.message)?.[1];
        if (moved === undefined) throw error;
        chatId = moved;
        log?.warn({ channel: config.name, chat_id: chatId }, 'the Telegram group has a new id; set it as chat_id');
        return send();
      });
    },
  };
}
