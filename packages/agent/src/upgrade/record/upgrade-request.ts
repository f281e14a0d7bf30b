import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type Command,
  CommandType,
  type DataRestore,
  DriftPolicy,
  type HealthProbes,
  Operation,
  type UpgradePayload,
  UpgradePayloadSchema,
  IfDown as WireIfDown,
} from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_CONFIG_BYTES, MAX_CONFIG_FILES } from '@hoodcloud/contracts/wire/message-limits';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import {
  CHECKPOINT_MODES,
  type CheckpointPolicy,
  DEFAULT_CHECKPOINT_MS,
} from '@hoodcloud/domain/plan/checkpoint-policy';
import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { checksumOf } from '../../host/file-hash.ts';
import type { IfDown } from '../../lifecycle/stop-service.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import type { ActionBudgets, Component, ConfigFileToWrite } from '../executor/action.ts';
import { type AttemptRecord, unknownAttempt } from './attempt-record.ts';
import { invalidPayload } from './invalid-payload.ts';
import { readArtifact } from './read-artifact.ts';
import { readConfigEdits } from './read-config-edits.ts';
import { readHooks } from './read-hooks.ts';

/** A config file as a command asks for it. */
export interface RequestedConfigFile extends Omit<ConfigFileToWrite, 'restoreFrom'> {
  /** The attempt whose backup the file is restored from; null if `content` is written. */
  readonly restoreAttemptId: string | null;
}

export interface RequestedCheckpoint extends Omit<CheckpointPolicy, 'damageStatedBy'> {
  readonly downgradeDamages: boolean;
  readonly timeoutMs: number;
  /** For a rollback: the attempt whose checkpoint it restores. */
  readonly restores: string | null;
  readonly restoreData: DataRestore;
}

/** A command that passed all checks that do not depend on the host. */
export interface UpgradeRequest {
  readonly attemptId: string;
  readonly operation: AgentOperation;

  readonly binaryName: string;

  readonly artifactKind: 'file' | 'image';
  readonly artifact: WantedArtifact;
  readonly configFiles: readonly RequestedConfigFile[];
  readonly driftPolicy: 'fail' | 'overwrite';
  /** The chain allows what was edited on the host to be shown, not only where. */
  readonly showDrift: boolean;
  /** What the data directory must have free at the stop. */
  readonly freeBytes: number;
  readonly budgets: ActionBudgets;
  /** The hooks, in order. */
  readonly hooks: readonly VendorHook[];
  /** The upgrade plan of the chain that this upgrade is for; null when it is for none. */
  readonly planName: string | null;
  /** A COMPENSATE applies even if the attempt was confirmed. */
  readonly undoConfirmed?: boolean;
  readonly purpose: Purpose;
  readonly ifDown: IfDown;
  /** Null: the chain data is neither saved nor restored. */
  readonly checkpoint: RequestedCheckpoint | null;
  /** How the health check will read the component; null for a rollback. */
  readonly healthProbes: HealthProbes | null;
  readonly preset?: string;
}

/** The specification's action timeouts. A start succeeds after ten seconds of uptime. */
export const DEFAULT_BUDGETS: ActionBudgets = {
  backupMs: 60_000,
  acquireMs: 300_000,
  verifyMs: 30_000,
  stopMs: 60_000,
  installMs: 30_000,
  configsMs: 30_000,
  reloadMs: 10_000,
  startMs: 30_000,
  stableMs: 10_000,
  toleratedRestarts: 0,
};

const ATTEMPT_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,199}$/;
const CHECKSUM = /^sha256:[0-9a-f]{64}$/;

const OPERATIONS: Readonly<Partial<Record<Operation, AgentOperation>>> = {
  [Operation.UPGRADE]: 'UPGRADE',
  [Operation.COMPENSATE]: 'COMPENSATE',
  [Operation.CONFIRM]: 'CONFIRM',
};

/**
 * Checks a command as it came from the wire.
 * @throws AgentError `invalid_payload` that names the field; nothing was touched then
 */
export function readCommand(command: Command): UpgradeRequest {
  if (command.type !== CommandType.UPGRADE && command.type !== CommandType.UPGRADE_WITH_HOOKS) {
    throw invalidPayload(
      'type',
      `this agent supports only COMMAND_TYPE_UPGRADE (${CommandType.UPGRADE}) and the one with hooks (${CommandType.UPGRADE_WITH_HOOKS}), not ${command.type}`,
    );
  }
  if (command.upgrade === undefined) throw invalidPayload('upgrade', 'the payload is missing');
  return readPayload(command.upgrade);
}

/** The UPGRADE stored in an attempt's record, which was validated when it arrived. */
export function recordedRequest({ payload, restart }: AttemptRecord): UpgradeRequest {
  const message = fromJson(UpgradePayloadSchema, payload);
  const forHalt = message.haltHeightDue ? 'halt_height_due' : 'halt_height';
  return { ...readPayload(message), ...(restart && { purpose: restart === 'reconnect' ? restart : forHalt }) };
}

/** @throws AgentError `invalid_payload` that names the field */
export function readPayload(payload: UpgradePayload): UpgradeRequest {
  const operation = OPERATIONS[payload.operation];
  if (operation === undefined) throw invalidPayload('operation', `${payload.operation} is not supported by this agent`);
  if (!ATTEMPT_ID.test(payload.attemptId)) {
    throw invalidPayload('attempt_id', `"${payload.attemptId.slice(0, 80)}" isn't a safe directory name`);
  }
  if (payload.binaryName === '') throw invalidPayload('binary_name', 'it is empty');
  return {
    attemptId: payload.attemptId,
    operation,

    binaryName: payload.binaryName,

    artifactKind: payload.artifact?.kind === ArtifactKind.IMAGE ? 'image' : 'file',
    artifact: readArtifact(payload),
    configFiles: [...readConfigFiles(payload), ...readConfigEdits(payload)],
    driftPolicy: payload.driftPolicy === DriftPolicy.OVERWRITE ? 'overwrite' : 'fail',
    showDrift: payload.showDrift,
    freeBytes: Number(payload.freeBytes || payload.presetFreeBytes),
    budgets: readBudgets(payload),
    checkpoint: readCheckpoint(payload),
    hooks: readHooks(payload.hooks),
    planName: payload.fork?.planName || payload.activation?.planName || null,
    ...(payload.undoConfirmed && { undoConfirmed: true }),
    purpose: purposeOf(payload),
    ifDown: ifDownOf(payload),
    preset: payload.preset,
    healthProbes: payload.healthProbes ?? null,
  };
}

function purposeOf({ fork, activation, undoesAttemptId }: UpgradePayload): Purpose {
  if (undoesAttemptId !== '') return 'rollback';
  return fork === undefined && activation === undefined ? 'upgrade' : 'fork';
}

/** An armed upgrade runs only once its node has been seen to halt. */
function ifDownOf({ ifDown, activation }: UpgradePayload): IfDown {
  if (activation !== undefined || ifDown === WireIfDown.HALTED) return 'halted';
  return ifDown === WireIfDown.NAMED ? 'named' : 'refuse';
}

function readConfigFiles({ configFiles, refuseFirstWrite }: UpgradePayload): RequestedConfigFile[] {
  if (configFiles.length > MAX_CONFIG_FILES) {
    throw invalidPayload('config_files', `${configFiles.length} files exceed the limit of ${MAX_CONFIG_FILES}`);
  }
  const total = configFiles.reduce((bytes, { content }) => bytes + content.length, 0);
  if (total > MAX_CONFIG_BYTES) {
    throw invalidPayload('config_files', `they total ${total} bytes; the limit is ${MAX_CONFIG_BYTES}`);
  }
  const paths = new Set<string>();
  return configFiles.map(({ path, content, lastWrittenChecksum, restoreAttemptId }, index) => {
    const field = `config_files[${index}]`;
    if (paths.has(path)) throw invalidPayload(`${field}.path`, `${path} is listed twice`);
    paths.add(path);
    if (lastWrittenChecksum !== '' && !CHECKSUM.test(lastWrittenChecksum)) {
      throw invalidPayload(`${field}.last_written_checksum`, "it isn't sha256: and 64 lower-case hex digits");
    }
    if (restoreAttemptId !== '' && (content.length > 0 || !ATTEMPT_ID.test(restoreAttemptId))) {
      throw invalidPayload(`${field}.restore_attempt_id`, 'it must name an attempt, and there must be no content');
    }
    return {
      path,
      content,
      checksum: checksumOf(content),
      lastWrittenChecksum: lastWrittenChecksum === '' ? null : lastWrittenChecksum,
      restoreAttemptId: restoreAttemptId === '' ? null : restoreAttemptId,
      ...(refuseFirstWrite && { refusesFirstWrite: true }),
    };
  });
}

function readCheckpoint({ checkpoint, undoesAttemptId, restoreData }: UpgradePayload): RequestedCheckpoint | null {
  if (checkpoint === undefined) return null;
  const { paths, exclude, signsInDatabase, damageStatedBy, timeoutMs } = checkpoint;
  const mode = [...CHECKPOINT_MODES, 'implied' as const].find((known) => known === checkpoint.mode);
  if (mode === undefined)
    throw invalidPayload('checkpoint.mode', `"${checkpoint.mode.slice(0, 80)}" is not supported by this agent`);
  if (paths.some((path) => path.split('/').some((name) => ['', '.', '..'].includes(name)))) {
    throw invalidPayload('checkpoint.paths', 'they must lie in the data directory; only agent.yaml may name others');
  }
  if (undoesAttemptId !== '' && !ATTEMPT_ID.test(undoesAttemptId))
    throw invalidPayload('undoes_attempt_id', 'it must name an attempt');
  return {
    mode,
    paths,
    exclude,
    signsInDatabase,
    restoreData,
    downgradeDamages: damageStatedBy !== '',
    timeoutMs: timeoutMs || DEFAULT_CHECKPOINT_MS,
    restores: undoesAttemptId || null,
  };
}

function readBudgets({ budgets }: UpgradePayload): ActionBudgets {
  const given = (name: keyof ActionBudgets) => budgets?.[name] || DEFAULT_BUDGETS[name];
  const names = Object.keys(DEFAULT_BUDGETS) as (keyof ActionBudgets)[];
  const read = Object.fromEntries(names.map((name) => [name, given(name)])) as Record<keyof ActionBudgets, number>;
  if (read.stableMs >= read.startMs) {
    throw invalidPayload('budgets.stable_ms', `${read.stableMs} ms must be less than start_ms, ${read.startMs} ms`);
  }
  return read;
}

/** The steps before the stop, if they ran before the attempt began. */
export type PreparedSteps = Pick<AttemptRecord, 'progress' | 'configDrifts'>;

/** A command that passed its checks, with the component that it is for. */
export interface AttemptCommand {
  readonly commandId: string;
  readonly deadlineAtMs: number;
  readonly request: UpgradeRequest;
  readonly payload: JsonValue;
  readonly component: Component;
  /** For a manual rollback: the attempt that it rolls back. */
  readonly undoes?: string;
  readonly afterRestore?: AttemptRecord['afterRestore'];
  /** What staging found under Cosmovisor, which may have switched since. */
  readonly stagedFork?: CosmovisorFork | null;
  readonly prepared?: PreparedSteps | null;
  /** Set if the component is armed for another attempt, which this one must not endanger. */
  readonly armed?: ArmedBeside | undefined;
}

export interface ArmedBeside {
  /** Of the armed release. */
  readonly checksum: string;
  /** Aborts when its swap is due. */
  readonly due: AbortSignal;
}

/** The command that began one of a record's operations, to continue it. */
export function recordedCommand(
  record: AttemptRecord,
  operation: UpgradeRequest['operation'],
  component: Component,
): AttemptCommand {
  const commanded = record.operations[operation];
  if (commanded === undefined) throw unknownAttempt(record.attemptId);
  return { ...commanded, request: { ...recordedRequest(record), operation }, payload: record.payload, component };
}
