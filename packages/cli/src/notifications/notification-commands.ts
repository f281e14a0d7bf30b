import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type {
  NotificationChannelView,
  NotificationDeliveryView,
  ResendAnswer,
} from '@hoodcloud/contracts/http/notifications';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import type { Act, CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { EXIT } from '../core/exit-code.ts';
import { renderTable } from '../output/table.ts';
import { type ChannelFlags, type ChannelType, channelSettings, withChannelFlags } from './channel-flags.ts';

const POLL_MS = 500;
/** A receiver has 10 s to respond, and the channel may still be sending another message. */
const PATIENCE_MS = 40_000;

interface ChannelOption {
  readonly channel?: string;
}

/** `hoodctl notification …` */
export function addNotificationCommands(program: Command, act: Act): void {
  const notification = program.command('notification').description('manage notification channels and deliveries');
  withChannelFlags(notification.command('add'))
    .description('add a channel and send it a test message')
    .action(act<ChannelFlags>(add));
  notification
    .command('remove')
    .argument('<channel>', 'name of the channel')
    .description('remove a channel, with its secret and dead letters')
    .action(act(remove));
  notification.command('list').description('list channels and their status').action(act(list));
  notification
    .command('test')
    .argument('<channel>', 'name of the channel')
    .description("send a test message and wait for the receiver's response")
    .action(act(test));
  notification
    .command('dead-letters')
    .option('--channel <name>', 'only this channel')
    .description('list messages that could not be delivered, newest first')
    .action(act<ChannelOption>(deadLetters));
  notification
    .command('retry')
    .argument('[id]', 'the message, or a prefix of its id')
    .option('--channel <name>', 'every dead letter of this channel')
    .description('resend dead letters')
    .action(act<ChannelOption>(retry));
}

async function add(io: CommandIo, [name = '', type]: readonly string[], flags: ChannelFlags): Promise<void> {
  await io.api.put(PATHS.notificationChannel(name), await channelSettings(io, type as ChannelType, flags));
  io.remark(`Saved the channel ${name}. To change it, run this command again.`);
  await test(io, [name]);
}

async function remove(io: CommandIo, [name = '']: readonly string[]): Promise<void> {
  const channel = await io.api.delete<NotificationChannelView>(PATHS.notificationChannel(name));
  io.answer(channel, () => `Removed the channel ${name}.\n`);
}

async function list(io: CommandIo): Promise<void> {
  const { items } = await io.api.get<{ items: NotificationChannelView[] }>(PATHS.notificationChannels);
  io.answer(items, (channels) => renderChannels(channels, io.context.now()));
  if (items.length === 0) io.remark('No channels found. Add one: hoodctl notification add NAME TYPE');
}

async function test(io: CommandIo, [name = '']: readonly string[]): Promise<void> {
  const ordered = await io.api.post<NotificationDeliveryView>(PATHS.notificationChannelControl(name, 'test'));
  const delivery = await awaitDelivery(io.api, ordered, io.context.interrupted);
  io.answer(delivery, ({ channel }) => `Delivered the test message to ${channel}.\n`);
}

async function deadLetters(io: CommandIo, _: readonly string[], { channel }: ChannelOption): Promise<void> {
  const items = await dead(io, channel);
  io.answer(items, (letters) => renderLetters(letters, io.context.now()));
  if (items.length === 0) io.remark('No dead letters found.');
}

async function retry(io: CommandIo, [given]: readonly string[], { channel }: ChannelOption): Promise<void> {
  if ((given === undefined) === (channel === undefined)) {
    throw new UsageError('Specify either one message or a channel.', { next: 'hoodctl notification dead-letters' });
  }
  if (channel !== undefined) {
    const answer = await io.api.post<ResendAnswer>(PATHS.notificationChannelControl(channel, 'retry'));
    io.answer(answer, ({ due }) => `${due} queued for redelivery: hoodctl notification list\n`);
    return;
  }
  const letters = (await dead(io)).filter(({ id }) => id.startsWith(given ?? ''));
  const [letter, second] = letters;
  if (!letter || second) {
    const what = letter ? `More than one dead letter begins with "${given}".` : `There is no dead letter "${given}".`;
    throw new CliError(what, { next: 'hoodctl notification dead-letters' });
  }
  const ordered = await io.api.post<NotificationDeliveryView>(PATHS.notificationDeliveryRetry(letter.id));
  const delivery = await awaitDelivery(io.api, ordered, io.context.interrupted);
  io.answer(delivery, ({ channel: name }) => `Delivered to ${name}.\n`);
}

async function dead(io: CommandIo, channel?: string): Promise<NotificationDeliveryView[]> {
  return allPages<NotificationDeliveryView>(io.api, PATHS.notificationDeliveries, { status: 'dead', channel });
}

function renderChannels(channels: readonly NotificationChannelView[], now: Date): string {
  const rows = channels.map((channel) => [
    channel.name,
    channel.type,
    stateOf(channel, now),
    channel.events === 'all' ? 'all' : String(channel.events.length),
    channel.chains?.join(', ') ?? 'all',
    channel.min_severity,
    String(channel.waiting),
    String(channel.dead_letters),
    renderAge(channel.last_delivered_at, now),
    channel.source,
    channel.last_error,
  ]);
  const head = [
    'name',
    'type',
    'state',
    'events',
    'chains',
    'min severity',
    'waiting',
    'dead letters',
    'last delivered',
    'source',
    'last error',
  ];
  return renderTable(head, rows);
}

function stateOf({ configured, failing_since }: NotificationChannelView, now: Date): string {
  if (!configured) return 'not configured';
  return failing_since ? `failing since ${renderAge(failing_since, now)}` : 'ok';
}

function renderLetters(letters: readonly NotificationDeliveryView[], now: Date): string {
  const rows = letters.map((letter) => [
    letter.id,
    letter.channel,
    letter.event_kind ?? 'test',
    letter.rollout_id,
    String(letter.attempts),
    renderAge(letter.ended_at, now),
    letter.last_error,
  ]);
  return renderTable(['id', 'channel', 'event', 'rollout', 'attempts', 'failed', 'last error'], rows);
}

/**
 * Waits until the receiver accepts a queued message.
 * @throws CliError if delivery fails, or if no reconciler sends the message in time
 */
async function awaitDelivery(
  api: ApiClient,
  ordered: NotificationDeliveryView,
  interrupted: AbortSignal,
): Promise<NotificationDeliveryView> {
  const deadline = Date.now() + PATIENCE_MS;
  let delivery = ordered;
  while (delivery.status === 'due') {
    if (Date.now() > deadline) {
      throw new CliError(`Nothing was sent within ${PATIENCE_MS / 1000} s; the message is still queued.`, {
        exitCode: EXIT.timedOut,
        next: 'check that a reconciler is running (its /readyz), then: hoodctl notification list',
      });
    }
    await sleep(POLL_MS, undefined, { signal: interrupted });
    delivery = await api.get<NotificationDeliveryView>(PATHS.notificationDelivery(delivery.id));
  }
  if (delivery.status === 'delivered') return delivery;
  throw new CliError(`${delivery.channel}: ${delivery.last_error ?? 'not delivered'}.`, {
    next: `fix the channel and try again: hoodctl notification test ${delivery.channel}`,
  });
}
