import { sql } from 'kysely';
import type { Gauge, Registry } from 'prom-client';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { loadUnwell } from '../nodes/node-conditions.ts';
import { leaderGauges, metricsLoop } from '../telemetry/leader-metrics.ts';

/** @param lead whether this process is the leader */
export function conditionInstruments(
  registry: Registry,
  lead: () => boolean = () => true,
): { nodes: Gauge<'chain' | 'condition' | 'status'> } {
  const help = 'Nodes with a condition that is false or unknown, by chain, condition and status.';
  return { nodes: leaderGauges(registry, lead)('hoodcloud_node_condition', ['chain', 'condition', 'status'], help) };
}

export function conditionMetrics(db: Database, registry: Registry): Reconciler {
  return metricsLoop('condition-metrics', registry, conditionInstruments, async ({ nodes }) => {
    const unwell = await loadUnwell(db, new Date(), sql`n.removed_at is null`);
    nodes.reset();
    for (const { chain, conditions } of unwell.values()) {
      for (const [type, { status }] of Object.entries(conditions))
        if (status !== 'true') nodes.inc({ chain, condition: type, status });
    }
    return 0;
  });
}
