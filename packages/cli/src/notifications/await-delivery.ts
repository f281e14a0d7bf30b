import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { NotificationDeliveryView } from '@hoodcloud/contracts/http/notifications';
import type { ApiClient } from '../api/api-client.ts';
import { CliError } from '../core/cli-error.ts';
import { EXIT } from '../core/exit-code.ts';

const POLL_MS = 500;
/** A receiver has 10 s to respond, and the channel may still be sending another message. */
const PATIENCE_MS = 40_000;

/**
 * Waits until the receiver accepts a queued message.
 * @throws CliError if delivery fails, or if no reconciler sends the message in time
 */
export async function awaitDelivery(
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
