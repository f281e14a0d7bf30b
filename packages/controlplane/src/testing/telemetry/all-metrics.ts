import { fastify } from 'fastify';
import type { Registry } from 'prom-client';
import '../../events/nats-publisher.ts';
import '../../gateway/messages/gateway-metrics.ts';
import { countRequests } from '../../api/operations-routes.ts';
import '../../notifications/notification-metrics.ts';
import '../../retention/prune.ts';
import { conditionInstruments } from '../../health/condition-metrics.ts';
import { rolloutInstruments } from '../../rollouts/monitoring/rollout-metrics.ts';
import { queueInstruments } from '../../telemetry/queue-metrics.ts';
import '../../telemetry/reconciler-metrics.ts';
import { metrics } from '../../telemetry/registry.ts';
import { calendarInstruments } from '../../upcoming-outputs/calendar-metrics.ts';

/** A registry with the metrics of every role, before anything has been counted. */
export function allMetrics(): Registry {
  if (metrics.getSingleMetric('hoodcloud_rollout_total')) return metrics;
  rolloutInstruments(metrics);
  queueInstruments(metrics);
  conditionInstruments(metrics);
  calendarInstruments(metrics);
  countRequests(fastify(), metrics);
  return metrics;
}

/** Name and labels of each. */
export function metricLabels(): ReadonlyMap<string, readonly string[]> {
  const all = allMetrics().getMetricsAsArray();
  return new Map(
    all.map((metric) => [metric.name, (metric as unknown as { labelNames: readonly string[] }).labelNames]),
  );
}
