import type { AcquireOptions, RuntimeAdapter, WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';

/** How a test artifact behaves when it runs; `slow_to_stop` stays after its stop signal until `letStop`. */
export type ArtifactBehaviour = 'runs' | 'crashes' | 'slow_to_stop';

/** One service on a real or fake host. A working artifact is installed, and the service is not started. */
export interface ConformanceService {
  /** A new adapter on the same service, as a restarted agent has it. */
  readonly adapter: () => RuntimeAdapter;
  readonly installedChecksum: string;
  /** Creates a unique artifact and offers it for download. */
  readonly offer: (behaviour: ArtifactBehaviour) => Promise<WantedArtifact>;
  /** An existing config with a mode of its own, and one that doesn't exist. */
  readonly configPath: string;
  readonly newConfigPath: string;
  readonly forbiddenPath: string;
  /** A config's content and permission bits, read from the host; null if it doesn't exist. */
  readonly readConfig: (path: string) => Promise<{ content: string; mode: number } | null>;
  readonly backupDir: string;
  /** Damages the binary's copy in a backup. */
  readonly damageBackup: (backupDir: string) => Promise<void>;
  /** Pids of all running instances, read from the host and not through the adapter. */
  readonly livePids: () => Promise<number[]>;
  /** Lets a `slow_to_stop` artifact exit. */
  readonly letStop: () => Promise<void>;
  /** Crashes the main process. */
  readonly crash: () => Promise<void>;
  readonly dispose: () => Promise<void>;
}

/** The fixture of one contract test. */
export interface ContractScene {
  readonly service: ConformanceService;
  readonly adapter: RuntimeAdapter;
  /** The timeout for anything that is expected to happen, in milliseconds. */
  readonly patienceMs: number;
  readonly soon: () => AbortSignal;
  readonly start: () => Promise<void>;
  /** Acquires and installs a new artifact while the service is stopped, as an attempt with a backup of its own. */
  readonly install: (behaviour: ArtifactBehaviour, backupDir?: string) => Promise<WantedArtifact>;
  /** Backs up the artifact and both configs to the service's backup directory. */
  readonly backUp: () => Promise<void>;
  readonly newBackupDir: () => string;
  readonly acquireOptions: (backupDirs?: readonly string[]) => AcquireOptions;
}

/** One requirement of the contract in `runtime-adapter.ts`, and the test for it. */
export interface ContractCase {
  readonly says: string;
  readonly holds: (scene: ContractScene) => Promise<void>;
}
