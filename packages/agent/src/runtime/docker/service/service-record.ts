import { removeDurably } from '../../../host/atomic-file.ts';
import { bootId, type ProcessIdentity } from '../../../host/process-table.ts';
import { readTextIfThere } from '../../../host/read-if-there.ts';
import { writeStateJson } from '../../../host/record-file.ts';
import type { RestartPolicy } from '../api/container-inspect.ts';

/** What the agent has done to a container, which Docker does not record. */
export interface ServiceRecord {
  /** The operator's restart policy while the container is held; null when it isn't. */
  readonly heldPolicy: RestartPolicy | null;
  /**
   * A policy deferred until a container that was left stopped is started. With the policy, Docker would start a
   * container that never ran, although it leaves a stopped one alone.
   */
  readonly owedPolicy: { readonly containerId: string; readonly policy: RestartPolicy } | null;
  /** Main processes of this boot that must be gone before any start. */
  readonly processes: readonly ProcessIdentity[];
  /** The run of a container that was asked to stop, identified by Docker's start time. */
  readonly askedToStop: { readonly containerId: string; readonly startedAt: string } | null;
  /** Time of the latest deliberate start in milliseconds since 1970; null when there was none. */
  readonly startedAtMs: number | null;
  /**
   * What the container is created from again when it is removed while it is held: a backup, and the image that was
   * installed over it, null for the backup's own. `args` are set if they differ from the backup's.
   */
  readonly source?: {
    readonly backupDir: string;
    readonly image: string | null;
    readonly args?: readonly string[] | null;
  };
}

const EMPTY: ServiceRecord = {
  heldPolicy: null,
  owedPolicy: null,
  processes: [],
  askedToStop: null,
  startedAtMs: null,
};

/** Keeps the record in one file, replaced atomically and on disk when a change resolves. */
export class ServiceRecordFile {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Drops the processes of an earlier boot, whose pids may have been reused. */
  async read(): Promise<ServiceRecord> {
    const text = await readTextIfThere(this.#path);
    if (text === null) return EMPTY;
    const { bootId: boot, ...record } = JSON.parse(text) as ServiceRecord & { readonly bootId: string };
    return boot === (await bootId()) ? record : { ...record, processes: [] };
  }

  async change(changes: Partial<ServiceRecord>): Promise<void> {
    await writeStateJson(this.#path, { ...(await this.read()), ...changes, bootId: await bootId() });
  }

  async remove(): Promise<void> {
    if ((await readTextIfThere(this.#path)) !== null) await removeDurably(this.#path);
  }
}
