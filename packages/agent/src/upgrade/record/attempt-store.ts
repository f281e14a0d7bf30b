import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { errnoOf } from '../../errors/agent-error.ts';
import { removeDurably, syncFolder } from '../../host/atomic-file.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { writePrivateFile } from '../../host/record-file.ts';
import { inTurnOf } from '../../host/timers.ts';
import { type AttemptRecord, openOperations, unacknowledged } from './attempt-record.ts';

/** The number of records kept per component, in addition to those that are still needed. */
const KEPT_PER_COMPONENT = 20;
const SUFFIX = '.json';

/**
 * This host's attempts, one file each in `{state_dir}/attempts`. Files are replaced atomically and fsynced. An
 * unreadable file is quarantined under another name and reported, and never stops the agent.
 */
export class AttemptStore {
  readonly stateDir: string;
  readonly #folder: string;
  readonly #onUnreadable: (path: string, error: unknown) => void;
  #looksOnly = false;
  /** Writes to one file are serialized, and the last one wins. */
  readonly #writes = new Map<string, Promise<void>>();

  /** Results that were reported but could not be written. They are read from here until they can be. */
  readonly #unsaved = new Map<string, string>();

  private constructor(stateDir: string, onUnreadable: (path: string, error: unknown) => void) {
    this.stateDir = stateDir;
    this.#folder = join(stateDir, 'attempts');
    this.#onUnreadable = onUnreadable;
  }

  /** @param onUnreadable receives the path of a quarantined record, and the error */
  static async open(stateDir: string, onUnreadable: (path: string, error: unknown) => void): Promise<AttemptStore> {
    const folder = join(stateDir, 'attempts');
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await syncFolder(stateDir);
    return new AttemptStore(stateDir, onUnreadable);
  }

  /** Opens the store read-only, for use next to a running agent. It creates and quarantines nothing. */
  static look(stateDir: string, onUnreadable: (path: string, error: unknown) => void): AttemptStore {
    const store = new AttemptStore(stateDir, onUnreadable);
    store.#looksOnly = true;
    return store;
  }

  /** Null if there is no such attempt, or if its record was unreadable. */
  async load(attemptId: string): Promise<AttemptRecord | null> {
    const path = this.#pathOf(attemptId);
    try {
      return parseRecord(this.#unsaved.get(attemptId) ?? (await readFile(path, 'utf8')), attemptId);
    } catch (error) {
      if (errnoOf(error) === 'ENOENT') return null;
      if (errnoOf(error) !== null) throw error;
      await this.#setAside(path, error);
      return null;
    }
  }

  /** On the disk when it resolves. The record is taken as it is at the call. */
  async save(record: AttemptRecord): Promise<void> {
    const content = `${JSON.stringify(record, null, 2)}\n`;
    if (this.#unsaved.has(record.attemptId)) this.#unsaved.set(record.attemptId, content);
    await inTurnOf(this.#writes, record.attemptId, () => writePrivateFile(this.#pathOf(record.attemptId), content));
    if (this.#unsaved.get(record.attemptId) === content) this.#unsaved.delete(record.attemptId);
  }

  async remove(attemptId: string): Promise<void> {
    await inTurnOf(this.#writes, attemptId, () => removeDurably(this.#pathOf(attemptId)));
  }

  /** Keeps a record in memory after a failed `save`, so that this process still sees it as it is. */
  keepUnsaved(record: AttemptRecord): void {
    this.#unsaved.set(record.attemptId, JSON.stringify(record));
  }

  /** The records that are only in memory. */
  unsaved(): AttemptRecord[] {
    return [...this.#unsaved].map(([attemptId, content]) => parseRecord(content, attemptId));
  }

  /** Every readable record, newest first. */
  async list(): Promise<AttemptRecord[]> {
    const files = await (this.#looksOnly ? namesInFolder(this.#folder) : readdir(this.#folder));
    const names = files.filter((name) => name.endsWith(SUFFIX) && !name.startsWith('.'));
    const ids = new Set([...names.map((name) => name.slice(0, -SUFFIX.length)), ...this.#unsaved.keys()]);
    const records = await Promise.all([...ids].map((id) => this.load(id)));
    return records.filter((record) => record !== null).sort((a, b) => b.createdAtMs - a.createdAtMs);
  }

  /**
   * Quarantines the records of open attempts so that they are not resumed. They belong to an earlier membership, and
   * must not undo what is installed now. The files are kept for inspection.
   * @returns their ids
   */
  async setOpenAside(): Promise<string[]> {
    const open = (await this.list()).filter((record) => openOperations(record).length > 0);
    for (const { attemptId } of open) {
      await rename(this.#pathOf(attemptId), `${this.#pathOf(attemptId)}.left-${Date.now()}`);
    }
    await syncFolder(this.#folder);
    return open.map(({ attemptId }) => attemptId);
  }

  /** Removes a component's old records, except open and unacknowledged ones and the last confirmed one. */
  async prune(binaryName: string): Promise<void> {
    const records = (await this.list()).filter((record) => record.binaryName === binaryName);
    const lastGood = records.find(({ confirmed }) => confirmed);
    for (const record of records.slice(KEPT_PER_COMPONENT)) {
      const needed = record === lastGood || openOperations(record).length > 0 || unacknowledged(record).length > 0;
      if (!needed) await rm(this.#pathOf(record.attemptId), { force: true });
    }
  }

  #pathOf(attemptId: string): string {
    return join(this.#folder, attemptId + SUFFIX);
  }

  async #setAside(path: string, error: unknown): Promise<void> {
    if (this.#looksOnly) return this.#onUnreadable(path, error);
    const kept = `${path}.unreadable-${Date.now()}`;
    await rename(path, kept);
    this.#onUnreadable(kept, error);
  }
}

function parseRecord(text: string, attemptId: string): AttemptRecord {
  const record = JSON.parse(text) as AttemptRecord;
  const whole = record.format === 1 && record.attemptId === attemptId && Array.isArray(record.progress?.steps);
  if (!whole || record.operations === undefined || record.before === undefined) {
    throw new SyntaxError(`it is not the record of attempt ${attemptId} in format 1`);
  }
  return record;
}

export function logQuarantine(log: Logger): (path: string, error: unknown) => void {
  return (path, error) => log.error({ err: error, path }, 'could not read an attempt record; it was quarantined');
}

/** The attempt that is in progress on a node. A damaged record cannot be resumed, and `doctor` reports it. */
export async function attemptInProgress(stateDir: string): Promise<AttemptRecord | undefined> {
  const records = await AttemptStore.look(stateDir, () => undefined).list();
  return records.find((record) => openOperations(record).length > 0);
}
