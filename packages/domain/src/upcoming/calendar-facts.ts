import type { NodeTypes } from '../node/node-types.ts';
import type { ArtifactTaker } from '../release/artifact-kind.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import type { RolloutStatus } from '../state/rollout-status.ts';
import type { CancelCause, UpcomingState } from './upcoming-state.ts';
import type { AnnouncementStatus, RecordedAnnouncement } from './upgrade-announcement.ts';

/** What identifies an upgrade. Any part but the component may be unknown. */
export interface UpgradeIdentity {
  readonly binary: string;
  readonly plan: string | null;
  readonly version: string | null;
  readonly height: number | null;
}

export interface ManifestFacts extends UpgradeIdentity {
  readonly upgradeId: string;
  /** Null: every type. */
  readonly nodeType: string | null;
  readonly checksums: readonly string[];
  /** It was made from a draft, so it counts only while that draft stands. */
  readonly adopted: boolean;
}

export interface RolloutFacts extends UpgradeIdentity {
  readonly id: string;
  readonly nodeTypes: NodeTypes;
  readonly status: RolloutStatus;
  readonly createdBy: string;
  readonly createdAt: number;
  readonly startAt: number | null;
  readonly stage: boolean;
  /** It or its group is running, so nothing waits for a person. */
  readonly underway: boolean;
  /** The upcoming upgrade that it was created for; null if it is to be matched. */
  readonly upcomingId: string | null;
  /** The nodes that it has not skipped. */
  readonly targets: readonly RolloutTarget[];
}

export interface RolloutTarget {
  readonly nodeId: string;
  readonly progress: 'waiting' | 'staged' | 'upgrading' | 'upgraded' | 'failed';
}

/** One component of one node. */
export interface FleetComponent extends ArtifactTaker {
  readonly nodeId: string;
  readonly nodeType: string;
  readonly binary: string;
  readonly version: string | null;
  readonly checksum: string | null;
  readonly height: number | null;
}

export interface AcceptedHash {
  readonly url: string;
  readonly checksum: string;
  readonly acceptedBy: string;
}

/** An entry as the last evaluation left it. */
export interface StoredEntry extends UpgradeIdentity {
  readonly id: string;
  readonly key: string;
  readonly members: readonly string[];
  readonly status: AnnouncementStatus;
  readonly state: UpcomingState;
  readonly cancelCause: CancelCause | null;
  readonly reachedAt: number | null;
  readonly dismissedBy: string | null;
}

/** Everything that one chain's calendar is computed from. Times are epoch milliseconds. */
export interface CalendarFacts {
  readonly now: number;
  /** The component of an announcement that names none. */
  readonly defaultBinary: string;
  /** The components whose releases switch to a fork's rules by themselves. */
  readonly installedAhead?: readonly string[];
  /** By component. */
  readonly schemes?: Readonly<Record<string, VersionScheme | undefined>>;
  readonly bestHeight: number | null;
  readonly announcements: readonly RecordedAnnouncement[];
  readonly acceptedHashes: readonly AcceptedHash[];
  readonly manifests: readonly ManifestFacts[];
  readonly rollouts: readonly RolloutFacts[];
  readonly fleet: readonly FleetComponent[];
  readonly stored: readonly StoredEntry[];
}

/** Whether the chain has come to an upgrade's height. At a plan, the old binary's last block is the one before. */
export function isHeightReached(
  { plan, height }: Pick<UpgradeIdentity, 'plan' | 'height'>,
  best: number | null,
): boolean {
  return height !== null && best !== null && best >= (plan === null ? height : height - 1);
}

/** The rollouts of a group are created at the same instant. */
export function oldestFirst(a: RolloutFacts, b: RolloutFacts): number {
  return a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1);
}
