import { compareVersions } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import type { FleetComponent, RolloutFacts, RolloutTarget, UpgradeIdentity } from './calendar-facts.ts';

/** How far the nodes that an upgrade concerns are. */
export interface FleetProgress {
  readonly total: number;
  /** Includes the upgraded nodes. */
  readonly staged: number;
  readonly upgraded: number;
  /** Upgraded, or in a running rollout that has staged them if it stages. That is not enough for a fork: see `forkReady`. */
  readonly prepared: number;
  /** The nodes that are not upgraded. */
  readonly behind: readonly FleetComponent[];
}

export interface ProgressInput extends UpgradeIdentity {
  readonly scheme?: VersionScheme | undefined;
  readonly checksums: readonly string[];
  readonly bestHeight: number | null;
  readonly nodes: readonly FleetComponent[];
  readonly rollouts: readonly RolloutFacts[];
}

export function fleetProgress(input: ProgressInput): FleetProgress {
  const { nodes, rollouts } = input;
  const active = rollouts.filter(({ status }) => !isEndedRollout(status));
  const isStaged = ({ progress }: RolloutTarget): boolean => progress !== 'waiting' && progress !== 'failed';
  const swapped = nodesOf(rollouts, ({ progress }) => progress === 'upgraded');
  const staged = nodesOf(active, isStaged);
  const prepared = nodesOf(
    active.filter(({ underway }) => underway),
    (target, { stage }) => (stage ? isStaged(target) : target.progress !== 'failed'),
  );
  const runsIt = versionCheck(input);
  const behind = nodes.filter((node) => !swapped.has(node.nodeId) && !isPast(node, input, runsIt(node)));
  const upgraded = nodes.length - behind.length;
  const count = (ids: ReadonlySet<string>): number => upgraded + behind.filter(({ nodeId }) => ids.has(nodeId)).length;
  return { total: nodes.length, staged: count(staged), upgraded, prepared: count(prepared), behind };
}

function nodesOf(
  rollouts: readonly RolloutFacts[],
  wanted: (target: RolloutTarget, rollout: RolloutFacts) => boolean,
): Set<string> {
  return new Set(
    rollouts.flatMap((rollout) =>
      rollout.targets.filter((target) => wanted(target, rollout)).map(({ nodeId }) => nodeId),
    ),
  );
}

/** Whether a node runs the version or a later one. A fleet has few versions, so each is compared once. */
function versionCheck({ version, checksums, scheme }: ProgressInput): (node: FleetComponent) => boolean {
  const known = new Map<string, boolean>();
  return (node) => {
    if (node.checksum !== null && checksums.includes(node.checksum)) return true;
    if (version === null || node.version === null) return false;
    const runsIt = known.get(node.version) ?? (compareVersions(node.version, version, scheme) ?? -1) >= 0;
    known.set(node.version, runsIt);
    return runsIt;
  };
}

/**
 * Only the new binary gets past a plan, or past the height of an upgrade that has no version. A version proves nothing
 * before a plan's height, because a source may have it wrong.
 */
function isPast(node: FleetComponent, { plan, version, height, bestHeight }: ProgressInput, runsIt: boolean): boolean {
  if (height === null) return plan === null && runsIt;
  if (plan === null && version !== null) return runsIt;
  return (node.height ?? 0) > height || (runsIt && (bestHeight ?? 0) > height);
}
