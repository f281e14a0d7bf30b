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
import { type FleetProgress, fleetProgress } from './fleet-progress.ts';
import { type ForkRelease, forkReleaseOf } from './fork-release.ts';
import { type MergedUpgrade, standingClaims, statusOf } from './merge-claims.ts';
import { ownWorkOf } from './own-work.ts';
import { readinessOf } from './readiness.ts';
import { type StateInput, stateOf } from './state-rule.ts';
import type { CancelCause } from './upcoming-state.ts';
import type { RecordedAnnouncement, UpgradeProblem } from './upgrade-announcement.ts';

/** One upcoming upgrade. */
export interface CalendarEntry extends Omit<StoredEntry, 'id'> {
  /** Null if it is not stored yet. */
  readonly previous: StoredEntry | null;
  readonly prerelease: boolean;
  readonly dueAt: number | null;
  readonly readiness: string;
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
    active[0]?.version ??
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
  const input: StateInput = {
    previous: previous?.key === key ? previous.state : null,
    cancelCause: overruled ?? withdrawn ?? (dismissedBy === null ? null : 'dismissed'),
    undecided: status === 'proposed' || lacksHeight,
    hasDate: (height ?? deadline) !== null,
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
    prepared: state === 'done' || (state !== 'cancelled' && progress.total > 0 && progress.prepared === progress.total),
    progress,
    nodeTypes: inUpgradeOrder(nodes.map(({ nodeType }) => nodeType)),
    announcements: claims.flatMap(({ announcement }) => announcement ?? []),
    standing: announced,
    draft,
    forkRelease: facts.installedAhead?.includes(binary)
      ? null
      : forkReleaseOf(upgrade, standing, draft, facts.schemes?.[binary]),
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
