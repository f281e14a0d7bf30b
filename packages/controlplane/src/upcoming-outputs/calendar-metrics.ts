import type { UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { areInTransition } from '@hoodcloud/domain/fork/ready-condition';
import { FORK_GAPS } from '@hoodcloud/domain/timed-fork/node-standing';
import type { Registry } from 'prom-client';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { leaderGauges, metricsLoop } from '../telemetry/leader-metrics.ts';
import { type LiveUpgrade, loadLiveUpgrade } from '../upcoming/live-readiness.ts';
import { readUpcoming, readUpgradeSources } from '../upcoming/read-upcoming.ts';

/** Labels never name an upgrade: anyone can choose that name, and alerts repeat their labels in chats. */
export function calendarInstruments(registry: Registry, lead: () => boolean = () => true) {
  const gauge = leaderGauges(registry, lead);
  return {
    upgrades: gauge('hoodcloud_upcoming_upgrades', ['chain', 'state'], 'Upgrades that are neither done nor canceled.'),
    seconds: gauge(
      'hoodcloud_next_upgrade_seconds',
      ['chain', 'prepared'],
      'Estimated time until the next decided upgrade that is prepared (true) or not (false). Omits missed ones, and those that only wait for nodes to restart or reconnect.',
    ),
    staged: gauge(
      'hoodcloud_next_upgrade_staged_ratio',
      ['chain'],
      'Fraction of the nodes that have staged the next decided upgrade with an estimated time, from 0 to 1.',
    ),
    forkNodes: gauge(
      'hoodcloud_next_fork_nodes',
      ['chain', 'status'],
      'Nodes by how they stand to the earliest open fork by time: ready, unaware, differs, unknown or missed.',
    ),
    failing: gauge(
      'hoodcloud_upgrade_source_failing',
      ['chain', 'source'],
      '1 if the last attempt to read a source of upgrades failed, otherwise 0.',
    ),
  };
}
type Instruments = ReturnType<typeof calendarInstruments>;

/** Exports the calendar. It runs only on the leader, so that sums over instances are correct. */
export function calendarMetrics(db: Database, chains: ChainLimits, registry: Registry): Reconciler {
  return metricsLoop('calendar-metrics', registry, calendarInstruments, async (instruments, now) => {
    const upgrades = await Promise.all((await readUpcoming(db)).map((one) => loadLiveUpgrade(db, chains, one)));
    const sources = await readUpgradeSources(db);
    for (const gauge of Object.values(instruments)) gauge.reset();
    showUpgrades(instruments, upgrades, now);
    showForks(instruments, upgrades);
    showSources(instruments, sources);
    return 0;
  });
}

function showUpgrades(instruments: Instruments, soonestFirst: readonly LiveUpgrade[], now: Date): void {
  // In reverse, so that the soonest upgrade of each chain sets its gauges last.
  for (const { view, unready } of soonestFirst.toReversed()) {
    const { chain_profile_id: chain, state, prepared, expected_at, nodes } = view;
    instruments.upgrades.inc({ chain, state });
    if (expected_at === null || state === 'proposed' || state === 'missed' || nodes.total === 0) continue;
    instruments.staged.set({ chain }, nodes.staged / nodes.total);
    if (areInTransition(unready)) continue;
    instruments.seconds.set({ chain, prepared: String(prepared) }, (Date.parse(expected_at) - now.getTime()) / 1000);
  }
}

function showForks({ forkNodes }: Instruments, soonestFirst: readonly LiveUpgrade[]): void {
  for (const { view } of soonestFirst.toReversed()) {
    const { chain_profile_id: chain, nodes, timed_fork: fork } = view;
    if (fork === undefined) continue;
    forkNodes.set({ chain, status: 'ready' }, nodes.upgraded);
    for (const status of FORK_GAPS) {
      forkNodes.set({ chain, status }, fork.not_ready.filter((node) => node.status === status).length);
    }
  }
}

function showSources({ failing }: Instruments, sources: readonly UpgradeSourceView[]): void {
  // A source that is read for each component fails if any of them does.
  const failingLast = sources.toSorted((a, b) => Number(a.status === 'failing') - Number(b.status === 'failing'));
  for (const { chain_profile_id: chain, source, status } of failingLast) {
    failing.set({ chain, source }, Number(status === 'failing'));
  }
}
