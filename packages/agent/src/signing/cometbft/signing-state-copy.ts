import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { explainingHostErrors } from '../../host/host-error.ts';
import { readSmall } from '../../host/read-small.ts';
import { parseJson } from '../../host/record-file.ts';
import { oneAtATime } from '../../host/timers.ts';
import type { KeySource, StateFile } from '../../lifecycle/state-file.ts';
import { signingStatePath } from './local-key.ts';

const MAX_STATE_BYTES = 1 << 16;
const GENESIS_HEAD_BYTES = 4_096;

interface Copy {
  readonly path: string;
  readonly text: string;
  readonly genesisPath: string;
  /** A chain that begins anew needs a reset state. */
  readonly genesis: string | null;
}

/**
 * A CometBFT node that finds no key generates one and resets its signing state. When its real key returns, it could
 * sign its last height again. So the state is copied at each stop, and kept until the node has signed again.
 */
export class SigningStateCopy {
  readonly #source: () => KeySource | undefined;
  readonly #record: StateFile<Copy | null>;
  readonly #inOrder = oneAtATime();

  constructor(source: () => KeySource | undefined, record: StateFile<Copy | null>) {
    this.#source = source;
    this.#record = record;
  }

  /**
   * Puts back a state that has been reset, or else copies it.
   * @returns what was put back, for a message; null if nothing
   * @throws HostError if the file cannot be written
   */
  keep(): Promise<string | null> {
    return this.#inOrder(async () => {
      const copy = this.#record.read();
      if (copy !== null && (await wasReset(copy))) {
        await explainingHostErrors(`put back the reset signing state ${copy.path}`, () => putBack(copy));
        return `the signing state had been reset, and was put back to block ${heightIn(copy.text)}`;
      }
      await this.#take();
      return null;
    });
  }

  dropIfOutdated(): Promise<void> {
    return this.#inOrder(async () => {
      const copy = this.#record.read();
      if (copy === null) return;
      const text = await textAt(copy.path);
      if (text !== copy.text && heightIn(text) > 0) await this.#record.write(null);
    });
  }

  async #take(): Promise<void> {
    const source = this.#source();
    if (source === undefined) return;
    const [path, genesisPath] = [await signingStatePath(source), `${source.home}/config/genesis.json`];
    const text = await textAt(path);
    if (heightIn(text) > 0)
      await this.#record.write({ path, text, genesisPath, genesis: await fingerprint(genesisPath) });
  }
}

async function wasReset({ path, genesisPath, genesis }: Copy): Promise<boolean> {
  return heightIn(await textAt(path)) === 0 && (await fingerprint(genesisPath)) === genesis;
}

/** Writes in place, which keeps the file's owner and mounts, and needs no free space. */
async function putBack({ path, text }: Copy): Promise<void> {
  const file = await open(path, 'r+');
  try {
    // The node's user may have pointed the path at another file since it was read.
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(MAX_STATE_BYTES), position: 0 });
    if (heightIn(buffer.toString('utf8', 0, bytesRead)) !== 0) return;
    await file.write(text.padEnd(bytesRead), 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

async function textAt(path: string): Promise<string> {
  return (await readSmall(path, MAX_STATE_BYTES))?.toString() ?? '';
}

/** A genesis can have gigabytes, and a start script may fetch it each time, so only its size and beginning count. */
async function fingerprint(path: string): Promise<string | null> {
  const found = await stat(path).catch(() => null);
  if (!found?.isFile()) return null;
  const head = await createReadStream(path, { end: GENESIS_HEAD_BYTES })
    .toArray()
    .catch(() => []);
  return `${found.size} ${createHash('sha256').update(Buffer.concat(head)).digest('hex')}`;
}

/** NaN for a missing or damaged file, with which the node does not start. */
function heightIn(text: string): number {
  const height = parseJson<{ height?: unknown }>(text)?.height;
  return typeof height === 'string' ? Number.parseInt(height, 10) : Number.NaN;
}
