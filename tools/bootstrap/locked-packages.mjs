import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { cacheDir, findOnPath, ROOT } from './paths.mjs';
import { runCollected } from './run-command.mjs';
import { SetupError } from './setup-error.mjs';
import { step } from './step.mjs';

const FILES = ['package.json', 'package-lock.json'];

/**
 * Installs the packages of a directory's own lock file into the cache, once per machine and architecture. They hold a
 * build of Node, which is too large to be a dependency of the project.
 * @param {string} source the directory, from the root of the repository
 * @param {'x64' | 'arm64'} arch the target architecture
 * @param {string} what how the progress line names them
 * @returns {Promise<string>} the path of their `node_modules`
 */
export async function ensureLockedPackages(source, arch, what) {
  const folder = join(cacheDir(), `${basename(source)}-${arch}-${lockHash(source)}`);
  if (!existsSync(folder)) {
    await step(`Installing ${what} (linux ${arch}), once per machine`, '10-60 s', () => install(source, folder, arch));
  }
  return join(folder, 'node_modules');
}

/**
 * @param {string} source the directory of a lock file, from the root of the repository
 * @returns {string} changes with the version of any of its packages
 */
export function lockHash(source) {
  const hash = createHash('sha256');
  for (const file of FILES) hash.update(readFileSync(join(ROOT, source, file)));
  return hash.digest('hex').slice(0, 12);
}

/** The installation gets its final name only when it is complete. */
async function install(source, folder, arch) {
  const npm = findOnPath('npm');
  if (!npm) throw new SetupError('npm is not on PATH.', 'install npm (it comes with Node), then run this again.');
  const unfinished = `${folder}.${process.pid}`;
  mkdirSync(unfinished, { recursive: true });
  for (const file of FILES) copyFileSync(join(ROOT, source, file), join(unfinished, file));
  const flags = ['--no-audit', '--no-fund', '--loglevel=error', '--os=linux', `--cpu=${arch}`];
  const { code, output } = await runCollected(npm, ['ci', ...flags], { cwd: unfinished });
  // npm skips an optional package that it cannot download.
  if (code !== 0 || !existsSync(join(unfinished, `node_modules/node-linux-${arch}`))) {
    rmSync(unfinished, { recursive: true, force: true });
    throw new SetupError(
      `npm ci of ${source} failed:\n${output.trimEnd()}`,
      'see the output above; the usual cause is an unreachable registry. Then run the same command again.',
    );
  }
  mkdirSync(dirname(folder), { recursive: true });
  if (existsSync(folder))
    rmSync(unfinished, { recursive: true }); // another process was faster
  else renameSync(unfinished, folder);
}
