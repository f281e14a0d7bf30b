import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { AgentError, errnoOf } from '../../errors/agent-error.ts';

/** The user that a service runs as, read from its main process. The same for every runtime. */
export interface ServiceIdentity {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  /** The dynamic loader's variables, which a new binary of the service also needs. */
  readonly loaderEnv: Readonly<Record<string, string>>;
  /** What a start script needs to find its interpreter. Options are left out, because they may claim memory or ports. */
  readonly interpreterEnv?: Readonly<Record<string, string>>;
  /** The service is not running, so the user was taken from the binary's owner. */
  readonly guessed: boolean;
}

const LOADER_VARIABLES = ['LD_LIBRARY_PATH', 'LD_PRELOAD'];
const INTERPRETER_VARIABLES = ['PATH', 'JAVA_HOME', 'DOTNET_ROOT', 'VIRTUAL_ENV'];

/** The binary's owner, the best guess for the service's user while it is stopped. */
export async function ownerOf(path: string): Promise<ServiceIdentity> {
  const { uid, gid } = await stat(path);
  return { uid, gid, groups: [], loaderEnv: {}, guessed: true };
}

/** Null if the process has exited or cannot be inspected. */
export async function identityOfProcess(pid: number): Promise<ServiceIdentity | null> {
  try {
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const environ = await readFile(`/proc/${pid}/environ`, 'utf8');
    const numbers = (name: string) =>
      (new RegExp(`^${name}:(.*)$`, 'm').exec(status)?.[1] ?? '').split(/\s+/).filter(Boolean).map(Number);
    const pairs = environ
      .split('\0')
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]);
    const [, uid] = numbers('Uid'); // real, effective, saved, file system
    const [, gid] = numbers('Gid');
    if (uid === undefined || gid === undefined) return null;
    const only = (names: readonly string[]) => Object.fromEntries(pairs.filter(([name = '']) => names.includes(name)));
    const environment = { loaderEnv: only(LOADER_VARIABLES), interpreterEnv: only(INTERPRETER_VARIABLES) };
    return { uid, gid, groups: numbers('Groups'), ...environment, guessed: false };
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES'].includes(errnoOf(error) ?? '')) return null;
    throw error;
  }
}

/** One line of /etc/passwd. */
export interface SystemUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/**
 * @param user name or number of a user in /etc/passwd
 * @throws AgentError `unknown_user`
 */
export function systemUser(user: string): SystemUser {
  for (const line of readFileSync('/etc/passwd', 'utf8').split('\n')) {
    const [name = '', , uid, gid, , home = ''] = line.split(':');
    if (uid !== undefined && (name === user || uid === user)) return { name, uid: Number(uid), gid: Number(gid), home };
  }
  throw new AgentError('unknown_user', `the user "${user}" of the agent's configuration isn't in /etc/passwd`);
}
