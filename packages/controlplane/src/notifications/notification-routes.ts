import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  channelParamsSchema,
  deliveryListQuerySchema,
  deliveryPageSchema,
  type NotificationChannelView,
  notificationChannelListSchema,
  notificationDeliverySchema,
  resendAnswerSchema,
} from '@hoodcloud/contracts/http/notifications';
import type { FastifyInstance } from 'fastify';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutation, mutationSchema } from '../http/mutation.ts';
import { notFound, ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { deliveryById, findChannel, listChannels, listDeliveries } from './notification-read-model.ts';
import { requestResend, requestTest } from './ordered-deliveries.ts';

/** Returns 202 because delivery is asynchronous, or 200 for a dry run. */
const requestedDelivery = { response: { 200: notificationDeliverySchema, 202: notificationDeliverySchema } };

/** Routes that list notification channels and deliveries, send tests and retry dead letters. */
export function notificationRoutes(api: FastifyInstance, db: Database): void {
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
  deliveryRoutes(api, db);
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
  const channel = await findChannel(db, name);
  if (!channel) throw notFound('notification_channel', name);
  if (channel.configured) return channel;
  throw new ProblemError(409, 'channel_not_configured', `The configuration no longer names the channel ${name}.`);
}
