import type {
  CalendarFacts,
  FleetComponent,
  ManifestFacts,
  RolloutFacts,
  RolloutTarget,
} from '../upcoming/calendar-facts.ts';
import type { Calendar } from '../upcoming/compute-calendar.ts';
import type { Draft, RecordedAnnouncement, UpgradeSource } from '../upcoming/upgrade-announcement.ts';

export const NOW = Date.UTC(2026, 0, 1);

export function draftOf(digit: string | null, url = `https://example.org/${digit}`): Draft {
  return { files: [{ platform: 'linux/amd64', url, checksum: digit && `sha256:${digit.repeat(64)}` }] };
}

export function said(
  source: UpgradeSource,
  key: string,
  more: Partial<RecordedAnnouncement> = {},
): RecordedAnnouncement {
  return {
    source,
    key,
    status: 'scheduled',
    component: '',
    firstSeenAt: NOW,
    filesChanged: false,
    resolved: null,
    ...more,
  };
}

/** The chain's current plan. */
export function planned(plan: string, height: number, more: Partial<RecordedAnnouncement> = {}): RecordedAnnouncement {
  return said('governance', `plan/${plan}@${height}`, { plan, height, currentPlan: true, ...more });
}

export function released(version: string, more: Partial<RecordedAnnouncement> = {}): RecordedAnnouncement {
  return said('github', version, { version, draft: draftOf('b', `https://example.org/${version}`), ...more });
}

export function manifestOf(upgradeId: string, more: Partial<ManifestFacts> = {}): ManifestFacts {
  const identity = { binary: 'noded', plan: 'v2', version: 'v2.0.0', height: 100 };
  return { upgradeId, nodeType: 'full', checksums: [], adopted: false, ...identity, ...more };
}

/** A running, staging rollout of plan v2 at height 100, with one target per progress. */
export function rolloutOf(
  progress: readonly RolloutTarget['progress'][],
  more: Partial<RolloutFacts> = {},
): RolloutFacts {
  return {
    ...{ id: 'r1', binary: 'noded', plan: 'v2', version: 'v2.0.0', height: 100, nodeTypes: ['full'], startAt: null },
    ...{ status: 'running', createdBy: 'key:ann', createdAt: NOW, stage: true, underway: true, upcomingId: null },
    targets: progress.map((one, at) => ({ nodeId: `n${at}`, progress: one })),
    ...more,
  };
}

export function fleetOf(...nodes: readonly Partial<FleetComponent>[]): FleetComponent[] {
  const node = {
    nodeType: 'full',
    binary: 'noded',
    platform: 'linux/amd64',
    version: 'v1.0.0',
    checksum: null,
    height: 50,
  };
  return nodes.map((more, at) => ({ nodeId: `n${at}`, ...node, ...more }));
}

/** Two nodes that run v1.0.0 at height 50. */
export function factsOf(more: Partial<CalendarFacts> = {}): CalendarFacts {
  const nothing = { announcements: [], acceptedHashes: [], manifests: [], rollouts: [], stored: [] };
  return { now: NOW, defaultBinary: 'noded', bestHeight: 50, fleet: fleetOf({}, {}), ...nothing, ...more };
}

/** What storing a calendar leaves for the next evaluation. A new entry's ID is its key. */
export function storedOf({ entries }: Calendar): CalendarFacts['stored'] {
  return entries.map(({ previous, ...entry }) => ({ ...entry, id: previous?.id ?? entry.key }));
}
