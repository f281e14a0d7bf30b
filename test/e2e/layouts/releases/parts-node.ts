import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const SOURCE = fileURLToPath(new URL('./parts-node.c', import.meta.url));

/** Builds the node of parts-node.c. @param options those of the compiler, such as `-DWORKERS` */
export function partsNode(release: number, ...options: string[]): Promise<Buffer> {
  return inScratch((directory) => compile(directory, 'node', SOURCE, `-DRELEASE=${release}`, ...options));
}

/** A node and its libvm.so. Each release binds to a function that no other release's library has. */
export function nodeWithLibrary(release: number, ...options: string[]): Promise<{ node: Buffer; library: Buffer }> {
  return inScratch(async (directory) => {
    await writeFile(join(directory, 'vm.c'), `int vm_${release}(void) { return ${release}; }\n`);
    const library = await compile(directory, 'libvm.so', '-shared', '-fPIC', 'vm.c');
    const linked = [`-DRELEASE=${release}`, `-DVM=vm_${release}`, '-L.', '-lvm', '-Wl,-z,now'];
    return { library, node: await compile(directory, 'node', SOURCE, ...linked, ...options) };
  });
}

async function compile(directory: string, output: string, ...args: string[]): Promise<Buffer> {
  await promisify(execFile)('cc', ['-w', '-o', output, ...args], { cwd: directory });
  return readFile(join(directory, output));
}

async function inScratch<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-parts-'));
  try {
    return await work(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}
