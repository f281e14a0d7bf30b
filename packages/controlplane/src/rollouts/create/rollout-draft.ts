import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import { forkOf } from '@hoodcloud/contracts/files/manifest-fork';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import type { TrustRules } from '@hoodcloud/domain/release/trust-rules';
import type { ArtifactKind } from '@hoodcloud/domain/rollout/validation/rollout-rules';
import type { MigrationType } from '@hoodcloud/domain/state/rollout-strategy-name';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { StoredConfigChange } from '../../config-rendering/stored-config-change.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { trustRulesOf } from '../../manifests/chain-start.ts';
import { ConfigFileNotFoundError, UnsafeNameError } from '../../manifests/config-dir.ts';
import type { ManifestReader } from '../../manifests/manifest-reader.ts';
import { releaseProblems } from '../release/release-problems.ts';
import { releaseSpecOfManifest } from '../release/release-spec.ts';
import { originProblems } from '../release/release-trust.ts';
import { dutyQuestions, hookProblems, hooksOf } from '../release/rollout-hooks.ts';
import { firstOf, missingSignatures, type NamedArtifacts, targetArtifacts } from '../release/target-artifacts.ts';
import { forkProblems, withFork } from './fork-request.ts';
import { isKnownFork } from './stage-problems.ts';

/** The files a rollout is made from. */
export interface RolloutFiles {
  readonly chains: Pick<ChainFiles, 'profile' | 'runtime' | 'template'>;
  readonly manifests: Pick<ManifestReader, 'get'>;
}

/** The definition of an upgrade, from a manifest (auto mode) or from the request (manual mode). */
export interface UpgradeFacts extends NamedArtifacts {
  readonly binary_name: string | null;
  readonly target_version: string | null;
  readonly manifest_content_hash: string | null;
  readonly migration_type: MigrationType;
  readonly recovery_plan: string | null;
  readonly drift_policy: 'fail' | 'overwrite';
  readonly link_policy: 'follow' | 'replace';
  /** Hooks from the chain's files and from the manifest. */
  readonly hooks: readonly VendorHook[];
  readonly release_name: string | null;
  /** The manifest's `fork`; absent for any other upgrade. */
  readonly fork?: Fork;
  /** The name that a plan file must have; absent without a manifest. */
  readonly plan_name?: string;
  /** The release time given in the manifest; null when it has none. */
  readonly released_at: Date | null;
  /** Id of the minisign key that signed the manifest; null when no signature is required or there is no manifest. */
  readonly manifest_key: string | null;
}

/** A requested rollout with the manifest and defaults applied, and the errors found so far. */
export interface RolloutDraft {
  readonly request: CreateRolloutRequest;
  readonly upgrade: UpgradeFacts;
  readonly artifactKind: ArtifactKind;
  readonly healthWaitMs: number;
  /** The chain profile requires a second person for a breaking migration. */
  readonly twoPersonApproval: boolean;
  /** The chain profile requires a second person's approval before the first node starts. */
  readonly startApproval: boolean;
  readonly configChanges: readonly StoredConfigChange[];
  /** The chain's trust rules for the release. */
  readonly trust: TrustRules;
  readonly problems: readonly FieldError[];
}

type WantedChange = NonNullable<CreateRolloutRequest['config_changes']>[number];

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

/**
 * Fills a request from its manifest, the chain's profile and the templates (spec "Manifest Loader").
 * @throws ConfigFileNotFoundError for a missing manifest or profile, FileFormatError for one that is wrong
 */
export async function draftRollout(files: RolloutFiles, body: CreateRolloutBody): Promise<RolloutDraft> {
  const { profile } = await files.chains.profile(body.chain_profile_id);
  const {
    upgrade: wanted,
    changes,
    problems,
  } = body.upgrade_id === undefined
    ? manualUpgrade(body, await files.chains.runtime(body.chain_profile_id))
    : await upgradeOfManifest(files, body, body.upgrade_id);
  const request = withFork(body, wanted.fork);
  const needsSecondPerson = profile.two_person_approval && wanted.migration_type === 'breaking';
  const hooks = [...wanted.hooks, ...dutyQuestions(profile, wanted.binary_name)];
  const upgrade: UpgradeFacts = { ...wanted, hooks };
  const binary = profile.binaries.find(({ name }) => name === upgrade.binary_name);
  const artifactKind = binary?.artifact_kind ?? 'file';
  const configs = await readTemplates(files, profile, changes);
  const runtime = await files.chains.runtime(request.chain_profile_id);
  const trust = trustRulesOf(profile, runtime, upgrade.binary_name ?? '');
  return {
    request,
    upgrade,
    artifactKind,
    healthWaitMs: request.health_wait_ms ?? profile.health.health_wait_seconds * 1000,
    twoPersonApproval: needsSecondPerson,
    // A fork has no canaries to approve, so the second person approves its start.
    startApproval: trust.twoPersons || (needsSecondPerson && isKnownFork({ request, upgrade })),
    configChanges: configs.changes,
    trust,
    problems: [
      ...problems,
      ...profileProblems(request, upgrade, profile),
      ...signatureProblems(trust, upgrade, artifactKind),
      ...originProblems(trust, artifactKind, upgrade),
      ...releaseProblems(upgrade, artifactKind),
      ...configs.problems,
      ...lateProblems(request),
      ...hookProblems(upgrade.hooks, { acknowledged: request.acknowledge_state_risk }),
    ],
  };
}

interface Source {
  readonly upgrade: UpgradeFacts;
  readonly changes: readonly WantedChange[];
  readonly problems: readonly FieldError[];
}

function manualUpgrade(request: CreateRolloutBody, runtime: ChainRuntime | null): Source {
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
      manifest_content_hash: request.manifest_content_hash ?? null,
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
    changes: request.config_changes ?? [],
    problems: missing.map((field) => ({
      field,
      code: 'missing',
      message: `Set ${field}, or set upgrade_id to take it from a manifest.`,
    })),
  };
}

async function upgradeOfManifest(
  { manifests, chains }: RolloutFiles,
  request: CreateRolloutBody,
  upgradeId: string,
): Promise<Source> {
  const runtime = await chains.runtime(request.chain_profile_id);
  const { manifest, contentHash, file, signedBy } = await manifests.get(request.chain_profile_id, upgradeId);
  const fork = manifest.fork && forkOf(manifest.fork);
  const releaseName = manifest.link === 'replace' ? (manifest.release ?? manifest.target_version) : null;
  const upgrade: UpgradeFacts = {
    binary_name: manifest.binary_name,
    target_version: manifest.target_version,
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
    recovery_plan: manifest.recovery_plan ?? request.recovery_plan ?? null,
    drift_policy: request.drift_policy ?? manifest.drift ?? 'fail',
    link_policy: manifest.link,
    hooks: hooksOf(runtime, manifest.binary_name, manifest.hooks),
    release_name: releaseName,
    release_spec: releaseSpecOfManifest(manifest),
    ...(fork && { fork }),
    plan_name: fork?.plan ?? manifest.release ?? releaseName ?? upgradeId,
    released_at: manifest.released_at === undefined ? null : new Date(manifest.released_at),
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
  if (manifest.node_type !== request.node_type) {
    const message = `${file} is for nodes of type ${manifest.node_type}.`;
    problems.push({ field: 'node_type', code: 'node_type_mismatch', message });
  }
  if (fork) problems.push(...forkProblems(request, fork, file));
  return { upgrade, changes: manifest.config_changes, problems };
}

/** Reports missing signatures at creation instead of on a host. */
function signatureProblems(
  { signatureRequired }: TrustRules,
  upgrade: UpgradeFacts,
  artifactKind: ArtifactKind,
): readonly FieldError[] {
  if (!signatureRequired) return [];
  if (artifactKind === 'file') return missingSignatures(targetArtifacts(upgrade));
  const message = `Image signatures are not verified; the digest pins the image. Set "policy: off" for ${upgrade.binary_name} under binaries in the chain's runtime.yaml.`;
  return [{ field: 'binary_name', code: 'signature_unsupported', message }];
}

/** A skipped node is unstaged, so a staged rollout cannot add it later. */
function lateProblems({ late_nodes, stage }: CreateRolloutRequest): FieldError[] {
  if (late_nodes === 'ignore' || !stage) return [];
  const message = 'late_nodes cannot be combined with stage. Omit one of them.';
  return [{ field: 'late_nodes', code: 'late_nodes_with_stage', message }];
}

function profileProblems(request: CreateRolloutRequest, upgrade: UpgradeFacts, profile: ChainProfile): FieldError[] {
  const problems: FieldError[] = [];
  if (!profile.node_types.includes(request.node_type)) {
    const message = `The chain has no node type "${request.node_type}"; it has ${profile.node_types.join(', ')}.`;
    problems.push({ field: 'node_type', code: 'unknown_node_type', message });
  }
  const names = profile.binaries.map(({ name }) => name);
  if (upgrade.binary_name !== null && !names.includes(upgrade.binary_name)) {
    const message = `The chain has no binary "${upgrade.binary_name}"; it has ${names.join(', ')}.`;
    problems.push({ field: 'binary_name', code: 'unknown_binary', message });
  }
  return problems;
}

/** Copies the template text into the rollout, so that later edits of the files do not affect it. */
async function readTemplates(
  { chains }: RolloutFiles,
  profile: ChainProfile,
  wanted: readonly WantedChange[],
): Promise<{ changes: StoredConfigChange[]; problems: FieldError[] }> {
  const changes: StoredConfigChange[] = [];
  const problems: FieldError[] = [];
  for (const [index, { path, template, overrides, variable_overrides }] of wanted.entries()) {
    try {
      const text = await chains.template(profile.chain_profile_id, template);
      const { variables, secret_variables } = profile;
      const all = { ...variable_overrides, ...overrides };
      changes.push({ path, template, text, variables, overrides: all, secret_variables });
    } catch (error) {
      if (!(error instanceof ConfigFileNotFoundError || error instanceof UnsafeNameError)) throw error;
      problems.push({ field: `config_changes.${index}.template`, code: error.code, message: error.message });
    }
  }
  return { changes, problems };
}
