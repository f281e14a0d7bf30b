import type { Client } from '@temporalio/client';
import { deliverBatch } from '../db/outbox.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { TemporalDelivery } from './deliver-to-temporal.ts';
import { temporalMessageOutbox } from './temporal-messages.ts';

const BATCH = 100;

/** Delivers the outbox to Temporal. Any number of instances share the messages through SKIP LOCKED. */
export function temporalRelay({ db, log }: Services, client: Client, taskQueue: string): Reconciler {
  const delivery = new TemporalDelivery(db, client, taskQueue);
  const outbox = temporalMessageOutbox(async (message) => {
    try {
      await delivery.deliver(message);
    } catch (error) {
      const { workflow_id, signal, activity_id, attempts } = message;
      log.warn(
        { err: error, workflow_id, signal, activity_id, attempts },
        'could not deliver a message to Temporal; retrying',
      );
      throw error;
    }
  });
  return {
    name: 'engine-relay',
    intervalMs: 1000,
    wokenBy: 'engine_messages',
    runs: 'shared',
    run: () => deliverBatch(db, outbox, BATCH),
  };
}
