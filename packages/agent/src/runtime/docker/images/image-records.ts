import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { removeDurably, replaceFile } from '../../../host/atomic-file.ts';
import { readTextIfThere } from '../../../host/read-if-there.ts';
import { readJson, writeJson, writeStateJson } from '../../../host/record-file.ts';

const KEPT_ENTRIES = 100;

interface PastImage {
  /** Docker's image id. */
  readonly id: string;
  readonly checksum: string;
}

/**
 * The images that the node ran before earlier upgrades. Installing one of them is a rollback. The registry digest is
 * stored too, because Docker loses it when an image is loaded from a backup.
 */
export class ImageHistory {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  async add(id: string, checksum: string): Promise<void> {
    const known = await this.#read();
    if (known.some((image) => image.id === id && image.checksum === checksum)) return;
    await writeStateJson(this.#path, [...known, { id, checksum }].slice(-KEPT_ENTRIES));
  }

  async checksumOf(id: string): Promise<string | null> {
    return (await this.#read()).findLast((image) => image.id === id)?.checksum ?? null;
  }

  async idOf(checksum: string): Promise<string | null> {
    return (await this.#read()).findLast((image) => image.checksum === checksum)?.id ?? null;
  }

  async #read(): Promise<PastImage[]> {
    return (await readJson<PastImage[]>(this.#path)) ?? [];
  }
}

/** The references that the agent itself has pulled, and the one whose pull has not ended. */
export class PullRecord {
  readonly #path: string;
  readonly #unfinishedPath: string;

  constructor(path: string) {
    this.#path = path;
    this.#unfinishedPath = `${path}.unfinished`;
  }

  async pulled(): Promise<string[]> {
    return (await readJson<string[]>(this.#path)) ?? [];
  }

  /** Records the reference first, so that an interrupted pull is finished or cleaned up. */
  async during(reference: string, pull: () => Promise<void>): Promise<void> {
    await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
    await replaceFile(this.#unfinishedPath, reference);
    try {
      const pulled = await this.pulled();
      if (!pulled.includes(reference)) await writeJson(this.#path, [...pulled, reference]);
      await pull();
    } finally {
      await this.settle(reference);
    }
  }

  /** Whether a pull of it is running, or was when the agent died. */
  async isUnfinished(reference: string): Promise<boolean> {
    return (await readTextIfThere(this.#unfinishedPath)) === reference;
  }

  /** No pull of the reference is left to finish. */
  async settle(reference: string): Promise<void> {
    if (await this.isUnfinished(reference)) await removeDurably(this.#unfinishedPath);
  }

  async forget(reference: string): Promise<void> {
    await this.settle(reference);
    await writeJson(
      this.#path,
      (await this.pulled()).filter((other) => other !== reference),
    );
  }
}
