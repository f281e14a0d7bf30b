import { Counter } from 'prom-client';
import { metrics } from '../telemetry/registry.ts';

const notifications = new Counter({
  name: 'hoodcloud_notifications_total',
  help: 'Delivery attempts by channel and result: delivered, failed (will be retried) or dead (not retried).',
  labelNames: ['channel', 'result'],
  registers: [metrics],
});

/** Counts one delivery attempt. The configuration bounds the cardinality of `channel`. */
export function countNotification(channel: string, result: 'delivered' | 'failed' | 'dead'): void {
  notifications.inc({ channel, result });
}
