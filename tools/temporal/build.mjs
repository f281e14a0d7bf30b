import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheDir, isExecutable, ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { step } from '../bootstrap/step.mjs';

const SOURCE = join(ROOT, 'tools/temporal-dev-server');
const OLDEST_GO = [1, 27];

/** The Go tool chain of this machine: its version as text and whether it can build the server. */
export function goVersion() {
  const { stdout } = spawnSync('go', ['env', 'GOVERSION'], {
    encoding: 'utf8',
    env: { ...process.env, GOTOOLCHAIN: 'local' },
  });
  const match = /^go(\d+)\.(\d+)/.exec(stdout ?? '');
  if (!match) return { version: undefined, newEnough: false };
  const [major, minor] = [Number(match[1]), Number(match[2])];
  return {
    version: stdout.trim(),
    newEnough: major > OLDEST_GO[0] || (major === OLDEST_GO[0] && minor >= OLDEST_GO[1]),
  };
}

/** The cached build of these sources, or undefined. Works without Go. */
export function cachedDevServer() {
  const path = targetPath();
  return isExecutable(path) ? path : undefined;
}

/** Builds the server into the cache and returns its path. It gets its final name only when it is complete. */
export async function buildDevServer() {
  const target = targetPath();
  await step('Building the Temporal server with Go, once per machine', '3-6 min on two cores', async () => {
    mkdirSync(dirname(target), { recursive: true });
    const unfinished = `${target}.${process.pid}`;
    const { code, output } = await runCollected(
      'go',
      ['build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', unfinished, '.'],
      { cwd: SOURCE, env: { ...process.env, CGO_ENABLED: '0', GOFLAGS: '' } },
    );
    if (code !== 0) {
      rmSync(unfinished, { force: true });
      throw new SetupError(
        `go build of tools/temporal-dev-server failed: ${output.trim().split('\n').at(-1)}`,
        'if modules could not be fetched, check GOPROXY and the network and run again (what was fetched is kept); or install the `temporal` CLI, or set TEMPORAL_ADDRESS to a running server.',
      );
    }
    renameSync(unfinished, target);
  });
  return target;
}

/** The directory is named after the sources, so that another branch's build is never reused. */
function targetPath() {
  const hash = createHash('sha256').update(`${process.platform}-${process.arch}`);
  for (const name of readdirSync(SOURCE).sort()) hash.update(`\0${name}\0`).update(readFileSync(join(SOURCE, name)));
  return join(cacheDir(), `temporal-${hash.digest('hex').slice(0, 16)}`, 'temporal-dev-server');
}
