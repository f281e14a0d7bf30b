import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { errnoOf } from '../../../errors/agent-error.ts';
import { callProgram, plainEnvironment, runCommand } from '../../../host/run-command.ts';
import { type LockWait, RuntimeError } from '../../contract/runtime-adapter.ts';

const POLL_MS = 500;
const IS_TAKEN = 75;
/**
 * Node cannot call fcntl, and Perl is an essential package wherever dpkg is. The database's own lock is only tested,
 * because dpkg takes it. The holder ends with its input, so a killed agent leaves no lock behind.
 */
const HOLDER = `use Fcntl; umask 027; $| = 1;
sub take { open(my $file, '>>', shift) or exit 1; fcntl($file, F_SETLK, my $all = pack('s x62', F_WRLCK)) or exit ${IS_TAKEN}; $file }
my $held = take('/var/lib/dpkg/lock-frontend'); close(take('/var/lib/dpkg/lock')); print 'held'; <STDIN>;`;

/** dpkg's frontend lock, held as apt holds it, so that no other program gets it between the stop and the install. */
export class DpkgLock {
  #holder: ChildProcess | null = null;

  get isHeld(): boolean {
    return this.#holder?.exitCode === null && this.#holder.signalCode === null;
  }

  /** @throws RuntimeError `package_failed` */
  async take({ longestMs, onWait }: LockWait): Promise<void> {
    const began = performance.now();
    while (!this.isHeld && (await this.#isTakenByAnother())) {
      if (performance.now() - began >= longestMs) {
        throw new RuntimeError(
          'package_failed',
          `dpkg has been in use by another program, such as apt, for ${renderDuration(longestMs)}: try again when it has finished`,
        );
      }
      onWait("waiting for dpkg's lock, which another program such as apt holds");
      await sleep(POLL_MS);
    }
  }

  async release(): Promise<void> {
    if (this.#holder === null || !this.isHeld) return;
    this.#holder.stdin?.destroy();
    await once(this.#holder, 'exit');
  }

  /** Any other failure, such as a read-only disk, is left for dpkg to report. */
  #isTakenByAnother(): Promise<boolean> {
    const child = spawn('perl', ['-e', HOLDER], { env: plainEnvironment(), stdio: ['pipe', 'pipe', 'ignore'] });
    return new Promise((resolve) => {
      child.stdout.once('data', () => {
        this.#holder = child;
        resolve(false);
      });
      child.once('error', () => resolve(false));
      child.once('exit', (code) => resolve(code === IS_TAKEN));
    });
  }
}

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
