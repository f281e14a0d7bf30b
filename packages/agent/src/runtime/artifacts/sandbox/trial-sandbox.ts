import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { orNullOn } from '../../../errors/agent-error.ts';
import { allPids, commandLineOf, cpuWaitMs, GONE_OR_FOREIGN } from '../../../host/process-table.ts';
import { type CommandEnd, runCommand } from '../../../host/run-command.ts';
import { buildTrialRoot, type Mount, TRIAL_HOME, type TrialView } from './trial-root.ts';

export const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
const UNSHARE = ['unshare', '--mount', '--net', '--ipc', '--pid', '--fork', '--kill-child'];
/** The shell that waits for the binary reports a fatal signal as an exit code. */
const FATAL = ['SIGILL', 'SIGTRAP', 'SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGKILL', 'SIGSEGV', 'SIGSYS'] as const;
const PROBE_MS = 30_000;
/** How many times its timeout a trial may take on a host whose processors are busy. */
const MAX_SLOWDOWN = 20;
const NOTHING: TrialView = { shown: [], libraryDirs: [], nodeDirs: [], configs: { roots: [], others: [] } };

/**
 * Who creates the namespaces. `systemd` does it for an agent whose own unit may not, and `user` is a user namespace for
 * an agent that is not root.
 */
export type Isolation = 'agent' | 'systemd' | 'user';

export interface SandboxCall {
  /** Starts as the namespace's root, and must drop its privileges. */
  readonly command: readonly string[];
  readonly view: TrialView;
  readonly timeoutMs: number;
}

let known: Isolation | undefined;

/** How this host can isolate a trial run; null if it cannot. Only a trusted program is asked, never the new binary. */
export async function findIsolation(signal: AbortSignal): Promise<Isolation | null> {
  const asRoot: Isolation[] = existsSync('/run/systemd/system') ? ['agent', 'systemd'] : ['agent'];
  const probe = { command: ['setpriv', '--bounding-set=-all', 'true'], view: NOTHING, timeoutMs: PROBE_MS };
  for (const isolation of process.getuid?.() === 0 ? asRoot : (['user'] as const)) {
    if (known === undefined && (await runIsolated(isolation, probe, signal)).code === 0) known = isolation;
  }
  signal.throwIfAborted();
  return known ?? null;
}

/** Runs a command without a network, without the host's processes and sockets, and with only `view` of its files. */
export async function runIsolated(isolation: Isolation, call: SandboxCall, signal: AbortSignal): Promise<CommandEnd> {
  const folder = await scratchFolder();
  try {
    const [files, root, script] = [join(folder, 'files'), join(folder, 'root'), join(folder, 'run.sh')];
    await Promise.all([mkdir(files), mkdir(root)]);
    await chmod(files, 0o755);
    const [mounts, fstab] = [await buildTrialRoot(files, call.view), join(folder, 'fstab')];
    await writeFile(fstab, fstabOf(root, [{ source: files, target: '.' }, ...mounts]));
    // In a file, because systemd would expand `$` in arguments.
    await writeFile(script, scriptOf(isolation, { fstab, root }, mounts, call.command));
    const unit = `hoodcloud-trial-${randomUUID()}.service`;
    const [program = '', ...args] = [...launcherOf(isolation, unit, call.timeoutMs), 'sh', script];
    const how = { env: { PATH: SYSTEM_PATH, LANG: 'C' }, cwd: '/', timeoutMs: call.timeoutMs };
    const end = await runCommand({ program, args, ...how, excludedMs: cpuWaitOf(script) }, signal);
    if (end.timedOut && isolation === 'systemd') {
      await runCommand(
        { ...how, program: 'systemctl', args: ['stop', unit], timeoutMs: PROBE_MS },
        AbortSignal.timeout(PROBE_MS),
      );
    }
    const killedBy = FATAL.find((name) => end.code === 128 + constants.signals[name]);
    return killedBy === undefined ? end : { ...end, code: null, killedBy };
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** The sandbox is found by its command line, because one that systemd starts is not the agent's child. */
function cpuWaitOf(script: string): () => number {
  const isSandbox = (line: string): boolean => /^[^\0]*unshare\0/.test(line) && line.includes(script);
  let pid: number | undefined;
  return () => {
    pid ??= allPids().find((one) => isSandbox(orNullOn(GONE_OR_FOREIGN, () => commandLineOf(one)) ?? ''));
    return pid === undefined ? 0 : cpuWaitMs(pid);
  };
}

/** The temporary directory may be missing or full, which must not count against the new binary. */
export function scratchFolder(): Promise<string> {
  const name = 'hoodcloud-dry-start-';
  return mkdtemp(join(tmpdir(), name)).catch(() => mkdtemp(join('/run', name)));
}

function launcherOf(isolation: Isolation, unit: string, timeoutMs: number): string[] {
  if (isolation === 'agent') return UNSHARE;
  if (isolation === 'user') return [...UNSHARE, '--user', '--map-root-user'];
  // Its own limit ends the unit if the agent dies first.
  const settings = [`RuntimeMaxSec=${MAX_SLOWDOWN * timeoutMs + PROBE_MS}ms`, 'KillSignal=SIGKILL'].flatMap((one) => [
    '-p',
    one,
  ]);
  return ['systemd-run', '--quiet', '--wait', '--pipe', '--collect', `--unit=${unit}`, ...settings, '--', ...UNSHARE];
}

/** One `mount` makes all bind mounts, because starting it costs far more than a mount. */
function fstabOf(root: string, mounts: readonly Pick<Mount, 'source' | 'target'>[]): string {
  const field = (path: string): string =>
    path.replace(/[\t-\r \\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return mounts.map(({ source, target }) => `${field(source)} ${field(join(root, target))} none rbind 0 0\n`).join('');
}

function scriptOf(
  isolation: Isolation,
  { fstab, root }: Record<'fstab' | 'root', string>,
  mounts: readonly Mount[],
  command: readonly string[],
): string {
  const line = (...words: string[]): string => words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
  // A remount keeps the other options, which a user namespace may not drop.
  const readOnly = ({ target }: Mount): string => line('mount', '-n', '-o', 'remount,bind,ro', join(root, target));
  // Read-only, because a node that runs as root could write kernel settings without any capability.
  const kernel = (type: string, at: string) =>
    line('mount', '-n', '-t', type, '-o', 'ro,nosuid,nodev,noexec', type, join(root, at));
  // In a container, a user namespace gets no /proc of its own. It cannot look into the host's processes either way.
  const hostProc =
    isolation === 'user' ? ` 2>/dev/null || ${line('mount', '-n', '--rbind', '/proc', join(root, 'proc'))}` : '';
  return [
    'set -e',
    `export PATH=${SYSTEM_PATH}`,
    'ip link set lo up 2>/dev/null || true',
    line('mount', '-n', '-a', '-T', fstab),
    ...mounts.filter(({ isWritable }) => !isWritable).map(readOnly),
    `${kernel('sysfs', 'sys')} 2>/dev/null || true`,
    `${kernel('proc', 'proc')}${hostProc}`,
    `exec ${line('chroot', root, 'env', '-i', '-C', TRIAL_HOME, `PATH=${SYSTEM_PATH}`, ...command)}\n`,
  ].join('\n');
}
