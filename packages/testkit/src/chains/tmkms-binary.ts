import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BuildError, defaultCacheDir } from './go-binaries.ts';

const VERSION = '0.15.0';

/**
 * Builds tmkms with its software signer, unless it is cached. It is not optimized, which shortens the build.
 * @returns the binary's path
 * @throws BuildError when Cargo is missing or the build fails
 */
export async function ensureTmkms(): Promise<string> {
  const root = join(defaultCacheDir(), `tmkms-${VERSION}`);
  const path = join(root, 'bin', 'tmkms');
  if (existsSync(path)) return path;
  const install = ['install', `tmkms@${VERSION}`, '--locked', '--features', 'softsign', '--quiet', '--root', root];
  const env = { ...process.env, CARGO_PROFILE_RELEASE_OPT_LEVEL: '0' };
  await promisify(execFile)('cargo', install, { env }).catch((cause) => {
    throw new BuildError(`tmkms ${VERSION} could not be built. It needs Rust 1.85 or newer: ${cause}`, { cause });
  });
  return path;
}
