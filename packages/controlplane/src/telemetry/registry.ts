import { collectDefaultMetrics, Registry } from 'prom-client';

/** A dedicated registry, so that metrics registered by libraries are not exported. */
export const metrics = new Registry();

/** Gauges with a `_total` suffix, which promtool rejects. They are not actionable either. */
const LEFT_OUT = ['nodejs_active_handles_total', 'nodejs_active_requests_total', 'nodejs_active_resources_total'];

/** Registers metrics for memory, CPU time, file descriptors and event loop delay. Call it once per process. */
export function countOwnProcess(): void {
  collectDefaultMetrics({ register: metrics });
  for (const name of LEFT_OUT) metrics.removeSingleMetric(name);
}
