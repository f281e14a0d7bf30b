import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { plainEnvironment } from '../../../host/run-command.ts';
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
