// Worker thread: renders one batch of Go templates per message in a fresh WASM instance. Plain JavaScript, because a
// worker does not inherit the loader that runs our TypeScript.
import { randomFillSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { gunzipSync } from 'node:zlib';

const MEMORY_SECTION = 5;
const PAGE_BYTES = 65_536;
const ERRNO = { badFile: 8, notImplemented: 52 };

/** Unwinds the program's stack when it exits. */
class Exit {
  constructor(code) {
    this.code = code;
  }
}

const binary = gunzipSync(readFileSync(new URL('./go-template.wasm.gz', import.meta.url)));
const module = new WebAssembly.Module(withMemoryLimit(binary, workerData.memoryBytes / PAGE_BYTES));

parentPort.on('message', (requests) => parentPort.postMessage(renderAll(requests)));
parentPort.postMessage('ready');

/**
 * Gives the module's memory a maximum. Go's linker declares none, and a worker's resource limits do not cover WASM
 * memory, so a template's variables could take 4 GiB. Sections are an ID, a size and content; this one holds the number
 * of memories, a flag for "has a maximum", and the minimum.
 */
function withMemoryLimit(wasm, pages) {
  for (let at = 8; at < wasm.length;) {
    const [size, content] = readUnsigned(wasm, at + 1);
    if (wasm[at] === MEMORY_SECTION) {
      const limited = [1, 1, ...unsigned(readUnsigned(wasm, content + 2)[0]), ...unsigned(pages)];
      const section = Buffer.from([MEMORY_SECTION, limited.length, ...limited]);
      return Buffer.concat([wasm.subarray(0, at), section, wasm.subarray(content + size)]);
    }
    at = content + size;
  }
  throw new Error('go-template.wasm declares no memory');
}

/** @returns a LEB128 number and the position after it */
function readUnsigned(bytes, from) {
  let value = 0;
  for (let at = from; ; at += 1) {
    value += (bytes[at] & 0x7f) * 128 ** (at - from);
    if (bytes[at] < 0x80) return [value, at + 1];
  }
}

function unsigned(value) {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

/** One JSON line in and out per template. */
function renderAll(requests) {
  const { code, output, errors } = run(Buffer.from(requests.map((request) => `${JSON.stringify(request)}\n`).join('')));
  // After its first paragraph, Go's report is a dump of every goroutine.
  const [report] = Buffer.concat(errors).toString('utf8').split('\n\n');
  if (code !== 0) throw new Error(`go-template exited with code ${code}: ${report}`);
  return Buffer.concat(output)
    .toString('utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/**
 * Runs the program with the few WASI calls that Go's runtime needs; it has no files and no environment. `node:wasi`
 * cannot be used: a garbage collection during one of its calls, which growing memory triggers, aborts the whole process.
 */
function run(input) {
  const streams = { 1: [], 2: [] };
  let read = 0;
  const view = () => new DataView(instance.exports.memory.buffer);
  const bytes = (at, size) => Buffer.from(instance.exports.memory.buffer, at, size);
  const parts = (list, count) =>
    Array.from({ length: count }, (_, index) =>
      bytes(view().getUint32(list + index * 8, true), view().getUint32(list + index * 8 + 4, true)),
    );
  const answer = (at, value) => {
    view().setUint32(at, value, true);
    return 0;
  };
  const none = (countAt, sizeAt) => answer(countAt, 0) + answer(sizeAt, 0);
  const calls = {
    args_sizes_get: none,
    environ_sizes_get: none,
    fd_prestat_get: () => ERRNO.badFile,
    sched_yield: () => 0,
    // Only the runtime's own timers wait, and it checks the clock again.
    poll_oneoff: (_subscriptions, _events, _count, readyAt) => answer(readyAt, 0),
    clock_time_get(_clock, _precision, at) {
      view().setBigUint64(at, process.hrtime.bigint(), true);
      return 0;
    },
    random_get(at, size) {
      randomFillSync(bytes(at, size));
      return 0;
    },
    proc_exit(code) {
      throw new Exit(code);
    },
    fd_read(_fd, list, count, sizeAt) {
      const from = read;
      for (const part of parts(list, count)) read += input.copy(part, 0, read, read + part.length);
      return answer(sizeAt, read - from);
    },
    fd_write(fd, list, count, sizeAt) {
      const written = Buffer.concat(parts(list, count));
      streams[fd].push(written);
      return answer(sizeAt, written.length);
    },
  };
  const imports = WebAssembly.Module.imports(module).map(({ name }) => [
    name,
    calls[name] ?? (() => ERRNO.notImplemented),
  ]);
  const instance = new WebAssembly.Instance(module, { wasi_snapshot_preview1: Object.fromEntries(imports) });
  let code = 0;
  try {
    instance.exports._start();
  } catch (error) {
    if (!(error instanceof Exit)) throw error;
    code = error.code;
  }
  return { code, output: streams[1], errors: streams[2] };
}
