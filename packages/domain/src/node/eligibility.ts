import { type Reason, reason } from '../reasons/reasons.ts';
import { type ArtifactKind, keyFor } from '../release/artifact-kind.ts';
import { bareSha256 } from '../release/checksum.ts';
import { type SourceRule, sourceRefusal } from '../release/find/upgrade-path.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import type { NodePresence, NodeState } from '../state/node-state.ts';
import { isoTime } from '../time/iso-time.ts';
import { missingFeatures } from './agent-capability.ts';
import { type NodePin, pinnedReason } from './node-hold.ts';
import { hasNodeType, type NodeTypes } from './node-types.ts';

/** Whether rollouts may touch a node at all. An omitted fact is false. */
export interface Admission {
  readonly removed?: boolean;
  /** It joined with a token that requires approval, and nobody has given it. */
  readonly pendingApproval?: boolean;
  /** Its agent refuses every change. */
  readonly observeOnly?: boolean;
}

/** An attempt that failed or that the agent rolled back. */
export interface FailedVersion {
  readonly rolloutId: string;
  /** Epoch milliseconds. */
  readonly at: number;
}

/** Path of a config file to the SHA-256 of its content. */
export type ConfigHashes = Readonly<Record<string, string>>;

/** One component of a node as its agent reports it. */
export interface ComponentFacts {
  /** `systemd`, `docker`, `process` or a later one; compared, never interpreted. */
  readonly runtimeType: string;
  /** Omitted: a file. */
  readonly artifactKind?: ArtifactKind;
  /** SHA-256 of the running executable or the image's digest, `sha256:` prefix allowed; null when nothing runs. */
  readonly runningDigest: string | null;
  /** Hashes of the config files now on the host, as far as known. */
  readonly configHashes: ConfigHashes;
}

export interface NodeEligibilityFacts extends Admission, NodePresence {
  readonly nodeType: string;
  /** The rollout or operator that keeps the node in `maintenance`; null when there is none. */
  readonly maintenanceOwner: string | null;
  /** Its maintenance belongs to an attempt that is in flight, and ends with it. */
  readonly isInAttempt?: boolean;
  /** An agent has joined for the node. */
  readonly joined: boolean;
  /** An outage of the control plane explains its silence, so it does not count as offline yet. */
  readonly reconnecting?: boolean;
  /** `linux/amd64`, as the agent reports it; null when it never did. */
  readonly platform: string | null;
  /** What its agent announced when it last connected; omitted if nothing. */
  readonly capabilities?: readonly string[];
  /** The component that the rollout's `binary_name` names; null when the node has none. */
  readonly component: ComponentFacts | null;
  /** The component's version; null or omitted if none is recorded. */
  readonly version?: string | null;
  /** Why the node lacks an earlier component of the rollout's group; null or omitted if it lacks none. */
  readonly leftBehind?: Reason | null;
  /**
   * How the component's latest upgrade to the target version failed in another rollout; null or omitted if it did not.
   */
  readonly failedVersion?: FailedVersion | null;
  /** An earlier fork that its data has yet to reach; omitted if there is none. */
  readonly uncrossedFork?: { readonly height: number; readonly rollout: string } | undefined;
  /** An operator's pin on the component; null or omitted if there is none. */
  readonly pin?: NodePin | null;
}

export interface RolloutTargetFacts {
  readonly rolloutId: string;
  readonly nodeTypes: NodeTypes;
  readonly binaryName: string;
  readonly targetVersion: string;
  readonly scheme?: VersionScheme | undefined;
  /** The time of the evaluation, in epoch milliseconds. */
  readonly now: number;
  /** The runtime that the chain's files specify for the component; null when they specify none. */
  readonly runtimeType: string | null;
  /** Digests that identify the running target: the checksum and, for an archive, the member's checksum. */
  readonly targetDigests: readonly string[];
  /** The platforms that have an artifact; null when one artifact serves all. */
  readonly platforms: readonly string[] | null;
  /** The kind of the artifact that this node would get; omitted if there is none. */
  readonly artifactKind?: ArtifactKind | undefined;
  /** Hashes of the config files as they would be rendered for this node; empty without config changes. */
  readonly targetConfigHashes: ConfigHashes;
  /** The upgrade edits keys or arguments. Only the host can tell whether that changes anything. */
  readonly editsOnHost?: boolean;
  /** What the node's agent must be able to do; omitted if nothing. */
  readonly capabilities?: readonly string[];
  /** What the node must run now; omitted if anything. */
  readonly sourceRules?: readonly SourceRule[];
  readonly offlinePolicy: 'skip' | 'wait';
  /** It arms its nodes for a fork, which a skipped one would miss. So it waits for another rollout's attempt. */
  readonly arms?: boolean;
  /** An operator asked to include nodes that failed this version before. */
  readonly retryFailed: boolean;
}

export type Eligibility = { readonly kind: 'eligible' } | { readonly kind: 'skipped'; readonly reason: Reason };

/** States in which a node can be upgraded: it is running, healthy or not, and has not been decommissioned. */
const ELIGIBLE_STATES: readonly NodeState[] = ['syncing', 'healthy', 'degraded', 'down'];

/** Whether the node runs the target with the target's configs. It compares hashes, not version strings. */
export function isAtTarget(component: ComponentFacts, target: RolloutTargetFacts): boolean {
  if (target.editsOnHost) return false;
  const running = component.runningDigest;
  if (running === null || !target.targetDigests.some((digest) => bareSha256(digest) === bareSha256(running)))
    return false;
  return Object.entries(target.targetConfigHashes).every(([path, hash]) => {
    const actual = component.configHashes[path];
    return actual !== undefined && bareSha256(actual) === bareSha256(hash);
  });
}

function isFreeState(node: NodeEligibilityFacts, { rolloutId, arms }: RolloutTargetFacts): boolean {
  if (node.state !== 'maintenance') return ELIGIBLE_STATES.includes(node.state);
  return node.maintenanceOwner === rolloutId || (arms === true && node.isInAttempt === true);
}

function skipReason(node: NodeEligibilityFacts, target: RolloutTargetFacts): Reason | null {
  const { nodeId, component, nodeType } = node;
  if (!hasNodeType(target.nodeTypes, nodeType)) {
    return reason('node_type_mismatch', { actual: nodeType, wanted: target.nodeTypes?.join(', ') ?? '' });
  }
  const unadmitted = admissionReason(node);
  if (unadmitted) return unadmitted;
  if (!node.joined) return reason('never_joined');
  if (!isFreeState(node, target)) return reason('node_ineligible', { state: node.state });
  if (node.quarantined) return reason('node_quarantined', { node: nodeId });
  if (component === null) return reason('binary_missing', { binary: target.binaryName });
  if (target.runtimeType !== null && component.runtimeType !== target.runtimeType) {
    const { runtimeType: actual } = component;
    return reason('runtime_mismatch', { binary: target.binaryName, actual, wanted: target.runtimeType });
  }
  const { artifactKind = 'file', runtimeType: runtime } = component;
  if ((target.artifactKind ?? artifactKind) !== artifactKind) {
    return reason('no_artifact_for_runtime', { binary: target.binaryName, runtime, kind: artifactKind });
  }
  if (target.platforms !== null && keyFor(target.platforms, { platform: node.platform, artifactKind }) === undefined) {
    const known = target.platforms.join(', ');
    return reason('no_artifact_for_platform', { platform: node.platform ?? 'an unknown platform', known });
  }
  if (isAtTarget(component, target)) return reason('already_at_target');
  const pinned = pinnedReason(node.pin, target.targetVersion, target.now, target.scheme);
  if (pinned) return pinned;
  const features = missingFeatures(target.capabilities ?? [], node.capabilities ?? []);
  if (features !== null) return reason('agent_outdated', { features });
  if (node.uncrossedFork) return reason('fork_not_crossed', node.uncrossedFork);
  if (node.leftBehind) return node.leftBehind;
  if (node.failedVersion && !target.retryFailed) {
    const { rolloutId, at } = node.failedVersion;
    return reason('failed_this_version', { version: target.targetVersion, rollout: rolloutId, at: isoTime(at) });
  }
  const [unfit] = (target.sourceRules ?? []).flatMap((rule) => sourceRefusal(node.version ?? null, rule) ?? []);
  if (unfit) return unfit;
  if (!node.online && !node.reconnecting && target.offlinePolicy === 'skip') {
    const since = node.lastHeartbeatAt;
    return reason('agent_offline', { node: nodeId, since: since === null ? 'ever' : isoTime(since) });
  }
  return null;
}

/**
 * Whether a rollout may change the node, and the reason if not. Evaluated when the targets are resolved, and again just
 * before the node starts, since much may have changed. Causes that waiting cannot fix are reported first.
 */
export function evaluateEligibility(node: NodeEligibilityFacts, target: RolloutTargetFacts): Eligibility {
  const why = skipReason(node, target);
  return why === null ? { kind: 'eligible' } : { kind: 'skipped', reason: why };
}

/** Whether the node was skipped only because there is nothing to change in this component. */
export function needsNoChange(eligibility: Eligibility): boolean {
  return eligibility.kind === 'skipped' && ['already_at_target', 'binary_missing'].includes(eligibility.reason.code);
}

/** Whether a host whose components change together may be changed: one of them needs it, and none is kept from it. */
export function hostEligibility(first: Eligibility, others: readonly Eligibility[]): Eligibility {
  const due = [first, ...others].filter((one) => !needsNoChange(one));
  return due.find(({ kind }) => kind === 'skipped') ?? due[0] ?? first;
}

/** Why no rollout may change the node; null if one may. */
export function admissionReason({ removed, pendingApproval, observeOnly }: Admission): Reason | null {
  if (removed) return reason('node_removed');
  if (pendingApproval) return reason('node_pending_approval');
  return observeOnly ? reason('node_observe_only') : null;
}
