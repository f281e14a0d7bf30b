import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs';
import { Readable } from 'node:stream';
import type { ReadableStream } from 'node:stream/web';
import { setImmediate } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { errnoOf } from '../../../errors/agent-error.ts';
import { plainEnvironment } from '../../../host/run-command.ts';
import type { Compression } from './archive-format.ts';

type Chunks = AsyncGenerator<Uint8Array>;

/** Small, because a library expands each piece at once, and zeros expand thousands of times. */
const LIBRARY_INPUT_BYTES = 256;
const PIECE_BYTES = 64 * 1024;

const DECOMPRESSORS = {
  xz: { command: ['xz', '--memlimit-decompress=1100MiB'], library: unxz },
  bz2: { command: ['bzip2'], library: unbzip2 },
  zst: { command: ['zstd', '--long=30'], library: unzstd },
} as const;

/**
 * Streams a file's decompressed content. The host's own program is preferred: it is several times faster, and its
 * dictionary does not add to the agent's memory. Minimal hosts lack these programs, so a library takes over there.
 */
export async function* decompress(path: string, compression: Compression): Chunks {
  if (compression === 'gz') return yield* gunzip(path);
  const { command, library } = DECOMPRESSORS[compression];
  try {
    yield* outputOf([...command, '--decompress', '--stdout', '--force', '--'], path);
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
    yield* library(path);
  }
}

/** Streams what a program prints for a file. */
export async function* outputOf([program, ...options]: readonly [string, ...string[]], path: string): Chunks {
  const child = spawn(program, [...options, path], { stdio: ['ignore', 'pipe', 'pipe'], env: plainEnvironment() });
  await once(child, 'spawn');
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => {
    said = `${said}${chunk}`.slice(0, 500);
  });
  const closed = once(child, 'close');
  try {
    yield* child.stdout;
    const [code] = await closed;
    if (code !== 0) throw new Error(said.replaceAll(path, 'the file').trim().replaceAll(/\s+/g, ' '));
  } finally {
    child.kill();
  }
}

async function* gunzip(path: string): Chunks {
  const file = createReadStream(path);
  const content = createGunzip({ chunkSize: 256 * 1024 });
  file.on('error', (error) => content.destroy(error));
  content.on('close', () => file.destroy());
  yield* file.pipe(content);
}

// The libraries are loaded on demand, to keep the agent's memory low.

async function* unxz(path: string): Chunks {
  const { XzReadableStream } = await import('xz-decompress');
  const compressed = Readable.toWeb(createReadStream(path)) as globalThis.ReadableStream<Uint8Array>;
  yield* Readable.fromWeb(new XzReadableStream(compressed) as ReadableStream<Uint8Array>);
}

/** Block by block. The library's own stream expands a megabyte of input at once, which can make a terabyte. */
async function* unbzip2(path: string): Chunks {
  const { default: bzip2 } = await import('unbzip2-stream/lib/bzip2.js');
  const { default: bitIterator } = await import('unbzip2-stream/lib/bit_iterator.js');
  const file = openSync(path, 'r');
  try {
    const bits = bitIterator(() => {
      const input = Buffer.alloc(PIECE_BYTES);
      const length = readSync(file, input);
      if (length === 0) throw new Error('input stream ended prematurely');
      return input.subarray(0, length);
    });
    const ready: Uint8Array[] = [];
    let [piece, filled] = [Buffer.alloc(PIECE_BYTES), 0];
    const write = (byte: number): void => {
      piece[filled++] = byte;
      if (filled < PIECE_BYTES) return;
      ready.push(piece);
      [piece, filled] = [Buffer.alloc(PIECE_BYTES), 0];
    };
    // pbzip2 writes several streams into one file.
    while (bits.bytesRead < fstatSync(file).size) {
      const size = 100_000 * bzip2.header(bits);
      for (let crc: number | null = 0; crc !== null; await setImmediate()) {
        crc = bzip2.decompress(bits, write, new Int32Array(size), size, crc);
        yield* ready.splice(0);
      }
    }
    yield piece.subarray(0, filled);
  } finally {
    closeSync(file);
  }
}

async function* unzstd(path: string): Chunks {
  const { Decompress } = await import('fzstd');
  const ready: Uint8Array[] = [];
  const stream = new Decompress((chunk) => ready.push(Buffer.from(chunk)));
  for await (const chunk of createReadStream(path)) {
    for (let start = 0; start < chunk.length; start += LIBRARY_INPUT_BYTES) {
      stream.push(chunk.subarray(start, start + LIBRARY_INPUT_BYTES));
      if (ready.length > 0) yield* ready.splice(0);
    }
  }
  stream.push(new Uint8Array(0), true);
  yield* ready;
}
