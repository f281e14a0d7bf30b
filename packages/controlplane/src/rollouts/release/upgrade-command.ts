import { create, type Message } from '@bufbuild/protobuf';
import type { ChainRuntime } from '@hoodcloud/contracts/files/chain-runtime';
import {
  type Activation,
  ArtifactKind,
  BudgetsSchema,
  DriftPolicy,
  HookPoint,
  HookSchema,
  LinkPolicy,
  Operation,
  SignatureFormat,
  SignaturePolicySchema,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { encodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { type ActionBudgets, scheduleToCloseMs } from '@hoodcloud/domain/attempt/activity-timeouts';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import type { ArtifactSignature, TargetArtifact } from '@hoodcloud/domain/release/target-artifact';
import type { AgentOperation, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { confirmationRunsSteps, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { dryStartOf, signaturesOf } from '../../manifests/chain-start.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';
import type { CommandConfig } from './rollback-configs.ts';
import { storedHooks } from './rollout-hooks.ts';
import { targetArtifacts } from './target-artifacts.ts';

const OPERATION_ON_WIRE: Readonly<Record<AgentOperation | StagingOperation, Operation>> = {
  UPGRADE: Operation.UPGRADE,
  COMPENSATE: Operation.COMPENSATE,
  CONFIRM: Operation.CONFIRM,
  STAGE: Operation.STAGE,
  UNSTAGE: Operation.UNSTAGE,
};

const SIGNATURE_FORMATS: Readonly<Record<ArtifactSignature['format'], SignatureFormat>> = {
  minisign: SignatureFormat.MINISIGN,
  cosign_bundle: SignatureFormat.COSIGN_BUNDLE,
};

/** Nothing waits for a confirmation or an unstage command, so the agent has a day to pick it up. */
export const CONFIRM_WITHIN_MS = 24 * 3_600_000;

/** The node cannot be rolled back because its previous version was never recorded. */
export class NoPreviousVersionError extends DomainError {
  constructor(nodeId: string) {
    super(
      'no_previous_version',
      `No previous version of node ${nodeId} is recorded, so it cannot be rolled back. Create a rollout to the version you want instead.`,
      { nodeId },
    );
  }
}

/** The action timeouts that this chain sets, in milliseconds. The others keep the specification's defaults. */
export function budgetsOf(runtime: ChainRuntime | null): Partial<ActionBudgets> {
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
  runtime: ChainRuntime | null,
  hooks: readonly VendorHook[],
): number {
  const isShort = operation === 'UNSTAGE' || (operation === 'CONFIRM' && !confirmationRunsSteps(hooks));
  if (isShort) return CONFIRM_WITHIN_MS;
  return scheduleToCloseMs(budgetsOf(runtime), hooks);
}

/** What is to run on a node after an attempt: the target, or what was there before for a rollback. */
export interface WantedVersion extends TargetArtifact {
  readonly version: string;
  /**
   * The digest of the archive member, if this node had it before. Null when unknown or when `checksum` is the digest.
   */
  readonly installedChecksum: string | null;
}

/**
 * The version an attempt leads to.
 * @throws NoPreviousVersionError for a rollback of a node whose version was never recorded
 */
export function wantedVersion(rollout: RolloutRow, row: RolloutNodeRow): WantedVersion {
  if (row.attempt_direction === 'upgrade') {
    const artifact = chosenArtifact(rollout, row);
    const same = row.previous_checksum === artifact.checksum && row.previous_artifact_member === artifact.member;
    const installedChecksum = same && artifact.member !== null ? row.previous_installed_checksum : null;
    return { version: rollout.target_version, ...artifact, installedChecksum };
  }
  const checksum = row.previous_checksum ?? row.previous_installed_checksum;
  if (checksum === null) throw new NoPreviousVersionError(row.node_id);
  // Without a URL the agent finds the checksum among its kept backups.
  return {
    version: row.previous_version ?? 'unknown',
    url: row.previous_binary_url ?? '',
    checksum,
    member: row.previous_artifact_member,
    signature: null,
    installedChecksum: row.previous_artifact_member === null ? null : row.previous_installed_checksum,
  };
}

/** The artifact chosen when the attempt started, or the rollout's only artifact. */
function chosenArtifact(rollout: RolloutRow, row: RolloutNodeRow): TargetArtifact {
  if (row.target_artifact !== null) return row.target_artifact as unknown as TargetArtifact;
  const targets = targetArtifacts(rollout);
  if (targets.kind === 'one') return targets.artifact;
  throw new Error(`attempt ${row.attempt_count} of node ${row.node_id} began without an artifact`);
}

/** Serializes the command payload: artifact references, rendered configs, hooks and timeouts. */
export function upgradePayload(input: {
  readonly attemptId: string;
  readonly operation: AgentOperation | StagingOperation;
  readonly rollout: RolloutRow;
  readonly row: RolloutNodeRow;
  readonly runtime: ChainRuntime | null;
  readonly stableMs: number | null;
  readonly configs: readonly CommandConfig[];
  /** By path: the `sha256:<hex>` of the file that a rollout last wrote. */
  readonly lastWritten: Readonly<Record<string, string>>;
  /** The fork that the upgrade is for; it triggers nothing. */
  readonly fork?: Fork | null;
  /** For STAGE: the condition on which the agent swaps the binary itself. */
  readonly activation?: Omit<Activation, keyof Message>;
}): Buffer {
  const { rollout, row } = input;
  const wanted = wantedVersion(rollout, row);
  const dryStart = dryStartOf(input.runtime, rollout.binary_name);
  const source = row.attempt_direction === 'upgrade' ? row.previous_version : rollout.target_version;
  const payload: UpgradePayload = create(UpgradePayloadSchema, {
    attemptId: input.attemptId,
    operation: OPERATION_ON_WIRE[input.operation],
    upgradeId: rollout.upgrade_id ?? `manual-${rollout.target_version}`,
    binaryName: rollout.binary_name,
    sourceVersion: source ?? 'unknown',
    targetVersion: wanted.version,
    artifact: {
      kind: rollout.artifact_kind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
      url: wanted.url,
      checksum: wanted.checksum,
      member: wanted.member ?? '',
      installedChecksum: wanted.installedChecksum ?? '',
      ...(wanted.signature && {
        signature: { format: SIGNATURE_FORMATS[wanted.signature.format], url: wanted.signature.url },
      }),
    },
    signaturePolicy: wireSignatures(input.runtime, rollout.binary_name),
    ...(dryStart && { dryStart: { args: [...dryStart.args], timeoutMs: dryStart.timeoutMs } }),
    configFiles: input.configs.map((config) => ({
      ...config,
      lastWrittenChecksum: input.lastWritten[config.path] ?? '',
    })),
    linkPolicy: rollout.link_policy === 'replace' ? LinkPolicy.REPLACE : LinkPolicy.FOLLOW,
    // A rollback links to the directory that holds the previous version, whatever its name.
    releaseName: row.attempt_direction === 'upgrade' ? (rollout.release_name ?? '') : '',
    driftPolicy: rollout.drift_policy === 'overwrite' ? DriftPolicy.OVERWRITE : DriftPolicy.FAIL,
    showDrift: input.runtime?.show_config_drift === 'diff',
    budgets: wireBudgets(input.runtime, input.stableMs),
    hooks: wireHooks(rollout, row),
    ...(input.fork &&
      row.attempt_direction === 'upgrade' && {
        fork: { height: BigInt(input.fork.height), planName: input.fork.plan ?? '' },
      }),
    ...(input.activation && { activation: input.activation }),
  });
  return encodeUpgradePayload(payload);
}

function wireSignatures(runtime: ChainRuntime | null, binaryName: string) {
  const { required, publicKeys } = signaturesOf(runtime, binaryName);
  return create(SignaturePolicySchema, { required, publicKeys: [...publicKeys] });
}

const HOOK_POINTS: Readonly<Record<VendorHook['at'], HookPoint>> = {
  before_stop: HookPoint.BEFORE_STOP,
  after_install: HookPoint.AFTER_INSTALL,
  duty: HookPoint.DUTY,
  after_health: HookPoint.AFTER_HEALTH,
  on_error: HookPoint.ON_ERROR,
};

/** Hooks are sent only for upgrades, because they were not written for the version that a rollback installs. */
function wireHooks(rollout: RolloutRow, row: RolloutNodeRow) {
  if (row.attempt_direction !== 'upgrade') return [];
  return storedHooks(rollout).map(({ at, command, undo, askAgain, ...hook }) =>
    create(HookSchema, {
      ...hook,
      point: HOOK_POINTS[at],
      command: [...command],
      undo: [...(undo ?? [])],
      ...(askAgain && { askAgain: { ...askAgain, exitCodes: [...askAgain.exitCodes] } }),
    }),
  );
}

/** 0 means the action's default. */
function wireBudgets(runtime: ChainRuntime | null, stableMs: number | null) {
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
