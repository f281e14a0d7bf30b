import { createHash } from 'node:crypto';
import { constants, createReadStream, existsSync } from 'node:fs';
import { appendFile, chmod, copyFile, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { DemoRelease, DemoReleases } from '../chain/demo-chain.ts';

/** Marks the trailer that the node reads from the end of its own executable. */
const MARK = '\nHOODCLOUD-STAND-IN ';

/**
 * Three releases of the stand-in chain. Each is a copy of the running Node binary with a trailer that names the release
 * and data format, so it is a real executable with its own checksum.
 */
export async function standInReleases(folder: string): Promise<DemoReleases> {
  await mkdir(folder, { recursive: true });
  return {
    old: await makeRelease(folder, 'v1.0.0', 'one'),
    good: Promise.resolve(await makeRelease(folder, 'v1.1.0', 'one')),
    bad: Promise.resolve(await makeRelease(folder, 'v2.0.0', 'two')),
  };
}

async function makeRelease(folder: string, version: string, format: string): Promise<DemoRelease> {
  const path = join(folder, `stand-in-${version}`);
  if (!existsSync(path)) {
    const unfinished = `${path}.${process.pid}`;
    await copyFile(process.execPath, unfinished, constants.COPYFILE_FICLONE);
    await appendFile(unfinished, `${MARK}${JSON.stringify({ release: version, format })}`);
    await chmod(unfinished, 0o755);
    await rename(unfinished, path);
  }
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return { version, path, sha256: hash.digest('hex') };
}
