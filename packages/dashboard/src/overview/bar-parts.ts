import type { ChainSummary, HealthCounts, RunningView } from '@hoodcloud/contracts/http/overview';
import { nodesIn } from '@hoodcloud/contracts/http/overview-text';
import { HEALTH_CLASSES, type HealthClass } from '@hoodcloud/domain/node-health/node-health';
import type { BarPart } from '../components/stacked-bar.tsx';

const HEALTH_COLORS: Readonly<Record<HealthClass, string>> = {
  healthy: 'var(--good)',
  upgrading: 'var(--busy)',
  syncing: '#3bc9db',
  unknown: '#e9c46a',
  degraded: 'var(--warn)',
  down: 'var(--bad)',
  offline: 'var(--quiet)',
};
/** No green, orange or red, because a version is neither good nor bad. */
const VERSION_COLORS = ['#748ffc', '#cc5de8', '#66d9e8'] as const;
/** Muted, so that chains with mixed versions stand out. */
const UNIFORM = 'color-mix(in srgb, #748ffc 40%, var(--surface))';

export function healthParts(health: HealthCounts): BarPart[] {
  return HEALTH_CLASSES.map((name) => ({
    name,
    count: nodesIn(health, name),
    color: HEALTH_COLORS[name],
  }));
}

/** The most common versions, and the rest as one part. */
export function versionParts({ versions }: ChainSummary['components'][number]): BarPart[] {
  const parts = (versions.length === 1 ? [UNIFORM] : VERSION_COLORS).flatMap((color, index) => {
    const one = versions[index];
    return one === undefined ? [] : [{ name: `on ${one.version ?? 'an unknown version'}`, count: one.nodes, color }];
  });
  const rest = versions.slice(parts.length).reduce((sum, { nodes }) => sum + nodes, 0);
  return [...parts, { name: 'on others', count: rest, color: 'var(--quiet)' }];
}

export function progressParts(rollout: RunningView): BarPart[] {
  const parts = [
    { name: rollout.rolling_back ? 'to roll back' : 'succeeded', count: rollout.succeeded_nodes, color: 'var(--good)' },
    { name: 'failed', count: rollout.failed_nodes, color: 'var(--bad)' },
    { name: 'in progress', count: rollout.in_flight_nodes, color: 'var(--busy)' },
    { name: 'skipped', count: rollout.skipped_nodes, color: 'var(--quiet)' },
  ];
  const rest = parts.reduce((left, { count }) => left - count, rollout.total_nodes);
  return [...parts, { name: rollout.rolling_back ? 'other' : 'waiting', count: rest, color: 'var(--track)' }];
}
