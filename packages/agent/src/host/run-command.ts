import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { withoutUsage } from '@hoodcloud/domain/text/usage-text';
import { schedulerTimes, sendSignal } from './process-table.ts';
import { trackStep } from './work-progress.ts';

/** A binary and its arguments, run without a shell. */
export interface CommandCall {
  readonly program: string;
  readonly args: readonly string[];
  /** Its whole environment. */
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  readonly uid?: number;
  readonly gid?: number;
  /** After this many milliseconds, it and all its children get SIGKILL. */
  readonly timeoutMs: number;
  /** How much of its time so far does not count toward the timeout, such as its wait for a processor. */
  readonly excludedMs?: (pid: number) => number;
}

/** How a command exited. If it could not be run, `code` is 127 and `output` has the error. */
export interface CommandEnd {
  readonly code: number | null;
  readonly killedBy: NodeJS.Signals | null;
  readonly timedOut: boolean;
  /** The end of its combined stdout and stderr. */
  readonly output: string;
}

/** Only the end of the output is kept, because that is where the reason for a failure usually is. */
const KEPT_OUTPUT = 64 * 1024;
/** How long to keep reading after the exit. Anything that still has the pipes open then is a leftover child. */
const LAST_WORDS_MS = 2_000;

/**
 * Runs a command in its own process group, so that its children do not outlive it, with limits on time and output.
 * Failures are returned, not thrown. Aborting the signal has the same effect as a timeout.
 */
export function runCommand(call: CommandCall, signal: AbortSignal): Promise<CommandEnd> {
  const { program, args, timeoutMs, excludedMs, ...options } = call;
  const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const began = performance.now();
  const waitedMs = (): number => (excludedMs && child.pid !== undefined ? excludedMs(child.pid) : 0);
  const ended = new Promise<CommandEnd>((resolve) => {
    let output = '';
    let timedOut = false;
    const take = (chunk: Buffer) => {
      output = (output + chunk.toString('utf8')).slice(-KEPT_OUTPUT);
    };
    child.stdout.on('data', take);
    child.stderr.on('data', take);
    const end = () => {
      timedOut = true;
      endGroup(child);
    };
    const endIfDue = (): void => {
      const leftMs = began + timeoutMs + waitedMs() - performance.now();
      if (leftMs > 0) timer = setTimeout(endIfDue, leftMs);
      else end();
    };
    let timer = setTimeout(endIfDue, timeoutMs);
    let lastWordsTimer: NodeJS.Timeout | undefined;
    signal.addEventListener('abort', end, { once: true });
    if (signal.aborted) end();
    const settle = (answer: Pick<CommandEnd, 'code' | 'killedBy'>) => {
      clearTimeout(timer);
      clearTimeout(lastWordsTimer);
      signal.removeEventListener('abort', end);
      resolve({ ...answer, output, timedOut });
    };
    child.on('error', (error) => {
      output = error.message;
      settle({ code: 127, killedBy: null });
    });
    // A child in its own session can keep the pipes open indefinitely, so `close` may never fire.
    child.on('exit', (code, killedBy) => {
      lastWordsTimer = setTimeout(() => {
        endGroup(child);
        child.stdout.destroy();
        child.stderr.destroy();
        settle({ code, killedBy });
      }, LAST_WORDS_MS);
    });
    child.on('close', (code, killedBy) => settle({ code, killedBy }));
  });
  return trackStep([program, ...args].join(' '), ended, () => schedulerTimes(child.pid).ranMs + waitedMs());
}

/** The last line of the output but for a usage text, in parentheses, which usually names the error; '' if there is none. */
export function lastWords(output: string): string {
  const line = withoutUsage(output.split('\n')).findLast((one) => one.trim() !== '');
  const words = line?.trim().replace(/^setpriv: failed to execute /, '');
  return words ? ` (${words.slice(0, 500)})` : '';
}

function endGroup({ pid }: ChildProcess): void {
  if (pid !== undefined) sendSignal(-pid, 'SIGKILL');
}

/** The result of running a binary. */
export interface Called {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The user and directory to run as; by default those of this process. */
export interface CallAs {
  readonly uid?: number;
  readonly gid?: number;
  readonly cwd?: string;
  /** Added to `plainEnvironment()`. */
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Runs a binary with an argument array and returns its exit code and output. Rejects if it can't be run (`ENOENT`) or
 * the signal aborts.
 */
export function callProgram(
  program: string,
  args: readonly string[],
  signal: AbortSignal,
  as: CallAs = {},
): Promise<Called> {
  const options = { ...as, signal, maxBuffer: 64 << 20, env: { ...plainEnvironment(), ...as.env } };
  let child: ChildProcess | undefined;
  const called = new Promise<Called>((resolve, reject) => {
    child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ code: 0, stdout, stderr });
      else if (signal.aborted) reject(signal.reason);
      else if (typeof error.code === 'number') resolve({ code: error.code, stdout, stderr });
      else reject(error);
    });
  });
  return trackStep([program, ...args].join(' '), called, () => schedulerTimes(child?.pid).ranMs);
}

/** The output is parsed, so colours and translations are turned off. */
export function plainEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, LC_ALL: 'C.UTF-8', SYSTEMD_COLORS: '0', SYSTEMD_PAGER: '' };
}
