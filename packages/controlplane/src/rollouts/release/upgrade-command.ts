import { create, type Message, type MessageInitShape } from '@bufbuild/protobuf';
import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import type { Preset } from '@hoodcloud/contracts/presets/clients/preset';
import { PRESET_NAMES, presetNamed } from '@hoodcloud/contracts/presets/presets';
import {
  type Activation,
  type Budgets,
  BudgetsSchema,
  DataRestore,
  DriftPolicy,
  type HealthProbes,
  IfDown,
  LinkPolicy,
  OneWay,
  Operation,
  SignaturePolicySchema,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { requiredCapabilities } from '@hoodcloud/contracts/wire/required-capabilities';
import { encodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { wireHooks } from '@hoodcloud/contracts/wire/wire-hooks';
import { type ActionBudgets, scheduleToCloseMs } from '@hoodcloud/domain/attempt/activity-timeouts';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { type ArtifactKind, artifactKindOf } from '@hoodcloud/domain/release/artifact-kind';
import {
  contentsOf,
  installedChecksumOf,
  isPlainDownload,
  type TargetArtifact,
} from '@hoodcloud/domain/release/target-artifact';
import { vouchesForImages } from '@hoodcloud/domain/release/trust-rules';
import type { AgentOperation, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { confirmationRunsSteps, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { dryStartOf, signaturesOf, type UpgradeSteps, withPresetBudgets } from '../../manifests/chain-start.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';
import { releaseSpecOf } from './release-spec.ts';
import type { CommandConfig } from './rollback-configs.ts';
import { checkpointPolicyOf, leavesOneWayData } from './rollout-checkpoints.ts';
import { storedHooks } from './rollout-hooks.ts';
import { type NamedArtifacts, targetArtifacts } from './target-artifacts.ts';
import { wireArtifact } from './wire-artifact.ts';

const OPERATION_ON_WIRE: Readonly<Record<AgentOperation | StagingOperation, Operation>> = {
  UPGRADE: Operation.UPGRADE,
  COMPENSATE: Operation.COMPENSATE,
  CONFIRM: Operation.CONFIRM,
  STAGE: Operation.STAGE,
  UNSTAGE: Operation.UNSTAGE,
};

/** Nothing waits for a confirmation or an unstage command, so the agent has a day to pick it up. */
export const CONFIRM_WITHIN_MS = 24 * 3_600_000;

/** The action timeouts that this chain sets, in milliseconds. The others keep the specification's defaults. */
export function budgetsOf(runtime: UpgradeSteps | null): Partial<ActionBudgets> {
  const seconds = runtime?.budgets ?? {};
  const pairs: [keyof ActionBudgets, number | undefined][] = [
    ['backup_state', seconds.backup_seconds],
    ['acquire_artifact', seconds.acquire_seconds],
    ['verify_artifact', seconds.verify_seconds],
    ['stop_node', seconds.stop_seconds],
    ['install_artifact', seconds.install_seconds],
    ['write_configs', seconds.configs_seconds],
    ['reload_daemon', seconds.reload_seconds],
    ['start_node', seconds.start_seconds],
  ];
  return Object.fromEntries(pairs.flatMap(([name, value]) => (value === undefined ? [] : [[name, value * 1000]])));
}

/** How long a command may take from now. */
export function commandBudgetMs(
  operation: AgentOperation | StagingOperation,
  runtime: UpgradeSteps | null,
  hooks: readonly VendorHook[],
): number {
  const isShort = operation === 'UNSTAGE' || (operation === 'CONFIRM' && !confirmationRunsSteps(hooks));
  if (isShort) return CONFIRM_WITHIN_MS;
  return scheduleToCloseMs(budgetsOf(runtime), hooks);
}

/** The fields of a rollout's row, or of a plan's draft, from which a command is built. */
export type CommandRollout = NamedArtifacts &
  Partial<Pick<RolloutRow, 'activation' | 'migration_type' | 'manifest_key' | 'strategy' | 'start_at_height'>> &
  Pick<
    RolloutRow,
    | 'upgrade_id'
    | 'binary_name'
    | 'target_version'
    | 'artifact_kind'
    | 'link_policy'
    | 'release_name'
    | 'drift_policy'
    | 'skip_validation'
  > & { readonly hooks: unknown };

/** The fields of a node's row from which a command is built. */
export type CommandNode = Pick<
  RolloutNodeRow,
  | 'node_id'
  | 'attempt_direction'
  | 'previous_version'
  | 'previous_binary_url'
  | 'previous_checksum'
  | 'previous_artifact_member'
  | 'previous_artifact_contents'
  | 'previous_installed_checksum'
> & { readonly target_artifact: unknown };

/** What is to run on a node after an attempt: the target, or what was there before for a rollback. */
export interface WantedVersion extends TargetArtifact {
  readonly version: string;
  /** See `contentsOf`. */
  readonly contents: string | null;
  /** What the host reported when it had this release before. Null when unknown or when that is `checksum`. */
  readonly installedChecksum: string | null;
}

/**
 * The version an attempt leads to.
 * @throws DomainError `no_previous_version` for a rollback of a node whose version was never recorded
 */
export function wantedVersion(rollout: CommandRollout, row: CommandNode): WantedVersion {
  const previous = {
    checksum: row.previous_checksum,
    member: row.previous_artifact_member,
    contents: row.previous_artifact_contents,
    installedChecksum: row.previous_installed_checksum,
  };
  if (row.attempt_direction === 'upgrade') {
    const artifact = chosenArtifact(rollout, row);
    const installedChecksum = isPlainDownload(artifact) ? null : installedChecksumOf(artifact, previous);
    return { version: rollout.target_version, ...artifact, contents: contentsOf(artifact), installedChecksum };
  }
  const checksum = previous.checksum ?? previous.installedChecksum;
  if (checksum === null)
    throw new DomainError(
      'no_previous_version',
      `No previous version of node ${row.node_id} is recorded, so it cannot be rolled back. Create a rollout to the version you want instead.`,
      { nodeId: row.node_id },
    );
  // Without a URL the agent finds the checksum among its kept backups.
  return {
    ...previous,
    version: row.previous_version ?? 'unknown',
    url: row.previous_binary_url ?? '',
    checksum,
    signature: null,
    installedChecksum: previous.member === null && previous.contents === null ? null : previous.installedChecksum,
  };
}

/** The artifact chosen when the attempt started, or the rollout's only artifact. */
function chosenArtifact(rollout: NamedArtifacts, row: CommandNode): TargetArtifact {
  if (row.target_artifact !== null) return row.target_artifact as TargetArtifact;
  const targets = targetArtifacts(rollout);
  if (targets.kind === 'one') return targets.artifact;
  throw new Error(`an attempt of node ${row.node_id} began without an artifact`);
}

/** What the chain's files contribute to a command. They are read when it is built, not stored with the rollout. */
export interface CommandSettings {
  readonly isSdkApplication?: boolean;
  readonly preset?: Preset | null;
  readonly runtime: UpgradeSteps | null;
  readonly stableMs: number | null;
  readonly healthProbes?: HealthProbes | null;
}

/** The chain's files, as far as commands need them. */
export interface SettingsSource {
  runtime(chainProfileId: string): Promise<ChainRuntime | null>;
  stableMs(chainProfileId: string): Promise<number | null>;
  preset?(chainProfileId: string, binaryName: string): Promise<Preset | null>;
  healthProbes?(chainProfileId: string, binaryName: string): Promise<HealthProbes | null>;
}

export async function loadCommandSettings(
  chains: SettingsSource,
  { chain_profile_id: chain, binary_name: binary }: Pick<RolloutRow, 'chain_profile_id' | 'binary_name'>,
): Promise<CommandSettings> {
  const preset = (await chains.preset?.(chain, binary)) ?? null;
  return {
    runtime: withPresetBudgets(await chains.runtime(chain), preset),
    preset,
    isSdkApplication: preset?.has_governance ?? false,
    stableMs: await chains.stableMs(chain),
    // Upgrading the agent is how a host gains the probes, so it must not depend on them.
    healthProbes: binary === AGENT_BINARY_NAME ? null : ((await chains.healthProbes?.(chain, binary)) ?? null),
  };
}

interface CommandInput extends CommandSettings {
  readonly attemptId: string;
  readonly operation: AgentOperation | StagingOperation;
  readonly rollout: CommandRollout;
  readonly row: CommandNode;
  readonly ifDown?: IfDown;
  readonly configs: readonly CommandConfig[];
  /** By path: the `sha256:<hex>` of the file that a rollout last wrote. */
  readonly lastWritten: Readonly<Record<string, string>>;
  /** The fork that the upgrade is for; it triggers nothing. */
  readonly fork?: Fork | null;
  /** For STAGE: the condition on which the agent swaps the binary itself. */
  readonly activation?: Omit<Activation, keyof Message>;
  readonly haltHeightDue?: boolean;
  /** For STAGE: the agent only downloads and verifies the release. */
  readonly prefetch?: boolean;
  /** For a rollback: the attempt that it reverts. */
  readonly undoesAttemptId?: string | null;
  /** For a rollback: see `rollbackHooks`. */
  readonly rollbackHooks?: readonly VendorHook[];
  /** For a rollback: what it does with the chain data. */
  readonly restoreData?: DataRestore;
  /** For COMPENSATE. */
  readonly undoConfirmed?: boolean;
}

/** Serializes the command payload: artifact references, rendered configs, hooks and timeouts. */
export function upgradePayload(input: CommandInput): Buffer {
  const { rollout, row } = input;
  const wanted = wantedVersion(rollout, row);
  const isUpgrade = row.attempt_direction === 'upgrade';
  const isArmed = (rollout.activation ?? 'rollout') !== 'rollout';
  // A rollback may have no URL of its own, and has the kind of the upgrade that it reverts.
  const kind = artifactKindOf((row.target_artifact as TargetArtifact | null)?.url ?? '', rollout.artifact_kind);
  const isSdkFork = input.isSdkApplication && isUpgrade && kind === 'file' && isArmed;
  const dryStart = dryStartOf(input.runtime, rollout.binary_name, isSdkFork);
  // One URL cannot bring back a release of several files, so only the host's backups may.
  const url = !isUpgrade && wanted.contents !== null ? '' : wanted.url;
  const checkpoint = checkpointPolicyOf(rollout, input.preset ?? null, row.previous_version, Boolean(input.fork));
  const timeoutMs = Math.ceil(1000 * (input.runtime?.budgets.checkpoint_seconds ?? 0));
  const unlessReplaced = releaseSpecOf(rollout).follow_link ? LinkPolicy.FOLLOW : LinkPolicy.UNSPECIFIED;
  const payload: UpgradePayload = create(UpgradePayloadSchema, {
    attemptId: input.attemptId,
    operation: OPERATION_ON_WIRE[input.operation],
    upgradeId: rollout.upgrade_id ?? `manual-${rollout.target_version}`,
    binaryName: rollout.binary_name,
    sourceVersion: (isUpgrade ? row.previous_version : rollout.target_version) ?? 'unknown',
    targetVersion: wanted.version,
    artifact: wireArtifact(kind, { ...wanted, url }, wanted.installedChecksum),
    signaturePolicy: wireSignatures(input.runtime, rollout, kind),
    ...(dryStart && { dryStart: { args: [...dryStart.args], timeoutMs: dryStart.timeoutMs } }),
    configFiles: input.configs.map((config) => ({
      ...config,
      lastWrittenChecksum: lastWrittenTo(config.path, input.lastWritten),
    })),
    linkPolicy: rollout.link_policy === 'replace' ? LinkPolicy.REPLACE : unlessReplaced,
    // A rollback links to the directory that holds the previous version, whatever its name.
    releaseName: isUpgrade ? (rollout.release_name ?? '') : '',
    driftPolicy: rollout.drift_policy === 'overwrite' ? DriftPolicy.OVERWRITE : DriftPolicy.FAIL,
    showDrift: input.runtime?.show_config_drift === 'diff',
    budgets: wireBudgets(input.runtime, input.stableMs),
    ...(isUpgrade
      ? forNewVersion(rollout, kind, input, input.lastWritten)
      : { undoesAttemptId: input.undoesAttemptId ?? '', hooks: wireHooks(input.rollbackHooks ?? []) }),
    ...(input.fork && isUpgrade && { fork: { height: BigInt(input.fork.height), planName: input.fork.plan ?? '' } }),
    ...(checkpoint && { checkpoint: { ...checkpoint, timeoutMs } }),
    oneWay: isUpgrade ? oneWayOf(input) : OneWay.UNSPECIFIED,
    undoConfirmed: input.undoConfirmed ?? false,
    restoreData: input.restoreData ?? DataRestore.UNSPECIFIED,
    ifDown: input.ifDown ?? IfDown.UNSPECIFIED,
    prefetch: input.prefetch ?? false,
    haltHeightDue: input.haltHeightDue ?? false,
    ...(input.activation && { activation: input.activation }),
    // A request may override the manifest's `drift`.
    refuseFirstWrite:
      isUpgrade && rollout.drift_policy === 'fail' && releaseSpecOf(rollout).refuse_first_write === true,
  });
  return encodeUpgradePayload({ ...payload, requiredCapabilities: requiredCapabilities(payload) });
}

function oneWayOf({ rollout, row, fork, preset }: CommandInput): OneWay {
  if (rollout.binary_name === AGENT_BINARY_NAME) return OneWay.UNSPECIFIED;
  if (fork || (rollout.start_at_height && rollout.strategy === 'all_at_once')) return OneWay.FORK;
  return leavesOneWayData(rollout, preset ?? null, row.previous_version) ? OneWay.DATA : OneWay.UNSPECIFIED;
}

/** The capabilities that the UPGRADE to an artifact will need, from the fields that do not depend on the node. */
export function capabilitiesFor(
  rollout: Pick<CommandRollout, 'binary_name' | 'hooks' | 'release_spec' | 'manifest_key'>,
  artifact: TargetArtifact,
  settings: CommandSettings,
): string[] {
  const checkpoint = checkpointPolicyOf(rollout, null, null);
  return requiredCapabilities(
    create(UpgradePayloadSchema, {
      operation: Operation.UPGRADE,
      ...(checkpoint && { checkpoint }),
      artifact: wireArtifact('file', artifact, null),
      signaturePolicy: wireSignatures(settings.runtime, rollout, artifactKindOf(artifact.url)),
      ...forNewVersion(rollout, artifactKindOf(artifact.url), settings, {}),
    }),
  );
}

type NewVersionFields = Pick<
  MessageInitShape<typeof UpgradePayloadSchema>,
  'hooks' | 'configEdits' | 'haltConfig' | 'containerArgs' | 'healthProbes' | 'freeBytes' | 'presetFreeBytes' | 'preset'
>;

/** A rollback gets none of these, because they were not written for the version that it installs. */
function forNewVersion(
  rollout: Pick<CommandRollout, 'hooks' | 'release_spec'> & {
    readonly skip_validation?: boolean;
    readonly migration_type?: string | null;
  },
  kind: ArtifactKind,
  { healthProbes, preset }: CommandSettings,
  lastWritten: CommandInput['lastWritten'],
): NewVersionFields {
  const { config_edits = [], halt_config, container_args, free_space_gb } = releaseSpecOf(rollout);
  const usesPreset = free_space_gb === undefined && (rollout.migration_type ?? 'none') !== 'none';
  const bytes = (gigabytes = 0): bigint => BigInt(Math.round(gigabytes * 1e9));
  const wireEdit = (edit: (typeof config_edits)[number]) => ({
    ...edit,
    lastWrittenChecksum: lastWrittenTo(edit.path, lastWritten),
  });
  return {
    hooks: wireHooks(storedHooks(rollout)),
    preset: PRESET_NAMES.find((name) => presetNamed(name) === preset) ?? '',
    freeBytes: bytes(free_space_gb),
    presetFreeBytes: usesPreset ? bytes(preset?.migration_free_space_gb) : 0n,
    configEdits: config_edits.map(wireEdit),
    ...(halt_config && { haltConfig: wireEdit(halt_config) }),
    ...(container_args && kind === 'image' && { containerArgs: container_args }),
    // Without a health check no series is required, but an activation may still read its height from a probe.
    ...(healthProbes && {
      healthProbes: rollout.skip_validation ? { ...healthProbes, requiredSeries: [] } : healthProbes,
    }),
  };
}

function wireSignatures(
  runtime: UpgradeSteps | null,
  rollout: Pick<CommandRollout, 'binary_name' | 'manifest_key'>,
  kind: RolloutRow['artifact_kind'],
) {
  const { required, publicKeys, threshold } = signaturesOf(runtime, rollout.binary_name);
  if (kind === 'image' && vouchesForImages(rollout.manifest_key ?? null, threshold))
    return create(SignaturePolicySchema);
  return create(SignaturePolicySchema, { required, publicKeys: [...publicKeys], threshold });
}

/** 0 means the action's default. */
export function wireBudgets(runtime: UpgradeSteps | null, stableMs: number | null): Budgets {
  const budgets = budgetsOf(runtime);
  return create(BudgetsSchema, {
    backupMs: budgets.backup_state ?? 0,
    acquireMs: budgets.acquire_artifact ?? 0,
    verifyMs: budgets.verify_artifact ?? 0,
    stopMs: budgets.stop_node ?? 0,
    installMs: budgets.install_artifact ?? 0,
    configsMs: budgets.write_configs ?? 0,
    reloadMs: budgets.reload_daemon ?? 0,
    startMs: budgets.start_node ?? 0,
    // 0 means the default, so a chain that sets no stable time gets 1 ms.
    stableMs: stableMs === null ? 0 : Math.max(1, stableMs),
    toleratedRestarts: runtime?.budgets.tolerated_restarts ?? 0,
  });
}

/** Hosts report absolute paths, so a relative one is recognized by its end. Empty if that names no single file. */
function lastWrittenTo(path: string, lastWritten: CommandInput['lastWritten']): string {
  if (path.startsWith('/')) return lastWritten[path] ?? '';
  const [match, another] = Object.entries(lastWritten).filter(([onHost]) => onHost.endsWith(`/${path}`));
  return match && !another ? match[1] : '';
}
