import type { Reason, ReasonCode } from '../reasons/reasons.ts';
import { NODE_CONDITION_TYPES, type NodeConditions } from './node-conditions.ts';

interface AlertRule {
  /** The reason of a condition that is not true. */
  readonly when: ReasonCode;
  readonly lastsMs: number;
  readonly severity: 'critical' | 'warning';
}

const MINUTE = 60_000;

/** When a node gets the incident `node_unhealthy`. The first rule that matches counts. */
const NODE_ALERTS: readonly AlertRule[] = [
  // Whoever stopped it knows, so this only reminds them.
  { when: 'component_stopped', lastsMs: 5 * MINUTE, severity: 'warning' },
  { when: 'runtime_unreadable', lastsMs: 5 * MINUTE, severity: 'warning' },
  { when: 'component_not_running', lastsMs: 10 * MINUTE, severity: 'critical' },
  { when: 'sync_stalled', lastsMs: 30_000, severity: 'critical' },
  { when: 'node_lagging', lastsMs: MINUTE, severity: 'critical' },
  { when: 'misses_often', lastsMs: 30_000, severity: 'critical' },
  { when: 'probe_failed', lastsMs: 90_000, severity: 'critical' },
  { when: 'health_rule_unmet', lastsMs: 5 * MINUTE, severity: 'warning' },
  { when: 'node_syncing', lastsMs: 30 * MINUTE, severity: 'warning' },
];

export function alertOf(conditions: NodeConditions): (AlertRule & { readonly reason: Reason }) | null {
  const reasons = NODE_CONDITION_TYPES.flatMap((type) => conditions[type]?.reason ?? []);
  // A crash has an incident of its own.
  if (reasons.some(({ code }) => code === 'component_crashed' || code === 'crash_looping')) return null;
  for (const rule of NODE_ALERTS) {
    const reason = reasons.find(({ code }) => code === rule.when);
    if (reason) return { ...rule, reason };
  }
  return null;
}
