import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheDir, findOnPath } from '../../bootstrap/paths.mjs';

/** The release that the demo's validators start with. */
export const FIRST_RELEASE = 'v0.38.17';

/**
 * Starts to fill Go's caches for the first release. The real build cannot start until npm has installed the
 * dependencies, and it continues from whatever is done by then. It also reports any failure, so none is reported here.
 * @returns {() => void} stops the work
 */
export function giveGoHeadStart() {
  const go = findOnPath('go');
  if (!go || existsSync(join(cacheDir(), 'bin', `cometbft-${FIRST_RELEASE}`))) return () => undefined;
  const output = mkdtempSync(join(tmpdir(), 'hoodcloud-go-'));
  // Go's cache is keyed by these options, so they are those of go-binaries.ts in the testkit.
  const env = { ...process.env, GOBIN: output, GOTMPDIR: output, GOFLAGS: '-buildvcs=false', CGO_ENABLED: '0' };
  const args = ['install', '-trimpath', `github.com/cometbft/cometbft/cmd/cometbft@${FIRST_RELEASE}`];
  const child = spawn('nice', [go, ...args], { env, cwd: output, stdio: 'ignore' });
  const stop = () => void child.kill();
  const cleanUp = () => rmSync(output, { recursive: true, force: true, maxRetries: 3 });
  child.once('exit', cleanUp).once('error', cleanUp);
  process.once('exit', stop);
  return stop;
}
