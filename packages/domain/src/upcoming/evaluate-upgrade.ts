import type { KnownFork } from '../fork/known-fork.ts';
import { hasNodeType, inUpgradeOrder } from '../node/node-types.ts';
import { artifactKindOf, keyFor } from '../release/artifact-kind.ts';
import { isPrerelease } from '../release/import/version-text.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import {
  type CalendarFacts,
  type FleetComponent,
  isHeightReached,
  type ManifestFacts,
  oldestFirst,
  type RolloutFacts,
  type StoredEntry,
} from './calendar-facts.ts';
import { type ChosenDraft, chooseDraft, isUsable, problemsOf } from './choose-draft.ts';
import { type Claim, isAtHeight, isSamePlan, type MergedUpgrade, standingClaims, statusOf } from './claims.ts';
import { type FleetProgress, fleetProgress } from './fleet-progress.ts';
import { readinessOf, type StateInput, stateOf } from './state-rule.ts';
import type { CancelCause } from './upcoming-state.ts';
import type { RecordedAnnouncement, UpgradeProblem } from './upgrade-announcement.ts';

/** The manifests and rollouts that would carry out an upgrade, and why others that name it would not. */
export interface OwnWork {
  readonly manifests: readonly ManifestFacts[];
  /** Oldest first. */
  readonly rollouts: readonly RolloutFacts[];
  readonly problems: readonly UpgradeProblem[];
}

/** How the release of a fork is recognized. */
export type ForkRelease = Pick<KnownFork, 'authority' | 'versions' | 'checksums' | 'scheme'>;

/** One upcoming upgrade. */
export interface CalendarEntry extends Omit<StoredEntry, 'id'> {
  /** Null if it is not stored yet. */
  readonly previous: StoredEntry | null;
  readonly prerelease: boolean;
  readonly dueAt: number | null;
  readonly readiness: string;
  /** False for an open fork, whose nodes' `ForkReady` conditions decide this when the entry is read. */
  readonly prepared: boolean;
  readonly progress: FleetProgress;
  /** The types of the nodes that it concerns. */
  readonly nodeTypes: readonly string[];
  /** Most authoritative first. */
  readonly announcements: readonly RecordedAnnouncement[];
  /** Those of them that have not been overruled. */
  readonly standing: readonly RecordedAnnouncement[];
  readonly draft: ChosenDraft | null;
  /** Null unless its release must wait for its height. */
  readonly forkRelease: ForkRelease | null;
  readonly problems: readonly UpgradeProblem[];
  readonly manifests: readonly ManifestFacts[];
  /** Oldest first, including any that would not carry it out. */
  readonly rollouts: readonly RolloutFacts[];
}

const NO_HEIGHT: UpgradeProblem = {
  code: 'height_missing',
  message: 'The plan has no height yet. A node that gets its binary early crashes.',
  stops: true,
};

/** @param overruled set if another upgrade takes this one's place */
export function evaluateUpgrade(
  upgrade: MergedUpgrade,
  previous: StoredEntry | null,
  facts: CalendarFacts,
  overruled: CancelCause | null,
): CalendarEntry {
  const { key, binary, plan, height, claims } = upgrade;
  const { now, bestHeight } = facts;
  const status = statusOf(upgrade);
  const standing = standingClaims(upgrade);
  const announced = standing.flatMap(({ announcement }) => announcement ?? []);
  const lacksHeight = plan !== null && height === null;
  const chosen = chooseDraft(standing, facts.acceptedHashes);
  const draft = chosen && lacksHeight ? { ...chosen, problems: [NO_HEIGHT, ...chosen.problems] } : chosen;
  const own = ownWorkOf(upgrade, draft, bestHeight);
  const active = own.rollouts.filter((rollout) => !isEndedRollout(rollout.status));
  const version =
    // A later rollout replaces an earlier one, whose manifest stays behind.
    (active.at(-1) ?? own.rollouts.findLast(({ status }) => status === 'completed'))?.version ??
    own.manifests[0]?.version ??
    draft?.version ??
    standing.find((claim) => claim.version !== null)?.version ??
    null;
  const onlyRollouts = claims.every(({ founds, origin }) => !founds || origin === 'rollout');
  const checksums = draft?.files.flatMap(({ checksum }) => checksum ?? []) ?? [];
  const nodes = concernedNodes(facts.fleet, binary, onlyRollouts ? own.rollouts : null);
  const progress = fleetProgress({
    binary,
    scheme: facts.schemes?.[binary],
    plan,
    height,
    version,
    checksums,
    bestHeight,
    nodes,
    rollouts: own.rollouts,
  });

  const deadline = height === null ? (announced.find(({ dueAt }) => dueAt)?.dueAt ?? null) : null;
  const heightReachedAt = isHeightReached(upgrade, bestHeight) ? (previous?.reachedAt ?? now) : null;
  const reachedAt = deadline !== null && deadline <= now ? deadline : heightReachedAt;
  const isVoteOver = status === 'proposed' && heightReachedAt !== null;
  // What an operator dismissed was another upgrade, or one that was not decided or not being rolled out.
  const isNews =
    previous?.key !== key || (previous.status !== 'scheduled' && status === 'scheduled') || active.length > 0;
  const dismissedBy = isNews ? null : previous.dismissedBy;
  const withdrawn = status === 'cancelled' || isVoteOver ? 'withdrawn' : null;
  const forkRelease = facts.installedAhead?.includes(binary)
    ? null
    : forkReleaseOf(upgrade, standing, draft, facts.schemes?.[binary]);
  const isCovered = forkRelease === null && progress.total > 0 && progress.prepared === progress.total;
  const input: StateInput = {
    previous: previous?.key === key ? previous.state : null,
    cancelCause: overruled ?? withdrawn ?? (dismissedBy === null ? null : 'dismissed'),
    undecided: status === 'proposed' || lacksHeight,
    hasDate: (height ?? deadline) !== null,
    isFork: height !== null && (forkRelease !== null || !onlyRollouts),
    overdueMs: reachedAt === null ? null : now - reachedAt,
    onlyRollouts,
    hasManifest: own.manifests.length > 0,
    hasUsableDraft: isUsable(draft),
    rollouts: own.rollouts,
    progress,
  };
  const state = stateOf(input);
  const problems = draft?.problems ?? standing.map(problemsOf).find((found) => found.length > 0) ?? [];
  return {
    previous,
    key,
    members: claims.filter(({ founds }) => founds).map(({ ref }) => ref),
    binary,
    plan,
    version,
    height,
    status,
    state,
    cancelCause: input.cancelCause,
    reachedAt: state === 'cancelled' ? null : reachedAt,
    dismissedBy,
    prerelease: announced.some(({ prerelease }) => prerelease) || isPrerelease(version ?? ''),
    dueAt: deadline ?? (height === null ? ((onlyRollouts ? own.rollouts : active).at(-1)?.startAt ?? null) : null),
    readiness: readinessOf(state, input, draft?.problems.find(({ stops }) => stops)?.code ?? null),
    prepared: state === 'done' || (state !== 'cancelled' && isCovered),
    progress,
    nodeTypes: inUpgradeOrder(nodes.map(({ nodeType }) => nodeType)),
    announcements: claims.flatMap(({ announcement }) => announcement ?? []),
    standing: announced,
    draft,
    forkRelease,
    problems: [...own.problems, ...problems, ...platformGaps(draft, progress.behind)],
    manifests: own.manifests,
    rollouts: claims.flatMap(({ rollout }) => rollout ?? []).sort(oldestFirst),
  };
}

/** @param rollouts set if the upgrade concerns only their nodes */
function concernedNodes(
  fleet: readonly FleetComponent[],
  binary: string,
  rollouts: readonly RolloutFacts[] | null,
): FleetComponent[] {
  const nodes = fleet.filter((node) => node.binary === binary);
  if (rollouts === null) return nodes;
  const targets = new Set(rollouts.flatMap((rollout) => rollout.targets.map(({ nodeId }) => nodeId)));
  const unresolved = rollouts.filter(({ status, targets }) => targets.length === 0 && !isEndedRollout(status));
  return nodes.filter(
    (node) => targets.has(node.nodeId) || unresolved.some(({ nodeTypes }) => hasNodeType(nodeTypes, node.nodeType)),
  );
}

function platformGaps(draft: ChosenDraft | null, nodes: readonly FleetComponent[]): UpgradeProblem[] {
  if (draft === null) return [];
  const kinds = new Map(draft.files.map(({ platform, url }) => [platform, artifactKindOf(url)]));
  const keys = [...kinds.keys()];
  const messages = nodes.flatMap((node) => {
    const kind = node.artifactKind ?? 'file';
    if (node.platform === null || kinds.get(keyFor(keys, node) ?? '') === kind) return [];
    return `The draft has no ${kind} for the ${kind === 'image' ? 'containers' : 'nodes'} on ${node.platform}.`;
  });
  return [...new Set(messages)].sort().map((message) => ({ code: 'platform_missing', message, stops: false }));
}

/**
 * Everything that names the release of an upgrade at a height, including fixes of it.
 * @returns null if the upgrade is no fork. A rollout that is merely scheduled for a height makes none.
 */
function forkReleaseOf(
  { plan, height }: MergedUpgrade,
  standing: readonly Claim[],
  draft: ChosenDraft | null,
  scheme: ForkRelease['scheme'],
): ForkRelease | null {
  if (plan === null && height === null) return null;
  const naming = standing.filter((claim) =>
    claim.origin === 'rollout' ? claim.plan !== null : claim.announcement !== undefined || claim.height !== null,
  );
  if (naming.length === 0) return null;
  const announced = naming.flatMap(({ announcement }) => announcement?.source ?? []);
  const drafted = draft?.files.flatMap(({ checksum }) => checksum ?? []) ?? [];
  return {
    authority: announced.includes('governance') ? 'governance' : announced.length > 0 ? 'announcement' : 'operator',
    versions: [...new Set(naming.flatMap(({ version }) => version ?? []))].sort(),
    checksums: [...new Set([...drafted, ...naming.flatMap(({ manifest }) => manifest?.checksums ?? [])])].sort(),
    ...(scheme && { scheme }),
  };
}

function ownWorkOf(upgrade: MergedUpgrade, draft: ChosenDraft | null, bestHeight: number | null): OwnWork {
  const isReached = isHeightReached(upgrade, bestHeight);
  const fits = (claim: Claim): boolean => isReached || fitsFork(claim, upgrade);
  const fitting = upgrade.claims.filter(fits);
  const all = fitting.flatMap(({ manifest }) => manifest ?? []);
  const written = all.filter(({ adopted }) => !adopted);
  const adopted = all.filter(
    (manifest) =>
      manifest.adopted &&
      isOfDraft(manifest, draft) &&
      !written.some(({ nodeType }) => nodeType === null || nodeType === manifest.nodeType),
  );
  const rollouts = fitting.flatMap(({ rollout }) => rollout ?? []).sort(oldestFirst);
  const isActive = ({ status }: RolloutFacts): boolean => !isEndedRollout(status);
  const misfits = upgrade.claims.filter((claim) => {
    if (fits(claim)) return false;
    // A rollout can add the height that its manifest lacks.
    return claim.rollout ? isActive(claim.rollout) : claim.manifest?.adopted === false && !rollouts.some(isActive);
  });
  return { manifests: [...written, ...adopted], rollouts, problems: misfits.map((claim) => misfit(claim, upgrade)) };
}

/** A binary that is installed before its plan's height crashes, and one that waits for another plan is never swapped. */
function fitsFork(claim: Claim, upgrade: MergedUpgrade): boolean {
  if (upgrade.plan === null || upgrade.height === null) return true;
  return isAtHeight(claim, upgrade) && (claim.plan === null || isSamePlan(claim.plan, upgrade.plan));
}

function isOfDraft({ checksums }: ManifestFacts, draft: ChosenDraft | null): boolean {
  if (draft === null) return false;
  const drafted = draft.files.flatMap(({ checksum, files = [] }) => [
    checksum,
    ...files.flatMap((file) => file.checksum ?? []),
  ]);
  return checksums.length === drafted.length && drafted.every((checksum) => checksums.includes(checksum ?? ''));
}

function misfit({ origin, manifest, rollout, plan, height }: Claim, upgrade: MergedUpgrade): UpgradeProblem {
  const what = manifest ? `Manifest ${manifest.upgradeId}` : `Rollout ${rollout?.id}`;
  const has = height === null ? 'has no fork' : `is for ${plan === null ? '' : `plan "${plan}" at `}height ${height}`;
  const message = `${what} ${has}, but the upgrade is plan "${upgrade.plan}" at height ${upgrade.height}.`;
  return { code: `${origin}_mismatch`, message, stops: false };
}
