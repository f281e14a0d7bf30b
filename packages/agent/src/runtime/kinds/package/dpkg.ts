import { setTimeout as sleep } from 'node:timers/promises';
import { errnoOf } from '../../../errors/agent-error.ts';
import { callProgram, runCommand } from '../../../host/run-command.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DpkgLock } from './dpkg-lock.ts';

const LOCK_POLL_MS = 250;
const IS_LOCKED = /locked by another process/;
/** Only the signal ends dpkg. */
const NO_TIMEOUT_MS = 2 ** 31 - 1;

const ENVIRONMENT = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  LC_ALL: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
  // The hold keeps the node down. This also keeps maintainer scripts from starting or stopping any other unit.
  SYSTEMD_OFFLINE: '1',
};

export function packageRefused(why: string): RuntimeError {
  return new RuntimeError('package_refused', why);
}

/**
 * Runs one of dpkg's programs that changes no package.
 * @throws RuntimeError `package_refused`
 */
export async function query(program: string, args: readonly string[], signal: AbortSignal): Promise<string> {
  const { code, stdout, stderr } = await callProgram(program, args, signal).catch((error: unknown) => {
    throw errnoOf(error) === 'ENOENT'
      ? packageRefused(`this host has no ${program}, so it cannot install a .deb`)
      : error;
  });
  if (code === 0) return stdout;
  throw packageRefused(`${program} failed: ${stderr.trim().split('\n').slice(-2).join(' ')}`);
}

/**
 * Checks that dpkg alone can install the package.
 * @throws RuntimeError `package_refused` naming unmet dependencies and conflicts
 */
export async function requireInstallable(deb: string, name: string, signal: AbortSignal): Promise<void> {
  const withoutSources = ['Etc::sourcelist=/dev/null', 'Etc::sourceparts=-', 'Cache::pkgcache=', 'Cache::srcpkgcache='];
  const options = withoutSources.flatMap((option) => ['-o', `Dir::${option}`]);
  const simulate = [
    'install',
    '--simulate',
    '--no-install-recommends',
    '--allow-downgrades',
    '--allow-change-held-packages',
  ];
  const { code, stdout, stderr } = await callProgram('apt-get', [...options, ...simulate, '--', deb], signal);
  const unmet = stdout.split('\n').filter((line) => /(Depends|Conflicts|Breaks): |^Remv /.test(line));
  if (code !== 0 || unmet.length > 0) {
    const why = (unmet.length > 0 ? unmet.join(';') : stderr)
      .replaceAll(/\s+/g, ' ')
      .replaceAll('Remv', 'it would remove')
      .trim();
    throw packageRefused(`the package ${name} cannot be installed alone (${why}): fix this with apt, then try again`);
  }
}

/**
 * Installs a package, also over a newer or half-installed one. Edited configuration files and a hold are kept.
 * @throws RuntimeError `package_failed`
 */
export async function installPackage(
  deb: string,
  name: string,
  isHeld: boolean,
  lock: DpkgLock,
  signal: AbortSignal,
): Promise<void> {
  /** Waits for the lock, which the dpkg of a killed agent may still have. */
  const change = async (program: string, args: readonly string[]): Promise<void> => {
    for (;;) {
      const env = { ...ENVIRONMENT, ...(lock.isHeld && { DPKG_FRONTEND_LOCKED: '1' }) };
      const { code, output } = await runCommand({ program, args, env, cwd: '/', timeoutMs: NO_TIMEOUT_MS }, signal);
      if (code === 0) return;
      signal.throwIfAborted();
      if (!IS_LOCKED.test(output)) {
        const said = output.trim().split('\n').slice(-6).join(' ').replaceAll(/\s+/g, ' ');
        throw new RuntimeError('package_failed', `dpkg could not install the package ${name}: ${said}`);
      }
      await sleep(LOCK_POLL_MS, undefined, { signal });
    }
  };
  await change('dpkg', ['--force-confdef', '--force-confold', '--install', deb]);
  // apt-mark would want the lock for itself.
  if (isHeld) await change('sh', ['-c', 'echo "$0 hold" | dpkg --set-selections', name]);
}
