import { readJson, writeStateJson } from '../../../host/record-file.ts';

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
