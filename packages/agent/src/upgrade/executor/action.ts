import type { HealthProbes, Probe } from '@hoodcloud/contracts/wire/agent-v1';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import type { RunIntent } from '@hoodcloud/domain/guards/run-intent';
import type { UpgradeStepName } from '@hoodcloud/domain/state/upgrade-phase';
import type { Checkpoints } from '../../checkpoint/checkpoints.ts';
import type { FileEdit } from '../../config-edits/formats/config-syntax.ts';
import type { DoubleSignCheck } from '../../lifecycle/double-sign-check.ts';
import type { KeyWatch, ManagedService } from '../../lifecycle/managed-service.ts';
import type { StateFile } from '../../lifecycle/state-file.ts';
import type { IfDown } from '../../lifecycle/stop-service.ts';
import type { StartBudgets } from '../../lifecycle/watch-node.ts';
import type { ComponentProbes } from '../../probes/component-probes.ts';
import type { RuntimeAdapter, RuntimeStatus, WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import type { NodeMove } from '../../state/node-move.ts';
import type { AttemptProgress } from './attempt-progress.ts';

/** A config that was edited on the host since the agent last wrote it, or that the agent never wrote. */
export interface ConfigDrift {
  readonly path: string;
  /** The lines of the host's file that differ, e.g. `3-4, 10`; empty if unknown. */
  readonly places: string;
  /** Unified diff from the last written content to the current one; empty unless the chain allows reporting it. */
  readonly diff: readonly string[];
  /** The upgrade overwrote the edit. */
  readonly overwritten: boolean;
  /** No upgrade had written the file, so `places` and `diff` compare it with the new content. */
  readonly firstWrite?: boolean;
}

/** How config drift is reported. */
export interface DriftReporting {
  readonly showDiff: boolean;
  /** The content that the agent last wrote; null if no attempt record has it any more. */
  readonly lastWritten: (path: string, checksum: string) => Promise<Uint8Array | null>;
  readonly report: (drift: ConfigDrift) => void;
}

/** One primitive of an upgrade (spec "UpgradeAction Interface"): what happens; the adapter knows how. */
export interface UpgradeAction {
  readonly name: UpgradeStepName;
  /** The timeout in milliseconds, from the chain's settings. */
  readonly timeoutMs: (params: Pick<ActionParams, 'budgets'>) => number;
  /** Whether the host already shows the result; then it is not executed, and not undone either. */
  readonly isAlreadyDone: (params: ActionParams) => Promise<boolean>;
  /**
   * True if a crash during the action leaves nothing to undo. Its intent is then saved with the next action's, because
   * a separate write would only add downtime.
   */
  readonly leavesNothingInDoubt?: (params: Pick<ActionParams, 'configFiles' | 'runtime'>) => boolean;
  /**
   * The checks of `execute` that need no download and change nothing. A plan runs only these, so `execute` must run the
   * same ones before it changes anything.
   * @throws AgentError to refuse the upgrade
   */
  readonly check?: (params: ActionParams) => Promise<Findings>;
  /**
   * What must hold at the moment of `execute`. It may wait, outside the action's timeout and in the phase `PREPARING`.
   * @throws AgentError to refuse; the action has then not begun, and is not undone
   */
  readonly precondition?: (params: ActionParams) => Promise<void>;
  readonly execute: (params: ActionParams) => Promise<void>;
  /** `execute` may do harm if it runs twice, so an outage fails it. */
  readonly runsOnce?: boolean;
  /** Safe when `execute` ran fully, partly, twice or not at all. A no-op says why. */
  readonly compensate: (params: ActionParams) => Promise<void>;
  /**
   * The undo's timeout in milliseconds, by default the action's. It is `null` for an undo that waits for a stopping
   * process, which must not be cut short. That undo must set its own timeouts for its other work.
   */
  readonly undoTimeoutMs?: (params: Pick<ActionParams, 'budgets'>) => number | null;
  /** Undone after all other actions, so that the service starts only once everything is restored. */
  readonly undoneLast?: boolean;
  /** Its undo only deletes leftovers, so a disk that prevents it does not keep the service down. */
  readonly undoOnlyCleansUp?: boolean;
}

/** What a check found that does not prevent the upgrade. A plan shows it. */
export interface Findings {
  readonly notes?: readonly string[];
  /** The files that would change, each with a unified diff in which secrets are masked; empty if it may not be shown. */
  readonly configs?: readonly { readonly path: string; readonly diff: string }[];
}

/** An action's input. Earlier state comes from the attempt's record or the host, never from memory. */
export interface ActionParams {
  readonly runtime: RuntimeAdapter;
  readonly service: ManagedService;
  readonly ifDown: IfDown;
  readonly doubleSignCheck?: DoubleSignCheck | undefined;
  readonly artifact: WantedArtifact;
  readonly configFiles: readonly ConfigFileToWrite[];
  readonly driftPolicy: 'fail' | 'overwrite';
  readonly driftReporting: DriftReporting;
  readonly probes?: ComponentProbes | undefined;
  /** The Ethereum validators of the whole node; null if nothing names them. */
  readonly validatorKeys?: (() => Promise<readonly string[] | null>) | undefined;
  readonly hostDifferences?: (() => Promise<readonly HostDifference[]>) | undefined;
  /** The attempt saves the chain data, or has to restore it. */
  readonly takesCheckpoint?: boolean;
  /** Whether the new release has been started, and the old one cannot run after it. */
  readonly isOneWay?: () => Promise<boolean>;
  /** Chooses the guards. The staging or plan of a fork has `arming`, and only its swap has `fork`. */
  readonly purpose: Purpose;
  /** What the health check will need; absent for a rollback. */
  readonly healthProbes?: HealthProbes | undefined;
  /** The name of the preset that the component follows; empty or absent if it has none, and for a rollback. */
  readonly preset?: string | undefined;
  /** `{data_dir}/.upgrade-backup/{attempt_id}` */
  readonly backupDir: string;
  /** Backups of earlier attempts, newest first. */
  readonly earlierBackupDirs: readonly string[];
  /** What the new version needs free for its migration; absent if nothing is stated. `dataDir` is null for a pod. */
  readonly freeSpace?: { readonly dataDir: string | null; readonly bytes: number };
  readonly budgets: ActionBudgets;
  /** The service's state before the upgrade, recorded first. */
  readonly before: BeforeState;
  /** Checksum of what gets installed, as soon as it is known: an archive's member differs from the archive. */
  readonly installedChecksum: string | null;
  /**
   * The record has this action's intent but no result, so the agent died or lost the runtime during it. The host may show half-done work,
   * and someone may have started the node since.
   */
  readonly inDoubt: boolean;
  /** In an undo: how long ago the action itself began. */
  readonly elapsedMs?: number;
  /** Keeps what an action learned in the attempt's record, written with the action's result. */
  readonly learn: (
    learned: Partial<
      Pick<AttemptProgress, 'installedChecksum' | 'trialOutput' | 'wasStarted' | 'failedStart' | 'rewrittenConfigs'>
    >,
  ) => void;
  /** Aborts at the action's timeout. */
  readonly signal: AbortSignal;
  readonly onProgress: (progressPct: number, note: string) => void;
  /** Adds a fact about the undo to the attempt's error message. */
  readonly noteUndo?: (note: string) => void;
}

/** One way in which the component's service contradicts agent.yaml. */
export interface HostDifference {
  readonly text: string;
  /** The port in agent.yaml, if it is about an endpoint. */
  readonly port?: number | undefined;
  /** The path in agent.yaml that the unit's command lacks, if it is about one. */
  readonly inUnit?: { readonly unit: string; readonly path: string } | undefined;
  /** What cannot work meanwhile. `probe`: the same as `health`, unless the node is only slow to open its port. */
  readonly breaks?: 'install' | 'health' | 'probe' | 'checkpoint' | undefined;
}

export interface ConfigFileToWrite {
  readonly path: string;
  /** The backup directory to restore the file from, instead of writing `content`. */
  readonly restoreFrom?: string;
  /** The keys to change in the file on the host, instead of writing `content`. */
  readonly edit?: FileEdit;
  /** The file is not replaced if it exists and no upgrade has written it. */
  readonly refusesFirstWrite?: boolean;
  readonly content: Uint8Array;
  /** `sha256:<hex>` of `content`. */
  readonly checksum: string;
  /** The checksum of what the agent last wrote there; null if it never did. */
  readonly lastWrittenChecksum: string | null;
}

/** Times in milliseconds. Defaults are the specification's. */
export interface ActionBudgets extends StartBudgets {
  readonly backupMs: number;
  readonly acquireMs: number;
  readonly verifyMs: number;
  readonly stopMs: number;
  readonly installMs: number;
  readonly configsMs: number;
  readonly reloadMs: number;
}

export interface BeforeState
  extends Pick<RuntimeStatus, 'mainPid' | 'mainPidStartedAt' | 'installedChecksum' | 'runningChecksum'> {
  /** The run intent as the attempt began. No start depends on it, except under an earlier agent that takes over. */
  readonly wantedRunning: boolean;
  /**
   * It had crashed or was crash-looping, so an undo cannot be expected to get it running. Absent in records of 0.1.0.
   */
  readonly crashed?: boolean;
}

export function configPathsOf({ configFiles }: Pick<ActionParams, 'configFiles'>): string[] {
  return configFiles.map(({ path }) => path);
}

/** One component of the node as the agent's own configuration has it, with the adapter for its runtime. */
export interface Component {
  /** For its reports. */
  readonly intent?: StateFile<RunIntent> | undefined;
  /** Absent for the agent itself, which stays when its node moves. */
  readonly move?: NodeMove | undefined;
  readonly binaryName: string;
  readonly runtime: RuntimeAdapter;
  /** Its backups are kept in `{dataDir}/.upgrade-backup`. */
  readonly dataDir: string;
  /** Absent where the agent upgrades itself. */
  readonly checkpoints?: Checkpoints;
  /** `backup_dir`, which takes the place of the data directory for backups. */
  readonly backupHome?: string | undefined;
  readonly doubleSignCheck?: DoubleSignCheck | undefined;
  readonly keys?: KeyWatch | undefined;
  /** Absent where nothing reads the node, as in a local rollback. */
  readonly probes?: ComponentProbes;
  readonly validatorKeys?: ActionParams['validatorKeys'];
  /** Compares its service with agent.yaml; absent where they cannot differ. */
  readonly hostDifferences?: ActionParams['hostDifferences'];
  /** Chosen by the profile's probes; null if one moment is as good as another. */
  readonly momentWait?: (probes: readonly Probe[]) => MomentWait | null;
}

/** Resolves when the node should be stopped. It rejects if the node cannot be read, or when the signal aborts. */
export type MomentWait = (waiting: MomentWaiting) => Promise<void>;

export interface MomentWaiting {
  readonly signal: AbortSignal;
  /** The time until the signal aborts at the latest. */
  readonly leftMs: () => number;
  /** Shows what is awaited, such as `it has proposed block 7`. It may be called at every poll. */
  readonly report: (event: string) => void;
}
