import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../bootstrap/paths.mjs';
import { fingerprint } from '../build/fingerprint.mjs';
import { findBreaks } from './find-breaks.ts';
import { type Interfaces, readInterfaces } from './interfaces.ts';
import { checkOutRelease, type Release, type ReleaseTree } from './release-tree.ts';

/** The release never changes, so only the code that reads it and the libraries can change the result. */
const DEPENDS_ON = ['tools/compat', 'package-lock.json'];

/** One line for each difference of `current` that breaks a user of the release. @throws SetupError */
export async function breaksSince(release: Release, current: Interfaces): Promise<string[]> {
  const tree = await checkOutRelease(release);
  try {
    return await findBreaks(await readReleaseInterfaces(tree), current);
  } finally {
    tree.dispose();
  }
}

/** The interfaces of an unchanged release. They are cached, because reading them compiles the whole release. */
async function readReleaseInterfaces({ commit, root }: ReleaseTree): Promise<Interfaces> {
  const file = join(
    cacheDir(),
    `release-interfaces-${commit.slice(0, 7)}-${fingerprint(DEPENDS_ON).slice(0, 16)}.json`,
  );
  if (!existsSync(file)) {
    const unfinished = `${file}.${process.pid}`;
    mkdirSync(cacheDir(), { recursive: true });
    writeFileSync(unfinished, JSON.stringify(await readInterfaces(root)));
    renameSync(unfinished, file);
  }
  return { ...JSON.parse(readFileSync(file, 'utf8')), protoDir: join(root, 'packages/contracts/proto') };
}
