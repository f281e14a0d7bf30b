import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../bootstrap/paths.mjs';
import { fingerprint } from '../build/fingerprint.mjs';
import { type Interfaces, readInterfaces } from './interfaces.ts';
import type { ReleaseTree } from './release-tree.ts';

/** The release never changes, so only the code that reads it and the libraries can change the result. */
const DEPENDS_ON = ['tools/compat', 'package-lock.json'];

/** The interfaces of an unchanged release. They are cached, because reading them compiles the whole release. */
export async function readReleaseInterfaces({ root }: ReleaseTree): Promise<Interfaces> {
  const file = join(cacheDir(), `release-interfaces-${fingerprint(DEPENDS_ON).slice(0, 16)}.json`);
  if (!existsSync(file)) {
    const unfinished = `${file}.${process.pid}`;
    mkdirSync(cacheDir(), { recursive: true });
    writeFileSync(unfinished, JSON.stringify(await readInterfaces(root)));
    renameSync(unfinished, file);
  }
  return { ...JSON.parse(readFileSync(file, 'utf8')), protoDir: join(root, 'packages/contracts/proto') };
}
