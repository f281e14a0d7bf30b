import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import type { ReadableStream } from 'node:stream/web';
import { createGunzip } from 'node:zlib';
import { errnoOf } from '../../../errors/agent-error.ts';
import { plainEnvironment } from '../../../host/program-call.ts';
import type { Compression } from './archive-format.ts';

type Chunks = AsyncGenerator<Uint8Array>;

/** Small, because a library expands each piece at once, and zeros expand thousands of times. */
const LIBRARY_INPUT_BYTES = 4096;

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
  const [program, ...options] = command;
  const child = spawn(program, [...options, '--decompress', '--stdout', '--force', '--', path], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: plainEnvironment(),
  });
  try {
    await once(child, 'spawn');
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
    return yield* library(path);
  }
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

async function* unbzip2(path: string): Chunks {
  const stream = (await import('unbzip2-stream')).default();
  const ready: Uint8Array[] = [];
  stream.on('data', (chunk: Uint8Array) => ready.push(chunk));
  // The stream is synchronous, so without a listener for errors its `write` and `end` throw them.
  for await (const chunk of createReadStream(path, { highWaterMark: LIBRARY_INPUT_BYTES })) {
    stream.write(chunk);
    yield* ready.splice(0);
  }
  stream.end();
  yield* ready;
}

async function* unzstd(path: string): Chunks {
  const { Decompress } = await import('fzstd');
  const ready: Uint8Array[] = [];
  const stream = new Decompress((chunk) => ready.push(Buffer.from(chunk)));
  for await (const chunk of createReadStream(path, { highWaterMark: LIBRARY_INPUT_BYTES })) {
    stream.push(chunk);
    yield* ready.splice(0);
  }
  stream.push(new Uint8Array(0), true);
  yield* ready;
}
