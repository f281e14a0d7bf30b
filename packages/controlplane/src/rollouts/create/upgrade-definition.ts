import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import { forkOf } from '@hoodcloud/contracts/files/manifest-fork';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import type { NodeTypes } from '@hoodcloud/domain/node/node-types';
import type { MigrationType } from '@hoodcloud/domain/state/rollout-strategy-name';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { contentHashOf, type ManifestReader } from '../../manifests/manifest-reader.ts';
import { restsOnApiKey, unsignedManifestProblems } from '../../manifests/unsigned-manifest.ts';
import { releaseSpecOfManifest } from '../release/release-spec.ts';
import { hooksOf } from '../release/rollout-hooks.ts';
import { firstOf, type NamedArtifacts } from '../release/target-artifacts.ts';
import { forkOfRequest, forkProblems } from './fork-request.ts';
import { manifestTypeProblems, requestedTypes } from './request-node-types.ts';

/** The files a rollout is made from. */
export interface RolloutFiles {
  readonly chains: Pick<ChainFiles, 'latest' | 'profile' | 'runtime' | 'template' | 'versionScheme'>;
  readonly manifests: Pick<ManifestReader, 'get' | 'list'>;
  /** With `deny`, only a manifest can define an upgrade. */
  readonly manualRollouts: 'allow' | 'deny';
}

/** The definition of an upgrade, from a manifest (auto mode) or from the request (manual mode). */
export interface UpgradeFacts extends NamedArtifacts {
  readonly binary_name: string | null;
  readonly target_version: string | null;
  /** As in the manifest; absent if it has none. */
  readonly upgrades_from?: readonly string[];
  readonly manifest_content_hash: string | null;
  readonly migration_type: MigrationType;
  readonly resync?: boolean | undefined;
  readonly recovery_plan: string | null;
  readonly drift_policy: 'fail' | 'overwrite';
  readonly link_policy: 'follow' | 'replace';
  /** Hooks from the chain's files and from the manifest. */
  readonly hooks: readonly VendorHook[];
  readonly release_name: string | null;
  /** From the manifest's `fork`, or from a request that is activated by a plan. Absent for any other upgrade. */
  readonly fork?: Fork;
  /** The name that a plan file must have; absent without a manifest. */
  readonly plan_name?: string;
  /** The release time given in the manifest; null when it has none. */
  readonly released_at: Date | null;
  /** Id of the minisign key that signed the manifest; null when no signature is required or there is no manifest. */
  readonly manifest_key: string | null;
}

export type WantedChange = NonNullable<CreateRolloutRequest['config_changes']>[number];

/** Fields that come from the manifest in auto mode; the request must not contradict them. */
const GIVEN_BY_MANIFEST = [
  'binary_name',
  'target_version',
  'target_binary_url',
  'target_binary_checksum',
  'target_artifact_member',
  'migration_type',
  'manifest_content_hash',
] as const;

interface UpgradeDefinition {
  readonly upgrade: UpgradeFacts;
  readonly nodeTypes: NodeTypes;
  /** The manifest's `fork`, which implies options of the request. */
  readonly declaredFork?: Fork | undefined;
  readonly changes: readonly WantedChange[];
  readonly problems: readonly FieldError[];
}

/** The upgrade that a request asks for: its manifest's (auto mode), or its own (manual mode). */
export async function defineUpgrade(files: RolloutFiles, body: CreateRolloutBody): Promise<UpgradeDefinition> {
  if (body.upgrade_id !== undefined) return upgradeOfManifest(files, body, body.upgrade_id);
  const manual = manualUpgrade(body, await files.chains.runtime(body.chain_profile_id));
  if (files.manualRollouts === 'allow') return manual;
  const message = 'This control plane installs only from manifests (HOODCLOUD_MANUAL_ROLLOUTS=deny). Set upgrade_id.';
  return { ...manual, problems: [{ field: 'upgrade_id', code: 'manual_rollouts_denied', message }] };
}

function manualUpgrade(request: CreateRolloutBody, runtime: ChainRuntime | null): UpgradeDefinition {
  const required = ['binary_name', 'source_version', 'target_version', 'target_binary_url'] as const;
  const { artifacts } = request;
  const missing = required.filter(
    (field) => request[field] === undefined && !(field === 'target_binary_url' && artifacts),
  );
  return {
    upgrade: {
      binary_name: request.binary_name ?? null,
      target_version: request.target_version ?? null,
      ...(artifacts
        ? firstOf(artifacts)
        : {
            target_binary_url: request.target_binary_url ?? null,
            target_binary_checksum: request.target_binary_checksum ?? '',
            target_artifact_member: request.target_artifact_member ?? null,
            target_artifact_signature: request.target_artifact_signature ?? null,
            artifacts: null,
          }),
      manifest_content_hash: request.manifest_content_hash ?? hashOfUpgrade(request),
      migration_type: request.migration_type ?? 'none',
      recovery_plan: request.recovery_plan ?? null,
      drift_policy: request.drift_policy ?? 'fail',
      link_policy: 'follow',
      hooks: hooksOf(runtime, request.binary_name ?? '', []),
      release_name: null,
      release_spec: null,
      released_at: null,
      manifest_key: null,
    },
    nodeTypes: requestedTypes(request, null),
    changes: request.config_changes ?? [],
    problems: missing.map((field) => ({
      field,
      code: 'missing',
      message: `Set ${field}, or set upgrade_id to take it from a manifest.`,
    })),
  };
}

/** Stands in for a manifest's hash: it changes with what is installed, but not with how it is rolled out. */
function hashOfUpgrade(request: CreateRolloutBody): string {
  const fields = [...GIVEN_BY_MANIFEST, 'artifacts', 'target_artifact_signature', 'config_changes'] as const;
  return contentHashOf(Buffer.from(JSON.stringify(fields.map((field) => request[field] ?? null))));
}

async function upgradeOfManifest(
  { manifests, chains, manualRollouts }: RolloutFiles,
  request: CreateRolloutBody,
  upgradeId: string,
): Promise<UpgradeDefinition> {
  const runtime = await chains.runtime(request.chain_profile_id);
  const stored = await manifests.get(request.chain_profile_id, upgradeId);
  const { manifest, contentHash, file, signedBy } = stored;
  const releaseName = manifest.link === 'replace' ? (manifest.release ?? manifest.target_version) : null;
  const planName = manifest.fork?.plan ?? manifest.release ?? releaseName ?? upgradeId;
  const declaredFork = manifest.fork && forkOf(manifest.fork);
  const fork = declaredFork ?? forkOfRequest(request, planName);
  const upgrade: UpgradeFacts = {
    binary_name: manifest.binary_name,
    target_version: manifest.target_version,
    ...(manifest.upgrades_from && { upgrades_from: manifest.upgrades_from }),
    ...(manifest.artifacts
      ? firstOf(manifest.artifacts)
      : {
          target_binary_url: manifest.target_url ?? null,
          target_binary_checksum: manifest.target_checksum ?? '',
          target_artifact_member: manifest.target_member ?? null,
          target_artifact_signature: manifest.target_signature ?? null,
          artifacts: null,
        }),
    manifest_content_hash: contentHash,
    migration_type: manifest.state_compatibility.migration_type,
    resync: manifest.state_compatibility.resync,
    recovery_plan: manifest.recovery_plan ?? request.recovery_plan ?? null,
    drift_policy: request.drift_policy ?? manifest.drift ?? 'fail',
    link_policy: manifest.link ?? 'follow',
    hooks: hooksOf(runtime, manifest.binary_name, manifest.hooks),
    release_name: releaseName,
    release_spec: releaseSpecOfManifest(manifest),
    ...(fork && { fork }),
    plan_name: planName,
    // Otherwise an API key could get around the minimum release age by backdating.
    released_at: manifest.released_at === undefined || restsOnApiKey(stored) ? null : new Date(manifest.released_at),
    manifest_key: signedBy,
  };
  const problems: FieldError[] = GIVEN_BY_MANIFEST.filter(
    (field) => request[field] !== undefined && request[field] !== upgrade[field],
  ).map((field) => ({
    field,
    code: 'given_by_manifest',
    message: `${file} sets this to ${upgrade[field]}: omit ${field}.`,
  }));
  for (const field of ['artifacts', 'target_artifact_signature'] as const) {
    if (request[field] === undefined) continue;
    problems.push({ field, code: 'given_by_manifest', message: `${file} defines the artifacts: omit ${field}.` });
  }
  if (request.config_changes !== undefined) {
    const message = `${file} defines the config changes: omit config_changes.`;
    problems.push({ field: 'config_changes', code: 'given_by_manifest', message });
  }
  const nodeTypes = requestedTypes(request, manifest);
  problems.push(...(await manifestTypeProblems(manifests, stored, nodeTypes)));
  problems.push(...unsignedManifestProblems(stored, manualRollouts));
  if (declaredFork) problems.push(...forkProblems(request, declaredFork, file));
  return { upgrade, nodeTypes, declaredFork, changes: manifest.config_changes, problems };
}
