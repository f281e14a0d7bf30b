import { Gauge, type Registry } from 'prom-client';
import type { Reconciler } from '../feature/feature.ts';

const INTERVAL_MS = 10_000;
/** A process that has not run the loop for this long is no longer the leader. */
const LEAD_IS_OVER_MS = 6 * INTERVAL_MS;

type NewGauge = (name: string, labelNames: string[], help: string) => Gauge;

/** Makes gauges that a former leader stops exporting, because its values are stale. */
export function leaderGauges(registry: Registry, lead: () => boolean): NewGauge {
  function collect(this: Gauge): void {
    if (!lead()) this.reset();
  }
  return (name, labelNames, help) => new Gauge({ name, help, labelNames, registers: [registry], collect });
}

/** A loop that updates metrics. Only the leader runs it, so that sums over instances are correct. */
export function metricsLoop<Instruments>(
  name: string,
  registry: Registry,
  create: (registry: Registry, lead: () => boolean) => Instruments,
  show: (instruments: Instruments, now: Date) => Promise<number>,
): Reconciler {
  let instruments: Instruments | undefined;
  let shownAt = 0;
  const run = async (now: Date): Promise<number> => {
    // Created on the first run: features are composed once per role, and only one role may register the metrics.
    instruments ??= create(registry, () => Date.now() - shownAt < LEAD_IS_OVER_MS);
    const did = await show(instruments, now);
    shownAt = Date.now();
    return did;
  };
  return { name, intervalMs: INTERVAL_MS, run };
}
