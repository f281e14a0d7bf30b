import { createHmac } from 'node:crypto';
import { eventMessage } from '@hoodcloud/contracts/events/event-message';
import type { WebhookConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { NotificationChannel, NotificationMessage } from '../message/notification-message.ts';
import { guardedPost } from './guarded-post.ts';

/** Posts each event separately, signed according to Standard Webhooks. */
export function webhookChannel(config: WebhookConfig, key: Buffer): NotificationChannel {
  return {
    send: async (message) => {
      const body = JSON.stringify(webhookBody(message));
      // Use the time of this attempt: receivers reject old timestamps, and a message may have waited for hours.
      const timestamp = Math.floor(Date.now() / 1000);
      await guardedPost(config, body, signatureHeaders(key, message.id, timestamp, body));
    },
  };
}

function webhookBody(message: NotificationMessage) {
  switch (message.kind) {
    case 'event':
      return { type: message.event.kind, timestamp: message.event.occurred_at, data: eventMessage(message.event) };
    case 'test':
      return { type: 'test', timestamp: message.orderedAt, data: { ordered_by: message.orderedBy } };
    case 'summary':
      throw new Error('webhooks receive single events, not summaries');
  }
}

/**
 * The three headers of Standard Webhooks: the signature is HMAC-SHA256 over `id.timestamp.body`, so a receiver that checks
 * the timestamp too can't be made to take an old message again.
 * @param key the secret's bytes
 * @param timestamp seconds since 1970
 */
export function signatureHeaders(key: Buffer, id: string, timestamp: number, body: string): Record<string, string> {
  const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64');
  return { 'webhook-id': id, 'webhook-timestamp': String(timestamp), 'webhook-signature': `v1,${signature}` };
}

/**
 * The bytes of a secret as Standard Webhooks writes it: `whsec_` and base64.
 * @returns null when it is no such secret, or not 24 to 64 bytes long
 */
export function webhookKey(secret: string): Buffer | null {
  const text = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(secret.trim())?.[1];
  if (text === undefined) return null;
  const key = Buffer.from(text, 'base64');
  return key.length >= 24 && key.length <= 64 ? key : null;
}
