import type { Checkpoints } from '../../checkpoint/checkpoints.ts';
import type { ComponentProbes } from '../../probes/component-probes.ts';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionParams } from './action.ts';

/** One component of the node as the agent's own configuration has it, with the adapter for its runtime. */
export interface Component {
  readonly binaryName: string;
  readonly runtime: RuntimeAdapter;
  /** Its backups are kept in `{dataDir}/.upgrade-backup`. */
  readonly dataDir: string;
  /** Absent where the agent upgrades itself. */
  readonly checkpoints?: Checkpoints;
  /** `backup_dir`, which takes the place of the data directory for backups. */
  readonly backupHome?: string | undefined;
  /** Absent where nothing reads the node, as in a local rollback. */
  readonly probes?: ComponentProbes;
  /** Compares its service with agent.yaml; absent where they cannot differ. */
  readonly hostDifferences?: ActionParams['hostDifferences'];
}
