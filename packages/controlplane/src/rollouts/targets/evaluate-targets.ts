import type { FieldError } from '@hoodcloud/contracts/http/problem';
import {
  type Eligibility,
  evaluateEligibility,
  hostEligibility,
  type RolloutTargetFacts,
} from '@hoodcloud/domain/node/eligibility';
import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { artifactKindOf } from '@hoodcloud/domain/release/artifact-kind';
import {
  artifactFor,
  type InstalledFrom,
  installedChecksumOf,
  isPlainDownload,
} from '@hoodcloud/domain/release/target-artifact';
import type { Db } from '../../db/database.ts';
import type { PayloadCipher } from '../../db/payload-cipher.ts';
import { countHostEdits, releaseSpecOf } from '../release/release-spec.ts';
import { fieldsOf, type NamedArtifacts, targetArtifacts } from '../release/target-artifacts.ts';
import { capabilitiesFor, loadCommandSettings } from '../release/upgrade-command.ts';
import type { ChainFiles, RenderConfigs } from '../snapshot/chain-facts.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { FieldsError } from '../store/rollout-errors.ts';
import { followersOf } from '../store/rollout-row.ts';
import {
  type FactsQuery,
  loadEligibilityFacts,
  loadInstalledFrom,
  type TargetFacts,
} from './load-eligibility-facts.ts';
import { selectTargets } from './target-groups.ts';

/** The fields of a rollout that define its nodes and their target. */
export interface TargetSpec extends NamedArtifacts, FactsQuery {
  readonly offline_policy: 'skip' | 'wait';
  readonly retry_failed: boolean;
  readonly config_changes: unknown;
  readonly hooks: unknown;
  readonly leader_id?: string | null;
  /** The components that would follow it, for a group whose rollouts do not exist yet. */
  readonly followers?: readonly TargetSpec[];
}

export interface TargetSources {
  readonly chains: ChainFiles;
  readonly renderConfigs: RenderConfigs;
  /** Encrypts command payloads; they are stored in plain text when it is absent. */
  readonly payloads?: PayloadCipher;
}

/** A target node, and whether the rollout may change it. */
export interface EvaluatedTarget {
  readonly facts: TargetFacts;
  readonly eligibility: Eligibility;
}

/** Ids of the rollout's target nodes, before eligibility is evaluated. */
export async function targetNodeIds(db: Db, spec: TargetSpec): Promise<string[]> {
  if (spec.node_ids !== null) return [...new Set(spec.node_ids)];
  const rows = await selectTargets(db, spec).select('n.id').orderBy('n.id').execute();
  return rows.map((row) => row.id);
}

/** By node id: the eligibility of these nodes for a rollout. Unknown ids are absent. */
export async function evaluateTargets(
  db: Db,
  sources: TargetSources,
  spec: TargetSpec,
  nodeIds: readonly string[],
  now: number,
): Promise<Map<string, Eligibility>> {
  if (nodeIds.length === 0) return new Map();
  const evaluated = await evaluateAllTargets(db, sources, { ...spec, node_ids: nodeIds }, now);
  return new Map(evaluated.map(({ facts, eligibility }) => [facts.nodeId, eligibility]));
}

/**
 * Evaluates every node that a rollout targets, in the order of their names. Skipped nodes get a reason. A leader
 * evaluates each host as a whole.
 */
export async function evaluateAllTargets(
  db: Db,
  sources: TargetSources,
  spec: TargetSpec,
  now: number,
): Promise<EvaluatedTarget[]> {
  const own = await evaluateComponent(db, sources, spec, now);
  const followers = spec.followers ?? (await followersOf(db, spec));
  if (followers.length === 0) return own;
  const nodeIds = own.map(({ facts }) => facts.nodeId);
  const others = await Promise.all(followers.map((follower) => evaluateTargets(db, sources, follower, nodeIds, now)));
  return own.map(({ facts, eligibility }) => ({
    facts,
    eligibility: hostEligibility(
      eligibility,
      others.flatMap((other) => other.get(facts.nodeId) ?? []),
    ),
  }));
}

async function evaluateComponent(
  db: Db,
  sources: TargetSources,
  spec: TargetSpec,
  now: number,
): Promise<EvaluatedTarget[]> {
  const scheme = await sources.chains.versionScheme?.(spec.chain_profile_id, spec.binary_name);
  const fleet = await loadEligibilityFacts(db, spec, now, scheme);
  const nodeIds = fleet.map(({ nodeId }) => nodeId);
  const targets = targetArtifacts(spec);
  const platforms = targets.kind === 'by_platform' ? Object.keys(targets.artifacts) : null;
  // A plain file has the artifact's digest. For any other release the installed digest must be looked up.
  const installed = fieldsOf(targets).every(({ artifact }) => isPlainDownload(artifact))
    ? new Map<string, InstalledFrom>()
    : await loadInstalledFrom(db, spec.binary_name, nodeIds);
  const settings = await loadCommandSettings(sources.chains, spec);
  const { runtime } = settings;
  const needed = new Map(
    fieldsOf(targets).map(({ artifact }) => [artifact, capabilitiesFor(spec, artifact, settings)]),
  );
  const configs = await sources.renderConfigs(db, spec, nodeIds);
  const nodeTypes = nodeTypesOf(spec);
  return fleet.map((facts) => {
    const artifactKind = facts.component?.artifactKind ?? 'file';
    const artifact = artifactFor(targets, { platform: facts.platform, artifactKind });
    const digest = artifact && installedChecksumOf(artifact, installed.get(facts.nodeId));
    const target: RolloutTargetFacts = {
      rolloutId: spec.id,
      nodeTypes,
      binaryName: spec.binary_name,
      targetVersion: spec.target_version,
      scheme,
      now,
      // The chain's runtime type applies to its nodes; the agent is always a systemd unit.
      runtimeType: spec.binary_name === AGENT_BINARY_NAME ? null : (runtime?.runtime?.type ?? null),
      targetDigests: digest === null ? [] : [digest],
      editsOnHost: countHostEdits(spec, artifactKind) > 0,
      sourceRules: releaseSpecOf(spec).source_rules ?? [],
      capabilities: (artifact && needed.get(artifact)) ?? [],
      platforms,
      artifactKind: artifact ? artifactKindOf(artifact.url, artifactKind) : undefined,
      targetConfigHashes: Object.fromEntries(
        (configs.get(facts.nodeId) ?? []).map(({ path, checksum }) => [path, checksum]),
      ),
      offlinePolicy: spec.offline_policy,
      arms: (spec.activation ?? 'rollout') !== 'rollout',
      retryFailed: spec.retry_failed,
    };
    return { facts, eligibility: evaluateEligibility(facts, target) };
  });
}

/**
 * Rejects a start without eligible nodes. They are evaluated again when the workflow resolves the targets.
 * @throws FieldsError with each node's reason
 */
export async function refuseWithoutTargets(
  db: Db,
  sources: TargetSources,
  rollout: TargetSpec,
  now: number,
): Promise<void> {
  const evaluated = await evaluateAllTargets(db, sources, rollout, now);
  if (evaluated.some(({ eligibility }) => eligibility.kind === 'eligible')) return;
  const skipped = evaluated.flatMap(({ facts, eligibility }) =>
    eligibility.kind === 'skipped' ? [{ name: facts.name, reason: eligibility.reason }] : [],
  );
  const reasons = await nameNodesIn(
    db,
    skipped.map(({ reason }) => reason),
  );
  const errors: FieldError[] = skipped.map(({ name, reason }, index) => ({
    field: name,
    code: reason.code,
    message: messageOf(reasons[index] ?? reason),
  }));
  const none = 'No node matches the chain, the node type and the node ids.';
  const all = "No node can be upgraded; see errors for each one's reason.";
  throw new FieldsError('no_eligible_targets', errors.length === 0 ? none : all, errors);
}
