import { nullOn } from '../../errors/agent-error.ts';
import { callProgram } from '../../host/run-command.ts';

const TIMEOUT_MS = 20_000;

/** The Debian package that a file belongs to, by its name; null when it belongs to none, or the host has no dpkg. */
export async function packageOf(path: string): Promise<string | null> {
  // Packages built before /bin became a symlink to /usr/bin list their files under the short path.
  const paths = [path, path.replace(/^\/usr/, '')];
  const call = callProgram('dpkg-query', ['--search', ...paths], AbortSignal.timeout(TIMEOUT_MS));
  const { stdout = '' } = (await call.catch(nullOn('ENOENT'))) ?? {}; // a host without dpkg
  return /^([^:\s]+)(:\S+)?: /m.exec(stdout)?.[1] ?? null;
}
