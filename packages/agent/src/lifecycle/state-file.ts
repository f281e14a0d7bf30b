import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunIntent } from '@hoodcloud/domain/guards/run-intent';
import type { StartRules } from '@hoodcloud/domain/guards/start-ban';
import { parseJson, writeStateJson } from '../host/record-file.ts';
import { withReserveIn } from '../host/reserve-access.ts';

/** A small record that the agent shares with commands on the host. */
export interface StateFile<T> {
  /** Synchronous, because it is read while the node is down. Null if it is missing or damaged. */
  read(): T | null;
  /**
   * Writes only a change. A failing disk must neither start a node nor keep it down, so the value then still holds in
   * this process, and the next call tries again.
   * @returns whether it is on disk
   */
  write(value: T): Promise<boolean>;
}

/** A value that is not on disk yet. */
interface Unsaved {
  readonly text: string;
  /** The texts that the file may have meanwhile. Any other is a later write of another process. */
  replaces: readonly string[];
  saving?: Promise<boolean>;
}

/** By path. */
const unsaved = new Map<string, Unsaved>();

export function intentFile(stateDir: string, binaryName: string): StateFile<RunIntent> {
  return stateFile(join(stateDir, 'run-intent', `${binaryName}.json`));
}

export function rulesFile(stateDir: string): StateFile<StartRules> {
  return stateFile(join(stateDir, 'start-rules.json'));
}

/** Where a CometBFT node looks for its key, in the agent's paths. */
export interface KeySource {
  readonly home: string;
  /** The prefix of its absolute paths, which a container has. */
  readonly root: string;
  /** These are from its arguments or variables, and override its config. */
  readonly keyFile?: string | undefined;
  readonly stateFile?: string | undefined;
  readonly hasSigner?: boolean | undefined;
}

/** The validator key with which a component last ran. `path` and `address` are empty for a remote signer. */
export interface LoadedKey {
  /** Null if only `source` is known, because the node has not said which key it read. */
  readonly process: string | null;
  readonly source: KeySource;
  readonly path: string;
  readonly address: string;
}

export function loadedKeyFile(stateDir: string, binaryName: string): StateFile<LoadedKey | null> {
  return stateFile(join(stateDir, 'loaded-key', `${binaryName}.json`));
}

export function stateFile<T>(path: string): StateFile<T> {
  const onDisk = (): string => (existsSync(path) ? readFileSync(path, 'utf8').trim() : 'null');
  return {
    read: () => {
      const [text, pending] = [onDisk(), unsaved.get(path)];
      return parseJson<T>(pending?.replaces.includes(text) ? pending.text : text);
    },
    write: async (value) => {
      const earlier = unsaved.get(path);
      const pending: Unsaved = { text: JSON.stringify(value), replaces: [onDisk()] };
      if (earlier) pending.replaces = [...pending.replaces, ...earlier.replaces, earlier.text];
      unsaved.set(path, pending);
      // Writes take turns, or a slow one would land on top of a later stop or ban.
      pending.saving = earlier?.saving?.then(() => save(pending, value)) ?? save(pending, value);
      return pending.saving;
    },
  };

  async function save(pending: Unsaved, value: T): Promise<boolean> {
    try {
      pending.replaces = [onDisk()];
      // The reserve of a rollback is counted out for its record and its files.
      if (!pending.replaces.includes(pending.text)) await withReserveIn([], () => writeStateJson(path, value));
      if (unsaved.get(path) === pending) unsaved.delete(path);
      return true;
    } catch {
      return false;
    }
  }
}
