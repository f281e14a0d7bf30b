import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { UNDECLARED_FORK } from '@hoodcloud/contracts/presets/clients/cosmos-sdk/preset';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import type { Claimant } from '@hoodcloud/domain/fork/chain-claim';
import type { Eligibility } from '@hoodcloud/domain/node/eligibility';
import { type ArtifactKind, artifactKindOf, isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { type RequiredStep, sourceRuleOf } from '@hoodcloud/domain/release/find/upgrade-path';
import type { VersionScheme } from '@hoodcloud/domain/release/find/version-scheme';
import { type TrustRules, vouchesForImages } from '@hoodcloud/domain/release/trust-rules';
import type { StoredConfigChange } from '../../config-rendering/stored-config-change.ts';
import { trustRulesOf } from '../../manifests/chain-start.ts';
import { ConfigFileNotFoundError, UnsafeNameError } from '../../manifests/config-dir.ts';
import { claimantOf } from '../claim/claim-chain.ts';
import { releaseSpecOf } from '../release/release-spec.ts';
import { originProblems } from '../release/release-trust.ts';
import { dutyQuestions, hookProblems } from '../release/rollout-hooks.ts';
import { missingSignatures, releaseProblems, targetArtifacts } from '../release/target-artifacts.ts';
import { withFork } from './fork-request.ts';
import { aliasProblems, resolveAliases } from './request-aliases.ts';
import { nodeTypeProblems, withNodeTypes } from './request-node-types.ts';
import { defineUpgrade, type RolloutFiles, type UpgradeFacts, type WantedChange } from './upgrade-definition.ts';

/** A requested rollout with the manifest and defaults applied, and the errors found so far. */
export interface RolloutDraft {
  readonly request: CreateRolloutRequest;
  readonly upgrade: UpgradeFacts;
  /** `file` if it has both kinds. */
  readonly artifactKind: ArtifactKind;
  /** The kind in the chain's profile. */
  readonly expectedKind: ArtifactKind;
  /** How the component's releases are numbered. */
  readonly scheme?: VersionScheme | undefined;
  readonly healthWaitMs: number;
  /** The chain profile requires a second person for a breaking migration. */
  readonly twoPersonApproval: boolean;
  /** The chain profile requires a second person's approval before the first node starts. */
  readonly startApproval: boolean;
  readonly configChanges: readonly StoredConfigChange[];
  /** The chain's trust rules for the release. */
  readonly trust: TrustRules;
  /** What the component's preset warns of. */
  readonly hazards: readonly string[];
  readonly problems: readonly FieldError[];
}

/**
 * Fills a request from its manifest, the chain's profile and the templates (spec "Manifest Loader").
 * @throws ConfigFileNotFoundError for a missing manifest or profile, FileFormatError for one that is wrong
 */
export async function draftRollout(sources: RolloutFiles, given: CreateRolloutBody): Promise<RolloutDraft> {
  const body = resolveAliases(given);
  const files = { ...sources, ...(await sources.chains.latest(body.chain_profile_id)) };
  const { profile } = await files.chains.profile(body.chain_profile_id);
  const { upgrade: wanted, nodeTypes, declaredFork, changes, problems } = await defineUpgrade(files, body);
  const request = withFork(withNodeTypes(body, nodeTypes), declaredFork);
  const needsSecondPerson = profile.two_person_approval && wanted.migration_type === 'breaking';
  const hooks = [...wanted.hooks, ...dutyQuestions(profile, wanted.binary_name)];
  const preset = presetOf(profile, wanted.binary_name ?? '');
  const upgrade = await withSourceRules(files, body, { ...wanted, hooks }, preset?.required_steps);
  const binary = profile.binaries.find(({ name }) => name === upgrade.binary_name);
  const expectedKind = binary?.artifact_kind ?? 'file';
  const artifactKind = artifactKindOf(upgrade.target_binary_url ?? '', expectedKind);
  const configs = await readTemplates(files, profile, changes);
  const runtime = await files.chains.runtime(request.chain_profile_id);
  const trust = trustRulesOf(profile, runtime, upgrade.binary_name ?? '');
  return {
    request,
    upgrade,
    artifactKind,
    expectedKind,
    scheme: binary?.releases?.versions,
    healthWaitMs: request.health_wait_ms ?? profile.health.health_wait_seconds * 1000,
    twoPersonApproval: needsSecondPerson,
    // A fork has no canaries to approve, so the second person approves its start.
    startApproval: trust.twoPersons || (needsSecondPerson && upgrade.fork !== undefined),
    configChanges: configs.changes,
    trust,
    hazards: (preset?.hazards ?? []).filter((hazard) => upgrade.fork === undefined || hazard !== UNDECLARED_FORK),
    problems: [
      ...problems,
      ...aliasProblems(body),
      ...nodeTypeProblems(body, nodeTypes, profile.node_types),
      ...binaryProblems(upgrade, profile),
      ...signatureProblems(trust, upgrade, artifactKind),
      ...originProblems(trust, artifactKind, upgrade),
      ...releaseProblems(upgrade, artifactKind),
      ...configs.problems,
      ...lateProblems(request),
      ...hookProblems(upgrade.hooks, { acknowledged: request.acknowledge_state_risk }),
    ],
  };
}

/** Reports missing signatures at creation instead of on a host. */
function signatureProblems(
  { signatureRequired, signatureThreshold }: TrustRules,
  upgrade: UpgradeFacts,
  artifactKind: ArtifactKind,
): readonly FieldError[] {
  if (!signatureRequired) return [];
  const hasImage = artifactKind === 'image' || Object.keys(upgrade.artifacts ?? {}).some(isImageKey);
  if (!hasImage || vouchesForImages(upgrade.manifest_key, signatureThreshold))
    return missingSignatures(targetArtifacts(upgrade));
  const message = `Image signatures are not verified. With a threshold of 1, a signed manifest that pins the image's digest counts instead (HOODCLOUD_MANIFEST_KEYS). Otherwise set "policy: off" for ${upgrade.binary_name} under binaries in the chain's runtime.yaml.`;
  return [{ field: 'binary_name', code: 'signature_unsupported', message }];
}

/** A skipped node is unstaged, so a staged rollout cannot add it later. */
function lateProblems({ late_nodes, stage }: CreateRolloutRequest): FieldError[] {
  if (late_nodes === 'ignore' || !stage) return [];
  const message = 'late_nodes cannot be combined with stage. Omit one of them.';
  return [{ field: 'late_nodes', code: 'late_nodes_with_stage', message }];
}

function binaryProblems({ binary_name }: UpgradeFacts, profile: ChainProfile): FieldError[] {
  const names = profile.binaries.map(({ name }) => name);
  if (binary_name === null || names.includes(binary_name)) return [];
  const message = `The chain has no binary "${binary_name}"; it has ${names.join(', ')}.`;
  return [{ field: 'binary_name', code: 'unknown_binary', message }];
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

/** The draft as the rules for a chain with an armed rollout see it. */
export function claimantOfDraft(
  { request, upgrade, healthWaitMs, scheme }: RolloutDraft,
  nodes: readonly { readonly id: string; readonly eligibility: Eligibility }[],
): Claimant {
  const nodeIds = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible').map(({ id }) => id);
  const claimant = claimantOf(
    {
      ...upgrade,
      activation: request.activation,
      plan_name: upgrade.plan_name ?? null,
      upgrade_id: request.upgrade_id ?? null,
      start_at_height: request.start_at_height ?? null,
      health_wait_ms: healthWaitMs,
    },
    nodeIds,
  );
  return { ...claimant, scheme };
}

/** Adds which versions the nodes must run. The rules are stored, so that later edits of the files do not affect them. */
async function withSourceRules(
  { manifests, chains }: RolloutFiles,
  request: CreateRolloutBody,
  upgrade: UpgradeFacts,
  required: readonly RequiredStep[] = [],
): Promise<UpgradeFacts> {
  const { upgrade_id: upgradeId, source_version: source, upgrades_from: listed = [] } = request;
  const { target_version: version, upgrades_from: own = [] } = upgrade;
  // A manual request must name a source version even for a mixed fleet, so there it cannot mean a filter.
  const named = upgradeId !== undefined && source !== undefined ? [source] : [];
  if (version === null || [own, listed, named, required].every(({ length }) => length === 0)) return upgrade;
  const known = (await manifests.list(request.chain_profile_id))
    .filter(({ manifest }) => manifest.binary_name === upgrade.binary_name)
    .map(({ manifest }) => ({ version: manifest.target_version, from: manifest.upgrades_from ?? [] }));
  const lists = [own, ...[listed, named].filter(({ length }) => length > 0)];
  const scheme = await chains.versionScheme(request.chain_profile_id, upgrade.binary_name);
  const rules = lists.flatMap((from) => sourceRuleOf({ version, from }, known, required, scheme) ?? []);
  return rules.length === 0
    ? upgrade
    : { ...upgrade, release_spec: { ...releaseSpecOf(upgrade), source_rules: rules } };
}
