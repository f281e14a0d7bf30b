import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CheckpointMethod } from '@hoodcloud/domain/plan/checkpoint-policy';
import { removeDurably, renameDurably, replaceFile, syncFolder } from '../host/atomic-file.ts';
import { namesInFolder, readTextIfThere } from '../host/read-if-there.ts';
import { parseJson } from '../host/record-file.ts';
import { lstatIfThere } from './pinned-directory.ts';
import type { Scope } from './scope.ts';

/**
 * partial → ready → clearing → filling → restored → spent. A restore first clears the live data into `replaced`, and
 * then fills its place from `saved`. `unfilling` and `unclearing` lead back from `restored` to `ready`. The files of a
 * `spent` or `dropped` checkpoint are garbage; `spent` remembers that the restore took place.
 */
const STATES = [
  'partial',
  'ready',
  'clearing',
  'filling',
  'restored',
  'unfilling',
  'unclearing',
  'spent',
  'dropped',
] as const;
export type CheckpointState = (typeof STATES)[number];

const PROMISED = 'promised';
const MOST_PROMISES = 50;

export interface CheckpointFacts {
  readonly attemptId: string;
  readonly scope: Scope;
  /** The checksum of the release that wrote the data. */
  readonly release: string | null;
  /** With the number of saved files, and the length of all but the tables, which may have grown since their link. */
  readonly volumes: readonly { readonly root: string; readonly files: number; readonly bytes: number }[];
  readonly cloning: readonly string[];
  readonly writers: readonly number[];
  readonly method: CheckpointMethod;
  readonly sizeBytes: number;
  readonly takenAtMs: number;
  /** The rollback that restored it; absent if the attempt's own undo did. */
  readonly restoredBy?: string;
}

export interface CheckpointRecord extends CheckpointFacts {
  readonly state: CheckpointState;
  /** When it entered this state. */
  readonly changedAtMs: number;
}

/**
 * One file per checkpoint, out of the node's reach. The state is the file's extension, because a rename works on a
 * full disk, and fails if another process has changed the state first.
 */
export class CheckpointRecords {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Newest first. */
  async list(): Promise<CheckpointRecord[]> {
    const records = await Promise.all((await namesInFolder(this.#directory)).map((name) => this.#read(name)));
    return records.filter((record) => record !== null).sort((a, b) => b.takenAtMs - a.takenAtMs);
  }

  async find(attemptId: string): Promise<CheckpointRecord | null> {
    const state = STATES.find((one) => lstatIfThere(this.#pathOf(attemptId, one)));
    return state === undefined ? null : this.#read(`${attemptId}.${state}`);
  }

  async write(facts: CheckpointFacts, state: CheckpointState): Promise<void> {
    await this.#create();
    await replaceFile(
      this.#pathOf(facts.attemptId, state),
      JSON.stringify({ ...facts, state: undefined, changedAtMs: undefined }),
    );
  }

  async move(record: CheckpointRecord, state: CheckpointState): Promise<CheckpointRecord> {
    await renameDurably(this.#pathOf(record.attemptId, record.state), this.#pathOf(record.attemptId, state));
    return { ...record, state };
  }

  remove({ attemptId, state }: CheckpointRecord): Promise<void> {
    return removeDurably(this.#pathOf(attemptId, state));
  }

  /** The releases for which the latest plan has promised a checkpoint, oldest first. */
  async promised(): Promise<string[]> {
    return (await readTextIfThere(join(this.#directory, PROMISED)))?.split('\n').filter(Boolean) ?? [];
  }

  async writePromised(releases: readonly string[]): Promise<void> {
    await this.#create();
    await replaceFile(join(this.#directory, PROMISED), releases.slice(-MOST_PROMISES).join('\n'));
  }

  async #create(): Promise<void> {
    if (!(await mkdir(this.#directory, { recursive: true, mode: 0o700 }))) return;
    for (const parent of [dirname(this.#directory), dirname(dirname(this.#directory))]) await syncFolder(parent);
  }

  #pathOf(attemptId: string, state: CheckpointState): string {
    return join(this.#directory, `${attemptId}.${state}`);
  }

  /** An unreadable record is no checkpoint, and must not stop heartbeats. */
  async #read(name: string): Promise<CheckpointRecord | null> {
    const state = STATES.find((one) => name.endsWith(`.${one}`));
    const path = join(this.#directory, name);
    const [stats, text] = [lstatIfThere(path), await readTextIfThere(path)];
    if (state === undefined || stats === undefined || text === null) return null;
    const facts = parseJson<CheckpointFacts>(text);
    return facts && { ...facts, state, changedAtMs: stats.ctimeMs };
  }
}
