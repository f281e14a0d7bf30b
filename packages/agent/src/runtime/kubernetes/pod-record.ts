import { readJson, writeStateJson } from '../../host/record-file.ts';
import { oneAtATime } from '../../host/timers.ts';

export interface PodImage {
  /** As a pod's spec names it, with the digest. */
  readonly reference: string;
  readonly digest: string;
}

/** What the agent knows about one container of a pod that Kubernetes does not show. */
export interface PodRecord {
  readonly held: boolean;
  /** How the coming stop is made. Null outside an upgrade and after its start, so an undo stops in place. */
  readonly method: 'evict' | 'in_place' | null;
  /** The image that the next start runs. Null while the pod itself shows what is installed. */
  readonly installed: PodImage | null;
  /** The container's image before it was stopped in place. */
  readonly parkedFrom: string | null;
  /** The pod's restart count at the agent's last start in place, which Kubernetes counts as a restart. */
  readonly startedAs: { readonly podUid: string; readonly restartCount: number } | null;
  /** Images that were pulled, with the ID that the kubelet gives each. `isKept`: its pull pod must stay. */
  readonly pulls: readonly (PodImage & { readonly imageId: string; readonly isKept: boolean })[];
}

export const EMPTY_RECORD: PodRecord = {
  held: false,
  method: null,
  installed: null,
  parkedFrom: null,
  startedAs: null,
  pulls: [],
};

/** A JSON record on the agent's volume. Changes are made one at a time. */
export class RecordFile<T extends object> {
  readonly #path: string;
  readonly #empty: T;
  readonly #inTurn = oneAtATime();

  constructor(path: string, empty: T) {
    this.#path = path;
    this.#empty = empty;
  }

  async read(): Promise<T> {
    return (await readJson<T>(this.#path)) ?? this.#empty;
  }

  change(fields: Partial<T> | ((now: T) => Partial<T>)): Promise<void> {
    return this.#inTurn(async () => {
      const now = await this.read();
      const next = { ...now, ...(typeof fields === 'function' ? fields(now) : fields) };
      if (JSON.stringify(next) !== JSON.stringify(now)) await writeStateJson(this.#path, next);
    });
  }
}
