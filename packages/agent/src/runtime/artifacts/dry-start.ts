import { chown, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CommandEnd, lastWords, runCommand } from '../../host/run-command.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { ServiceIdentity } from '../service/service-identity.ts';

export interface DryStart {
  /** The path of the new binary before it is installed. */
  readonly path: string;
  /** The chain's arguments, which must exit with 0. Null: `--version`, where any response shows that it runs. */
  readonly wanted: { readonly args: readonly string[]; readonly timeoutMs: number } | null;
  /** The service's user. The binary gets no privileges. */
  readonly identity: ServiceIdentity;
  readonly signal: AbortSignal;
}

/** The dry start for a chain that configures none. */
export const DEFAULT_DRY_START = { args: ['--version'], timeoutMs: 5_000 };
/** What the loaders of glibc and musl say when a library, or a version of one, is missing. */
const LOADER_TROUBLE =
  /error while loading shared libraries|version `[^']+' not found|symbol lookup error|Error (?:loading shared library|relocating)/;

/** What a JVM says when it is too old for a release, or when a jar is missing. */
const JVM_TROUBLE = /^.*(UnsupportedClassVersionError|NoClassDefFoundError|Could not find or load main class).*$/m;

/** The `setpriv` options for dropping capabilities, strictest first. */
const DROPS = [['--inh-caps=-all', '--bounding-set=-all'], ['--inh-caps=-all']] as const;
/**
 * Matches a failure of `setpriv` and not of the binary: it could not drop the capabilities, or the kernel refused
 * (EPERM) to run a file whose capabilities (`=ep`) are outside the bounding set.
 */
const SETPRIV_TROUBLE =
  /^setpriv: (?!failed to execute)|^setpriv: failed to execute.*Operation not permitted|^spawn setpriv/;

/**
 * Runs the new binary briefly before the node is stopped. It runs as the service's user, without privileges and in an
 * empty home directory, so it finds no data or keys. It is killed at the timeout.
 * @throws RuntimeError `not_executable` with the binary's output; `dry_start_failed` if the chain's dry start fails
 */
export async function requireStarts(dryStart: DryStart): Promise<void> {
  const { wanted, signal } = dryStart;
  const home = await emptyHome();
  try {
    if (process.getuid?.() === 0) await chown(home, dryStart.identity.uid, dryStart.identity.gid);
    const answer = await answerOf(dryStart, home);
    signal.throwIfAborted();
    if (dryStart.identity.guessed && answer.code === 126) return; // a guessed user may simply lack permission
    const error = dryStartError(answer, wanted);
    if (error !== null) throw error;
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

/** The temporary directory may be missing or full, which must not count against the new binary. */
async function emptyHome(): Promise<string> {
  const name = 'hoodcloud-dry-start-';
  return mkdtemp(join(tmpdir(), name)).catch(() => mkdtemp(join('/run', name)));
}

/** Drops as many privileges as possible. An agent in a container or a hardened unit may be unable to drop all. */
async function answerOf(dryStart: DryStart, home: string): Promise<CommandEnd> {
  const { path, identity } = dryStart;
  if (process.getuid?.() !== 0) return run([path], dryStart, home);
  for (const drop of DROPS) {
    const answer = await run([...withoutPrivileges(identity, drop), path], dryStart, home);
    if (!SETPRIV_TROUBLE.test(answer.output)) return answer;
  }
  return run([path], dryStart, home);
}

/** Runs `setpriv` twice, because the first is still privileged at its exec and would bypass the user's permissions. */
function withoutPrivileges({ uid, gid, groups }: ServiceIdentity, drop: readonly string[]): string[] {
  const group = groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`;
  return ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, group, ...drop, 'setpriv', '--no-new-privs'];
}

function run(program: readonly string[], { wanted, identity, signal }: DryStart, home: string): Promise<CommandEnd> {
  const { args, timeoutMs } = wanted ?? DEFAULT_DRY_START;
  const [file = '', ...before] = program;
  const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: home, TMPDIR: home, LANG: 'C', ...identity.loaderEnv };
  const asUser = file !== 'setpriv' && process.getuid?.() === 0;
  const user = asUser ? { uid: identity.uid, gid: identity.gid } : {};
  return runCommand({ program: file, args: [...before, ...args], env, cwd: home, timeoutMs, ...user }, signal);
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
