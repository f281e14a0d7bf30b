import { execFile } from 'node:child_process';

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
  return new Promise((resolve, reject) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ code: 0, stdout, stderr });
      else if (signal.aborted) reject(signal.reason);
      else if (typeof error.code === 'number') resolve({ code: error.code, stdout, stderr });
      else reject(error);
    });
  });
}

/** The output is parsed, so colours and translations are turned off. */
export function plainEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, LC_ALL: 'C.UTF-8', SYSTEMD_COLORS: '0', SYSTEMD_PAGER: '' };
}
