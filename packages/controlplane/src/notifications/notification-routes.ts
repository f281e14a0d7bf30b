import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  type AddedChannel,
  channelNameSchema,
  channelSettingsSchema,
} from '@hoodcloud/contracts/files/notification-channels';
import {
  channelParamsSchema,
  deliveryListQuerySchema,
  deliveryPageSchema,
  type NotificationChannelView,
  notificationChannelListSchema,
  notificationChannelSchema,
  notificationDeliverySchema,
  resendAnswerSchema,
} from '@hoodcloud/contracts/http/notifications';
import type { FastifyInstance } from 'fastify';
import { ConfigError } from '../config/config.ts';
import type { Database, Db } from '../db/database.ts';
import type { PayloadCipher } from '../db/payload-cipher.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../http/mutation.ts';
import { orNotFound, ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { removeChannel, storeChannel } from './added-channels.ts';
import { deliveryById, findChannel, listChannels, listDeliveries } from './notification-read-model.ts';
import { openChannel } from './open-channels.ts';
import { requestResend, requestTest } from './ordered-deliveries.ts';

/** Returns 202 because delivery is asynchronous, or 200 for a dry run. */
const requestedDelivery = { response: { 200: notificationDeliverySchema, 202: notificationDeliverySchema } };

/** Routes that manage notification channels, list deliveries, send tests and retry dead letters. */
export function notificationRoutes(api: FastifyInstance, db: Database, cipher: PayloadCipher): void {
  const params = channelParamsSchema;
  route(api, 'GET', '/notifications/channels', {
    scope: 'read',
    operationId: 'listNotificationChannels',
    summary: 'List notification channels',
    description:
      'Returns every channel that is or once was configured, ordered by name, with its filter, backlog, last ' +
      'error and number of dead letters.',
    response: { 200: notificationChannelListSchema },
    handler: async () => ({ items: await listChannels(db) }),
  });
  route(api, 'POST', '/notifications/channels/:name/test', {
    scope: 'operate',
    operationId: 'testNotificationChannel',
    summary: 'Send a test notification',
    description:
      'Queues a test message, which is attempted once. Poll the returned delivery for the result. Fails with ' +
      '409 if the channel is no longer configured.',
    params,
    ...mutationSchema,
    ...requestedDelivery,
    handler: mutation(db, 202, async (tx, request) => {
      const { name } = await configuredChannel(tx, request.params.name);
      return deliveryById(tx, await requestTest(tx, name, actorOf(request)));
    }),
  });
  route(api, 'POST', '/notifications/channels/:name/retry', {
    scope: 'operate',
    operationId: 'retryDeadLetters',
    summary: 'Retry the dead letters of a channel',
    description:
      'Queues each dead letter of the channel for one more attempt and returns their number. Failed test ' +
      'messages are not retried. Fails with 409 if the channel is no longer configured.',
    params,
    ...mutationSchema,
    response: { 200: resendAnswerSchema, 202: resendAnswerSchema },
    handler: mutation(db, 202, async (tx, request) => {
      const { name } = await configuredChannel(tx, request.params.name);
      return { due: await requestResend(tx, { channel: name }, actorOf(request)) };
    }),
  });
  addedChannelRoutes(api, db, cipher);
  deliveryRoutes(api, db);
}

function addedChannelRoutes(api: FastifyInstance, db: Database, cipher: PayloadCipher): void {
  const ofChannel = {
    scope: 'admin',
    params: channelParamsSchema.extend({ name: channelNameSchema }),
    ...mutationSchema,
    response: { 200: notificationChannelSchema },
  } as const;
  route(api, 'PUT', '/notifications/channels/:name', {
    ...ofChannel,
    operationId: 'putNotificationChannel',
    summary: 'Add or replace a notification channel',
    description:
      'The channel is used at once. Its addresses and secret are never returned. A replaced channel keeps its ' +
      'backlog and dead letters. Fails with 409 for a channel of the notifications file, and with 422 for a ' +
      'secret of the wrong form.',
    body: channelSettingsSchema,
    handler: (request, reply) => {
      const channel = { ...request.body, name: request.params.name };
      checkSecret(channel);
      // The body's hash is stored with the idempotency key, and a password could be guessed from it.
      request.body.secret = '';
      return mutate(db, reply, 200, async (tx) => {
        await storeChannel(tx, cipher, channel, actorOf(request));
        return configuredChannel(tx, channel.name);
      });
    },
  });
  route(api, 'DELETE', '/notifications/channels/:name', {
    ...ofChannel,
    operationId: 'removeNotificationChannel',
    summary: 'Remove a notification channel',
    description:
      'Deletes the channel with its secret and dead letters, and returns it as it was. Fails with 409 while the ' +
      'notifications file defines it.',
    handler: mutation(db, 200, async (tx, request) => {
      const { name } = request.params;
      const channel = orNotFound(await findChannel(tx, name), 'notification_channel', name);
      await removeChannel(tx, name, actorOf(request));
      return channel;
    }),
  });
}

function checkSecret(channel: AddedChannel): void {
  try {
    openChannel(channel, channel.secret);
  } catch (error) {
    throw error instanceof ConfigError ? new ProblemError(422, 'invalid_channel_secret', error.message) : error;
  }
}

function deliveryRoutes(api: FastifyInstance, db: Database): void {
  const params = idParamsSchema;
  route(api, 'GET', '/notifications/deliveries', {
    scope: 'read',
    operationId: 'listNotificationDeliveries',
    summary: 'List dead letters and test messages',
    description:
      'Returns one page of dead letters, their retries and test messages, newest first. Notifications that ' +
      'were delivered normally are not listed.',
    querystring: deliveryListQuerySchema,
    response: { 200: deliveryPageSchema },
    handler: ({ query }) => listDeliveries(db, query),
  });
  route(api, 'GET', '/notifications/deliveries/:id', {
    scope: 'read',
    operationId: 'getNotificationDelivery',
    summary: 'Get a notification delivery',
    description: 'Returns the status, number of attempts and last error of a dead letter or test message.',
    params,
    response: { 200: notificationDeliverySchema },
    handler: (request) => deliveryById(db, request.params.id),
  });
  route(api, 'POST', '/notifications/deliveries/:id/retry', {
    scope: 'operate',
    operationId: 'retryDeadLetter',
    summary: 'Retry a dead letter',
    description:
      'Queues the dead letter for one more attempt. Poll the delivery for the result. Fails with 409 if it is ' +
      'not the dead letter of an event, or if its channel is no longer configured.',
    params,
    ...mutationSchema,
    ...requestedDelivery,
    handler: mutation(db, 202, async (tx, request) => {
      const { id, channel } = await deliveryById(tx, request.params.id);
      await configuredChannel(tx, channel);
      if ((await requestResend(tx, { id }, actorOf(request))) === 0) {
        throw new ProblemError(409, 'not_a_dead_letter', 'Only the dead letter of an event can be retried.');
      }
      return deliveryById(tx, id);
    }),
  });
}

/** @throws ProblemError 404 for an unknown channel, or 409 for one that is no longer configured */
async function configuredChannel(db: Db, name: string): Promise<NotificationChannelView> {
  const channel = orNotFound(await findChannel(db, name), 'notification_channel', name);
  if (channel.configured) return channel;
  throw new ProblemError(409, 'channel_not_configured', `The configuration no longer names the channel ${name}.`);
}
