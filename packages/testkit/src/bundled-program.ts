import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const BUILD = fileURLToPath(new URL('../../../tools/build/bundle-program.mjs', import.meta.url));

const bundles = new Map<string, Promise<Buffer>>();

/**
 * One program in one file, bundled as it is shipped: it starts in a tenth of the time and needs nothing beside it.
 * A process builds each program once, and the test files of one run share it through `TEST_BUNDLES_DIR`.
 * @param entry `agent`, `cli`, or where any TypeScript program lies
 */
export function bundledProgram(entry: string | URL): Promise<Buffer> {
  const named = typeof entry === 'string' ? entry : fileURLToPath(entry);
  const built = bundles.get(named) ?? build(named);
  bundles.set(named, built);
  return built;
}

async function build(named: string): Promise<Buffer> {
  const shared = process.env.TEST_BUNDLES_DIR;
  const folder = await mkdtemp(join(shared ?? tmpdir(), 'hoodcloud-bundle-'));
  try {
    const file = join(
      shared ?? folder,
      `${createHash('sha256')
        .update(BUILD + named)
        .digest('hex')}.mjs`,
    );
    if (!existsSync(file)) {
      const unfinished = join(folder, 'program.mjs');
      await promisify(execFile)(process.execPath, [BUILD, named, unfinished]);
      await rename(unfinished, file);
    }
    return await readFile(file);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
