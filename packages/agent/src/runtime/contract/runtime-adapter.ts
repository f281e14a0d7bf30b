import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import { AgentError } from '../../errors/agent-error.ts';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import type { HookRunner } from './hook-contract.ts';
import type { DefinitionChange, ServiceDefinition } from './service-definition.ts';

/**
 * How one runtime (systemd, Docker, Kubernetes or plain processes) performs the actions (spec "RuntimeAdapter Interface").
 *
 * The conformance suite checks that every method of every adapter is:
 * - Idempotent: it reaches the same state when repeated, also after a crash in the middle.
 * - Atomic when it replaces something: a reader sees the old or the new state, even after a power loss.
 * - Verified: it resolves only when the host shows the result, and otherwise rejects with a `RuntimeError` that says
 *   what to do. It never swallows an error or reports from memory.
 * - Cancelable: it stops early when `signal` aborts, in a state that its action's undo can handle.
 */
export interface RuntimeAdapter {
  readonly runtimeType: 'systemd' | 'docker' | 'process' | 'kubernetes';
  readonly artifactKind: 'file' | 'image';
  /** The node's data is on another machine, so the component's `dataDir` holds only the agent's files. */
  readonly isDataRemote?: boolean;
  /** Runs hooks the way this runtime runs the node. */
  readonly hooks: HookRunner;
  /** A container's arguments and Compose files; absent for other runtimes. */
  readonly definition?: ServiceDefinition;

  /** The unit, container or process name, for messages. */
  serviceName(): string;

  /**
   * Installs what the hold needs (the systemd drop-in, or the process supervisor). Called when the agent joins and at
   * every start. Idempotent; never starts, stops or restarts a service that an operator has stopped.
   */
  prepare(): Promise<void>;
  /** Removes what `prepare` installed, including the hold. The service is unaffected. Idempotent. */
  leave(): Promise<void>;

  /**
   * Checks for problems, other than with the artifact, that would otherwise appear only after the stop: a service that
   * can't be started or stopped, or another instance writing to the data directory. Changes nothing.
   * @param next what will be installed; a rollback may leave behind what the newer release has written
   * @throws RuntimeError with the reason
   */
  requireReady(next?: WantedArtifact): Promise<void>;
  /** Only the check for another instance, where the others are too slow for a halted chain. */
  requireOnlyInstance?(): Promise<void>;
  /** Warnings for the operator about anything that could interfere with an upgrade or reinstall an old version. */
  warnings(): Promise<readonly string[]>;

  /** What the host shows now. Never cached. */
  status(): Promise<RuntimeStatus>;
  /** `otherInstances` of the status, for a runtime that finds them too slowly to look at every call. */
  otherInstances?(status: RuntimeStatus): Promise<readonly string[]>;
  /** `held` of the status, for a runtime that can tell it much faster. It is asked while the node is down. */
  isHeld?(): Promise<boolean>;

  /**
   * Starts the service and resolves once its main process has run for `stableMs`, after at most `toleratedRestarts`
   * restarts. It first checks that no earlier instance is alive, resets failure counters and removes the hold.
   * Idempotent: a running service is only watched until it is stable. The caller checks which artifact runs.
   * @throws RuntimeError `start_failed` with the cause, `fence_violated` when an earlier instance still lives
   */
  start(options: StartOptions): Promise<void>;

  /**
   * Asks the service to stop and waits until its processes (by pid and start time) are gone. Never kills. Idempotent:
   * resolves immediately if it is stopped. The caller sets the hold first, so that the service does not restart.
   * @param isByHand an operator wants it down, so an earlier exit no longer counts as `crashed`, even after a hold
   * @throws RuntimeError `stop_overrun` if the signal aborts first; the stop then continues in the background
   */
  stop(signal: AbortSignal, isByHand?: boolean): Promise<void>;

  /**
   * Waits until every process of the service has exited, after a `stop_overrun`. The signal aborts only the wait, never
   * the process.
   */
  waitUntilGone(signal: AbortSignal): Promise<void>;

  /**
   * Writes and fsyncs the marker that keeps the service stopped, even across a power loss. Idempotent.
   * @param purpose `stays_down`: the agent will not start it, so a start that the marker blocks must fail with an error
   */
  hold(purpose?: 'stays_down'): Promise<void>;
  /**
   * For a runtime whose hold cannot refuse a start, and which stops such a service again to change its files. Sets what
   * is called before that stop.
   */
  onStartInHold?(listener: () => Promise<void>): void;
  /** Removes the marker, just before a deliberate start. Idempotent. */
  release(): Promise<void>;

  /**
   * The checks of a release that need no download. Changes nothing.
   * @returns notes for the plan
   * @throws RuntimeError with the reason
   */
  checkArtifact?(
    artifact: WantedArtifact,
    options: Pick<AcquireOptions, 'signal' | 'backupDirs'>,
  ): Promise<readonly string[]>;
  /** What the installed binary prints in a trial run with these arguments; null for a script, and if it fails. */
  installedOutput?(args: readonly string[], signal: AbortSignal): Promise<string | null>;
  /** The installed files that a release's listed files replace, with symlinks resolved. */
  listedPaths?(artifact: WantedArtifact): string[];
  /** Adds what a release of several files will replace to the backup. Only the download shows which files those are. */
  backUpReplaced?(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void>;
  /** Repeats `backUpReplaced` if a file that it copied has been edited since. */
  refreshBackup?(artifact: WantedArtifact, backupDir: string, signal: AbortSignal): Promise<void>;
  /**
   * Takes the lock that the attempt's install or restore needs, if any, and keeps it until that has run. Idempotent.
   * @throws RuntimeError `package_failed` after the longest wait
   */
  lockInstaller?(backupDir: string, wait: LockWait): Promise<void>;
  unlockInstaller?(): Promise<void>;
  /** Reserves everything that restoring this backup and starting the service would write. Called before the stop. */
  reserveForRollback?(reserve: ReserveBuilder, attempt: ReservedAttempt): Promise<void>;
  /**
   * A text that changes with the acquired artifact and with anything that the attempt's backup has copied. It reads no
   * large file, so it can show at a fork that an earlier verification and backup still hold. Null if that cannot be told.
   */
  fingerprint?(handle: ArtifactHandle, configPaths: readonly string[], backupDir: string): Promise<string | null>;
  /** Does the slow preparations of `stop` ahead of it, or takes them back if the service runs. Idempotent. */
  expectStop?(isExpected: boolean): Promise<void>;
  /** Deletes the files that an install has moved aside. It is called after the start, to keep it out of the downtime. */
  removeReplaced?(): Promise<void>;

  /** Downloads and hashes the artifact, to a location from which a rename can install it. */
  acquireArtifact(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle>;
  /** The artifact, if it is already downloaded with the right checksum; otherwise null. */
  findAcquiredArtifact(artifact: WantedArtifact): Promise<ArtifactHandle | null>;
  /** Removes an acquired artifact that was not installed. Idempotent. */
  discardArtifact(artifact: WantedArtifact): Promise<void>;
  /**
   * The paths that hold an acquired artifact and that the next one would take over, the place of a single file first.
   * Absent if the runtime keeps several artifacts side by side.
   */
  downloadPaths?(artifact: WantedArtifact): Promise<string[]>;

  /**
   * Checks the checksum, the platform and that it can run, before the stop. Safe to repeat.
   * @returns what the new binary printed; null unless it had a trial run that exited with 0
   * @throws RuntimeError `checksum_mismatch`, `wrong_platform`, `not_executable`
   */
  verifyArtifact(handle: ArtifactHandle, signal: AbortSignal): Promise<string | null>;

  /** Whether the installed artifact has this checksum. */
  isArtifactInstalled(installedChecksum: string): Promise<boolean>;
  /**
   * Replaces the installed artifact with the acquired one by a rename, and keeps the owner and mode.
   * @param backupDir the attempt's complete backup; the directory is named after the attempt's id
   */
  installArtifact(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void>;

  /** The checks of `backupState`, such as for free space. Changes nothing. @throws RuntimeError with the reason */
  checkBackup?(backupDir: string, configPaths: readonly string[]): Promise<void>;
  /** Copies what an undo needs to `backupDir`, and fsyncs `manifest.json` last (spec "Backup Directory"). */
  backupState(
    backupDir: string,
    configPaths: readonly string[],
    signal: AbortSignal,
    next?: WantedArtifact,
  ): Promise<void>;
  /** Whether the backup is complete: it has a manifest and every checksum matches. */
  isBackedUp(backupDir: string): Promise<boolean>;
  /**
   * Removes a backup that is no longer needed, after anything that only its restore would use. The service is
   * unaffected. Idempotent.
   */
  removeBackup(backupDir: string): Promise<void>;
  /**
   * Restores the artifact, but not the configs, by a rename. It runs the three-way check first and hashes the result.
   * @throws RuntimeError `backup_corrupt`
   */
  restoreArtifact(backupDir: string, signal: AbortSignal): Promise<void>;

  /** Replaces a config file atomically; an existing one keeps owner and mode, a new one gets 0644. */
  writeConfig(path: string, content: Uint8Array): Promise<void>;
  /** Whether the file's SHA-256 is the expected one (`sha256:<hex>`). */
  isConfigWritten(path: string, expectedChecksum: string): Promise<boolean>;
  /** `sha256:<hex>` of a config file as it is now; null when it isn't there. */
  configChecksum(path: string): Promise<string | null>;
  /** A config file as it is now; null when it isn't there or is larger than `maxBytes`. */
  readConfig(path: string, maxBytes: number): Promise<Uint8Array | null>;
  /** Restores a config from the backup, or removes it if it did not exist before. */
  restoreConfig(backupDir: string, path: string): Promise<void>;

  /** Makes the runtime read changed definitions (`systemctl daemon-reload`); a no-op where there are none. */
  reloadDaemon(signal: AbortSignal): Promise<void>;

  /**
   * The attempt passed its health check, so anything that only an undo needs may go (Docker's unused images).
   * @param armedChecksum a release that waits for its fork, and stays
   */
  confirm(backupDir: string, armedChecksum?: string): Promise<void>;

  /** Last lines of the service's log since its latest start, oldest first. */
  logTail(maxLines: number): Promise<string[]>;
}

export interface RuntimeStatus {
  /** `waiting_restart`: it exited and the runtime will restart it (systemd's auto-restart), so it is meant to run. */
  readonly state: 'running' | 'starting' | 'stopping' | 'waiting_restart' | 'stopped';
  /** The operator wants it to run: running, starting or waiting for a restart. */
  readonly wantedRunning: boolean;
  readonly mainPid: number | null;
  /** The marker of `hold()` exists, so the service can't start automatically. */
  readonly held: boolean;
  /** It runs because somebody has started it in spite of the hold. */
  readonly wasStartedInHold?: boolean;
  /** Clock ticks since boot, /proc/<pid>/stat field 22. With the pid, it identifies a process uniquely. */
  readonly mainPidStartedAt: number | null;
  /** For a process on another machine, whose pid and ticks only identify it: milliseconds since the epoch. */
  readonly startedAtMs?: number;
  readonly restarts: number;
  /** `sha256:<hex>` of /proc/<pid>/exe of a process of the service, or the image digest; null when nothing runs. */
  readonly runningChecksum: string | null;
  /** `sha256:<hex>` of the installed file or digest of the container's image; null when nothing is installed. */
  readonly installedChecksum: string | null;
  /** A container's image reference, if it is known to come from a registry. */
  readonly image?: string;
  /**
   * The node exited on its own, even if its wrapper lives on, and has not been stopped or started since.
   */
  readonly crashed?: boolean;
  /** When the run began that has crashed, in epoch milliseconds. Only from a runtime that remembers a crash across a boot. */
  readonly endedRunBeganAtMs?: number;
  /** It has ended without counting as a crash, and no request to stop it was seen. */
  readonly exited?: boolean;
  /** Its last exit, if the service's definition forbids a restart after it. */
  readonly declaredStop?: string;
  /** Whether the runtime starts it at boot. `none`: it does not, and has no switch for that. Absent if unknown. */
  readonly autostart?: 'enabled' | 'disabled' | 'none';
  /** The other units that are stopped and started with it; absent if there are none. */
  readonly companions?: readonly (RuntimeStatus & { readonly unit: string })[];
  /**
   * The node's own process, which under a wrapper is not the main one. Null while only a wrapper runs, and absent if
   * the runtime cannot identify it.
   */
  readonly nodeProcess?: { readonly pid: number; readonly startedAt: number } | null;
  /** It is starting and has not reported readiness yet (systemd's `activating`). It may be migrating its data. */
  readonly activating?: boolean;
  /** Other running instances of the service, such as a backup container that someone started. */
  readonly otherInstances?: readonly string[];
  /** The runtime's own health check; absent when the service has none. */
  readonly healthCheck?: { readonly status: 'starting' | 'healthy' | 'unhealthy'; readonly startPeriodMs: number };
}

export interface LockWait {
  readonly longestMs: number;
  /** Called after each failed try. It may throw to end the wait. */
  readonly onWait: (note: string) => void;
  /** What the coming stop is for; absent in an undo. */
  readonly beforeStop?: { readonly artifact: WantedArtifact; readonly purpose: Purpose };
}

export interface StartOptions {
  readonly signal: AbortSignal;
  /** How long the main process must stay the same. */
  readonly stableMs: number;
  /**
   * How many restarts by the runtime are allowed before the start fails; default 0. The stable time restarts after
   * each. For nodes that exit until a chain condition holds.
   */
  readonly toleratedRestarts?: number;
  /** If the signal aborts while the service is `activating`, resolve and leave it running instead of failing. */
  readonly leaveActivating?: boolean;
}

export interface WantedArtifact {
  readonly name: string;
  /** Empty if unknown, as in a rollback. The artifact can then come only from a backup. */
  readonly url: string;
  /** `sha256:<hex>` of the downloaded file, or the image digest. */
  readonly checksum: string;
  /** Member of an archive to install; null for a plain file. */
  readonly member: string | null;
  /** `sha256:<hex>` of what gets installed, when it is known before: a member differs from its archive. */
  readonly installedChecksum?: string;
  /** Where a detached signature of the downloaded file is. */
  readonly signature?: SignatureSource;
  /** Keys, one of which must have signed it; absent if none is required. The agent's configuration overrides them. */
  readonly signedBy?: readonly string[];
  /** How many of those keys must have signed; absent means one. */
  readonly signatureThreshold?: number;
  /** How the new binary is tested before the stop. If absent, it is asked for its version and any response passes. */
  readonly dryStart?: { readonly args: readonly string[]; readonly timeoutMs: number };
  /** The arguments with which its preset's client prints its version. */
  readonly versionArgs?: readonly string[] | undefined;
  /** Installs this version at its own path and points the symlink to it. If absent, the symlink is followed. */
  readonly release?: WantedRelease;
  /** The version as a directory's name. Set if the manifest leaves it to the host whether a symlink is followed. */
  readonly versionName?: string;
  /** What the download installs; if absent, the download decides. */
  readonly layout?: 'file' | 'directory' | 'package';
  /** Further files that are replaced together with the binary; absent if there are none. */
  readonly files?: readonly WantedFile[];
  /** Files of a release directory that were edited on the host may be replaced. */
  readonly overwritesEdits?: boolean;
  /** For an image: what else changes in the service's definition. */
  readonly definition?: DefinitionChange;
}

export interface WantedFile {
  /** Relative to the binary's directory, or absolute. */
  readonly path: string;
  /** Empty, like `checksum`, for a member of the artifact's own archive. */
  readonly url: string;
  readonly checksum: string;
  readonly member: string | null;
  readonly signature?: WantedArtifact['signature'];
}

export interface WantedRelease {
  /** Safe as the name of a file, e.g. `v1.2.0`, or the name of a Cosmos upgrade. */
  readonly name: string;
  /** Reuses any existing release with the right checksum, whatever its name. Used for rollbacks. */
  readonly anyWithContent: boolean;
  /** Holds the releases, instead of `releases_dir`. Never from the wire. */
  readonly directory?: string;
  /** Allows replacing a different binary at the release path, left by a failed fork. */
  readonly replacesOther?: boolean;
}

/** An attempt whose artifact is acquired and whose backup is complete. */
export interface ReservedAttempt {
  readonly artifact: WantedArtifact;
  readonly backupDir: string;
  readonly signal: AbortSignal;
}

export interface AcquireOptions {
  readonly signal: AbortSignal;
  /** The time until the signal aborts, if known. */
  readonly budgetMs?: number;
  /** Backups that may contain the artifact. They are searched before the network. */
  readonly backupDirs: readonly string[];
  readonly onProgress: (progress: { receivedBytes: number; totalBytes: number | null }) => void;
}

export interface ArtifactHandle {
  readonly artifact: WantedArtifact;
  /** A file next to the install path, or an image reference. */
  readonly location: string;
  /** Set for a release of several files, whose location is its staging directory. */
  readonly kind?: 'tree' | 'package';
  /** Checksum of what gets installed; differs from `artifact.checksum` for a member of an archive. */
  readonly installedChecksum: string;
}

/** A runtime operation failed; `message` is shown to the operator. */
export class RuntimeError extends AgentError {}

/** A runtime on another machine did not answer. Its adapter may still know the status. */
export class RuntimeOutage extends RuntimeError {}

/** The runtime has no usable definition of the service. Its processes may still run. */
export class ServiceUnloaded extends RuntimeError {
  readonly isDown: boolean;

  constructor(message: string, isDown: boolean) {
    super('unit_not_loaded', message);
    this.isDown = isDown;
  }
}

/** An operator has masked the service. */
export class ServiceMasked extends ServiceUnloaded {}

/** The container is gone, which is how `compose down` stops a node. */
export class ServiceRemoved extends RuntimeError {
  constructor(message: string) {
    super('container_not_found', message);
  }
}

/** Whether a failure to read a status shows that the service is down, and that its runtime cannot start it. */
export function isGone(error: unknown): boolean {
  return error instanceof ServiceRemoved || (error instanceof ServiceUnloaded && error.isDown);
}

/** Whether the service is anything but stopped by an operator. */
export function isMeantToRun({ wantedRunning, crashed }: RuntimeStatus): boolean {
  return wantedRunning || crashed === true;
}

/** Where the signature of a download is published. */
export interface SignatureSource {
  readonly format: 'minisign' | 'cosign_bundle' | 'openpgp';
  readonly url: string;
  /** The checksum list that the signature covers. Absent: it covers the download, or is a clear-signed list. */
  readonly checksumsUrl?: string | undefined;
}

/** The checksum that the host reports once the artifact is installed; null if only the download can tell. */
export function knownChecksum({ checksum, member, files, installedChecksum }: WantedArtifact): string | null {
  return installedChecksum ?? (member === null && files === undefined ? checksum : null);
}
