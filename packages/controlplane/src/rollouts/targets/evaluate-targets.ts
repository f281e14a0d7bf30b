import { type Eligibility, evaluateEligibility, type RolloutTargetFacts } from '@hoodcloud/domain/node/eligibility';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import {
  artifactFor,
  type InstalledFrom,
  installedChecksumOf,
  isPlainDownload,
} from '@hoodcloud/domain/release/target-artifact';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { PayloadCipher } from '../../db/payload-cipher.ts';
import { countHostEdits } from '../release/release-spec.ts';
import { fieldsOf, type NamedArtifacts, targetArtifacts } from '../release/target-artifacts.ts';
import { capabilitiesFor, loadCommandSettings } from '../release/upgrade-command.ts';
import type { ChainFiles, RenderConfigs } from '../snapshot/chain-facts.ts';
import { loadEligibilityFacts, loadInstalledFrom } from './load-eligibility-facts.ts';

/** The fields of a rollout that define its nodes and their target. */
export interface TargetSpec extends NamedArtifacts {
  readonly id: string;
  readonly chain_profile_id: string;
  readonly node_type: string;
  readonly binary_name: string;
  readonly target_version: string;
  readonly offline_policy: 'skip' | 'wait';
  readonly retry_failed: boolean;
  readonly config_changes: unknown;
  readonly hooks: unknown;
  /** Null: every node of the chain and type. */
  readonly node_ids: readonly string[] | null;
}

export interface TargetSources {
  readonly chains: ChainFiles;
  readonly renderConfigs: RenderConfigs;
  /** Encrypts command payloads; they are stored in plain text when it is absent. */
  readonly payloads?: PayloadCipher;
}

/** Selects the rollout's target nodes, aliased as `n`. */
export function selectTargets(db: Db, spec: TargetSpec) {
  const nodes = db.selectFrom('nodes as n');
  if (spec.node_ids !== null) return nodes.where('n.id', '=', sql<string>`any(${spec.node_ids}::uuid[])`);
  return nodes
    .where('n.chain_profile_id', '=', spec.chain_profile_id)
    .where('n.node_type', '=', spec.node_type)
    .where('n.state', 'not in', ['terminated', 'failed']);
}

/** Ids of the rollout's target nodes, before eligibility is evaluated. */
export async function targetNodeIds(db: Db, spec: TargetSpec): Promise<string[]> {
  if (spec.node_ids !== null) return [...new Set(spec.node_ids)];
  const rows = await selectTargets(db, spec).select('n.id').orderBy('n.id').execute();
  return rows.map((row) => row.id);
}

/** Evaluates each node's eligibility for a rollout, with a reason for those that are skipped. */
export async function evaluateTargets(
  db: Db,
  sources: TargetSources,
  spec: TargetSpec,
  nodeIds: readonly string[],
  now: number,
): Promise<Map<string, Eligibility>> {
  const { id: rolloutId, binary_name: binaryName, target_version: targetVersion } = spec;
  const fleet = await loadEligibilityFacts(db, { rolloutId, binaryName, targetVersion, nodeIds, now });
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
  const evaluated = [...fleet.values()].map((facts) => {
    const artifact = artifactFor(targets, facts.platform);
    const digest = artifact && installedChecksumOf(artifact, installed.get(facts.nodeId));
    const target: RolloutTargetFacts = {
      rolloutId: spec.id,
      nodeType: spec.node_type,
      binaryName: spec.binary_name,
      targetVersion: spec.target_version,
      now,
      // The chain's runtime type applies to its nodes; the agent is always a systemd unit.
      runtimeType: spec.binary_name === AGENT_BINARY_NAME ? null : (runtime?.runtime?.type ?? null),
      targetDigests: digest === null ? [] : [digest],
      editsOnHost: countHostEdits(spec) > 0,
      capabilities: (artifact && needed.get(artifact)) ?? [],
      platforms,
      targetConfigHashes: Object.fromEntries(
        (configs.get(facts.nodeId) ?? []).map(({ path, checksum }) => [path, checksum]),
      ),
      offlinePolicy: spec.offline_policy,
      retryFailed: spec.retry_failed,
    };
    return [facts.nodeId, evaluateEligibility(facts, target)] as const;
  });
  return new Map(evaluated);
}
