import { chown, rm } from 'node:fs/promises';
import { cpuWaitMs } from '../../host/process-table.ts';
import { type CommandEnd, lastWords, runCommand } from '../../host/run-command.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { ServiceIdentity } from '../service/service-identity.ts';
import { libraryPathsOf } from './sandbox/library-paths.ts';
import { TRIAL_HOME, type TrialView } from './sandbox/trial-root.ts';
import { findIsolation, type Isolation, runIsolated, SYSTEM_PATH, scratchFolder } from './sandbox/trial-sandbox.ts';

export interface DryStart {
  /** The path of the new binary before it is installed. */
  readonly path: string;
  /** The chain's arguments, which must exit with 0. Null: it is asked for its version, and any response passes. */
  readonly wanted: { readonly args: readonly string[]; readonly timeoutMs: number } | null;
  readonly versionArgs?: readonly string[] | undefined;
  /** The service's user. The binary gets no privileges. */
  readonly identity: ServiceIdentity;
  /** Directories that belong to the release. */
  readonly releaseDirs?: readonly string[];
  /** The node's own directories, of which the binary sees only the configs. */
  readonly node?: { readonly dataDir?: string | undefined; readonly configRoots: readonly string[] };
  readonly signal: AbortSignal;
}

/** The dry start for a chain that configures none. */
export const DEFAULT_DRY_START = { args: ['--version'], timeoutMs: 5_000 };
/** A Cosmos SDK binary builds its whole application first. */
const VERSION_MS = 10_000;
/** What the loaders of glibc and musl say when a library, or a version of one, is missing. */
const LOADER_TROUBLE =
  /error while loading shared libraries|version `[^']+' not found|symbol lookup error|Error (?:loading shared library|relocating)/;

/** What a JVM says when it is too old for a release, or when a jar is missing. */
const JVM_TROUBLE = /^.*(UnsupportedClassVersionError|NoClassDefFoundError|Could not find or load main class).*$/m;

/** The `setpriv` options for dropping capabilities, strictest first. With the second, root does not regain them. */
const DROPS = [
  ['--inh-caps=-all', '--bounding-set=-all'],
  ['--inh-caps=-all', '--securebits=+noroot,+noroot_locked'],
] as const;
/** An agent in a container or a hardened unit may be unable to drop all. */
const DROPS_ON_THE_HOST = [...DROPS, ['--inh-caps=-all']] as const;
/**
 * Matches a failure of `setpriv` and not of the binary: it could not drop the capabilities, or the kernel refused
 * (EPERM) to run a file whose capabilities (`=ep`) are outside the bounding set.
 */
const SETPRIV_TROUBLE =
  /^setpriv: (?!failed to execute)|^setpriv: failed to execute.*Operation not permitted|^spawn setpriv/;
/** Exports the arguments before `--`, and leaves those after it. */
const EXPORT = 'run=$(command -v setpriv); while [ "$1" != -- ]; do export "$1"; shift; done; shift';

/**
 * Runs the new binary briefly before the node is stopped, as the service's user, without privileges and in an empty home
 * directory. Where the host can isolate it, it has no network and no keys. It is killed at the timeout.
 * @returns what it printed; null unless it exited with 0
 * @throws RuntimeError `not_executable` with the binary's output; `dry_start_failed` if the chain's dry start fails
 */
export async function requireStarts(dryStart: DryStart): Promise<string | null> {
  const { wanted, signal } = dryStart;
  const isolation = await findIsolation(signal);
  const answer = await (isolation === null ? answerOnTheHost(dryStart) : isolatedAnswer(isolation, dryStart));
  signal.throwIfAborted();
  if (dryStart.identity.guessed && answer.code === 126) return null; // a guessed user may simply lack permission
  const error = dryStartError(answer, wanted);
  if (error?.code === 'dry_start_failed' && isolation !== null) {
    throw new RuntimeError(
      error.code,
      `${error.message}. A trial run has the node's configs, but no keys, data or network`,
    );
  }
  if (error !== null) throw error;
  return answer.code === 0 ? answer.output : null;
}

/** The arguments and the timeout of a trial run. */
export function trialCall({
  wanted,
  versionArgs,
}: Pick<DryStart, 'wanted' | 'versionArgs'>): NonNullable<DryStart['wanted']> {
  return wanted ?? (versionArgs ? { args: versionArgs, timeoutMs: VERSION_MS } : DEFAULT_DRY_START);
}

/** What a binary prints in a trial run; null if it fails. */
export async function trialOutput(dryStart: DryStart): Promise<string | null> {
  const isolation = await findIsolation(dryStart.signal);
  const { code, output } = await (isolation === null ? answerOnTheHost(dryStart) : isolatedAnswer(isolation, dryStart));
  return code === 0 ? output : null;
}

/** What a plan should say about the trial run on this host. */
export async function trialNotes(signal: AbortSignal): Promise<string[]> {
  if ((await findIsolation(signal)) !== null) return [];
  return ["this host gives the agent no namespaces, so the trial run can read the node's keys and reach the network"];
}

/** The binary can print what `setpriv` would, so every step must be safe. */
async function isolatedAnswer(isolation: Isolation, dryStart: DryStart): Promise<CommandEnd> {
  const { identity, signal } = dryStart;
  const view = await viewOf(dryStart);
  const { timeoutMs } = trialCall(dryStart);
  const user = isolation === 'user' ? [] : userOptions(identity);
  // The first process of a PID namespace ignores signals, so the shell stays.
  const run = (drop: readonly string[]): Promise<CommandEnd> => {
    const command = withoutPrivileges([...user, ...drop], dryStart, TRIAL_HOME, '"$run" --no-new-privs "$@"; exit $?');
    return runIsolated(isolation, { command, view, timeoutMs }, signal);
  };
  const answer = await run(DROPS[0]);
  return SETPRIV_TROUBLE.test(answer.output) ? run(DROPS[1]) : answer;
}

async function viewOf({ path, wanted, identity, releaseDirs = [], node }: DryStart): Promise<TrialView> {
  const { LD_LIBRARY_PATH = '', LD_PRELOAD = '', PATH = '', ...runtimes } = identity.loaderEnv;
  const programs = PATH.split(':').filter((directory) => /\/s?bin\/?$/.test(directory));
  const [roots, home] = [node?.configRoots ?? [], node?.dataDir === undefined ? [] : [node.dataDir]];
  const named = (wanted?.args ?? []).flatMap((argument) => /(?<=^|=)\/[^\s,]+$/.exec(argument) ?? []);
  return {
    shown: [path, ...releaseDirs, ...LD_PRELOAD.split(':'), ...programs, ...Object.values(runtimes)],
    libraryDirs: [...LD_LIBRARY_PATH.split(':'), ...(await libraryPathsOf(path))],
    nodeDirs: [...roots, ...home],
    // `--version` needs no configs, and they may hold passwords.
    configs: wanted === null ? { roots: [], others: [] } : { roots, others: [...named, ...home] },
  };
}

async function answerOnTheHost(dryStart: DryStart): Promise<CommandEnd> {
  const { path, identity, signal } = dryStart;
  const { args, timeoutMs } = trialCall(dryStart);
  const home = await scratchFolder();
  try {
    const isRoot = process.getuid?.() === 0;
    if (isRoot) await chown(home, identity.uid, identity.gid);
    for (const drop of isRoot ? DROPS_ON_THE_HOST : []) {
      const options = [...userOptions(identity), ...drop];
      const [program = '', ...rest] = withoutPrivileges(options, dryStart, home, 'exec "$run" --no-new-privs "$@"');
      const answer = await runCommand(
        { program, args: rest, env: { PATH: SYSTEM_PATH }, cwd: home, timeoutMs, excludedMs: cpuWaitMs },
        signal,
      );
      if (!SETPRIV_TROUBLE.test(answer.output)) return answer;
    }
    const user = isRoot ? { uid: identity.uid, gid: identity.gid } : {};
    return await runCommand(
      { program: path, args, env: environmentOf(identity, home), cwd: home, timeoutMs, excludedMs: cpuWaitMs, ...user },
      signal,
    );
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

function userOptions({ uid, gid, groups }: ServiceIdentity): string[] {
  return [`--reuid=${uid}`, `--regid=${gid}`, groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`];
}

function environmentOf({ loaderEnv }: ServiceIdentity, home: string): Record<string, string> {
  return { PATH: SYSTEM_PATH, HOME: home, TMPDIR: home, LANG: 'C', ...loaderEnv };
}

/**
 * The environment is set only after the privileges are gone, because it makes every program load the release's libraries.
 * @param start shell code that runs `"$@"`
 */
function withoutPrivileges(options: readonly string[], dryStart: DryStart, home: string, start: string): string[] {
  const { path, identity } = dryStart;
  const variables = Object.entries(environmentOf(identity, home)).map(([name, value]) => `${name}=${value}`);
  const shell = ['sh', '-c', `${EXPORT}; ${start}`, 'sh', ...variables];
  return ['setpriv', ...options, '--no-new-privs', ...shell, '--', path, ...trialCall(dryStart).args];
}

/** The error for a failed dry start; null if it passed. */
export function dryStartError(answer: CommandEnd, wanted: DryStart['wanted']): RuntimeError | null {
  return cannotRun(answer) ?? (wanted === null ? null : wrongAnswer(answer, wanted));
}

function cannotRun({ output, code, killedBy, timedOut }: CommandEnd): RuntimeError | null {
  if (timedOut) return null;
  const words = lastWords(output);
  if (killedBy !== null) {
    return new RuntimeError(
      'not_executable',
      `the new binary can't run on this host: it was killed by ${killedBy} immediately${words}; was it built for another processor?`,
    );
  }
  const jvm = code === 0 ? null : JVM_TROUBLE.exec(output);
  if (jvm !== null) {
    return new RuntimeError(
      'not_executable',
      `the new release can't run on this host's Java (${jvm[0].trim().slice(0, 500)}): install the version that it needs, or correct the release`,
    );
  }
  if (code !== 126 && code !== 127 && !LOADER_TROUBLE.test(output)) return null;
  return new RuntimeError(
    'not_executable',
    `the new binary can't run on this host${words}: install its missing dependencies, or use a build for this system`,
  );
}

function wrongAnswer(
  { output, code, timedOut }: CommandEnd,
  { args, timeoutMs }: NonNullable<DryStart['wanted']>,
): RuntimeError | null {
  if (code === 0 && !timedOut) return null;
  const how = timedOut ? `did not exit within ${timeoutMs} ms` : `exited with status ${code}`;
  return new RuntimeError(
    'dry_start_failed',
    `the new binary ${how} when run with "${args.join(' ')}"${lastWords(output)}: correct the binary, or dry_start in the chain's runtime.yaml`,
  );
}
