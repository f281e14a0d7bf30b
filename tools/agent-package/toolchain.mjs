import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheDir, findOnPath, ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { step } from '../bootstrap/step.mjs';

const FOLDER = join(ROOT, 'tools/agent-package');
const FILES = ['package.json', 'package-lock.json'];

/**
 * The Node that ships with the agent, and postject, which embeds the agent in it. At about 250 MB they are not project
 * dependencies: npm installs them into the cache from their own lock file, once per machine and architecture.
 * @param {'x64' | 'arm64'} arch the target architecture
 * @returns {Promise<{ node: string, postject: string }>} paths
 */
export async function ensureToolchain(arch) {
  const folder = join(cacheDir(), `agent-toolchain-${arch}-${lockHash()}`);
  const found = { node: join(folder, `node_modules/node-linux-${arch}/bin/node`), postject: postjectIn(folder) };
  if (!existsSync(found.node)) {
    await step(`Installing Node for the agent (linux ${arch}), once per machine`, '10-60 s', () =>
      install(folder, arch),
    );
  }
  return found;
}

/** Changes with the version of Node or postject. */
export function lockHash() {
  const hash = createHash('sha256');
  for (const file of FILES) hash.update(readFileSync(join(FOLDER, file)));
  return hash.digest('hex').slice(0, 12);
}

/** The installation gets its final name only when it is complete. */
async function install(folder, arch) {
  const npm = findOnPath('npm');
  if (!npm) throw new SetupError('npm is not on PATH.', 'install npm (it comes with Node), then run this again.');
  const unfinished = `${folder}.${process.pid}`;
  mkdirSync(unfinished, { recursive: true });
  for (const file of FILES) copyFileSync(join(FOLDER, file), join(unfinished, file));
  const flags = ['--no-audit', '--no-fund', '--loglevel=error', '--os=linux', `--cpu=${arch}`];
  const { code, output } = await runCollected(npm, ['ci', ...flags], { cwd: unfinished });
  if (code !== 0) {
    rmSync(unfinished, { recursive: true, force: true });
    throw new SetupError(
      `npm ci of tools/agent-package failed:\n${output.trimEnd()}`,
      'see the output above; the usual cause is an unreachable registry. Then run the same command again.',
    );
  }
  mkdirSync(dirname(folder), { recursive: true });
  if (existsSync(folder))
    rmSync(unfinished, { recursive: true }); // another process was faster
  else renameSync(unfinished, folder);
}

function postjectIn(folder) {
  return join(folder, 'node_modules/postject/dist/cli.js');
}
