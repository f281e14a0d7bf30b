import { basename, join, resolve } from 'node:path';
import { splitConfigOption, variablesInForce } from '../../runtime/cosmovisor/settings.ts';
import { type Command, fileOf, type HostFacts, readFileOf, type Service } from '../facts/host-facts.ts';
import { type Invocation, inlineScriptIndex, invocationOf, isShell, plainName } from './invocation.ts';
import { environmentKey } from './script-variables.ts';
import { commandsOfScript, MAX_STATEMENTS } from './shell-script.ts';
import { UNKNOWN } from './shell-words.ts';
import { variablesOf } from './unit-command.ts';

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const CHANGES_USER = /^(sudo|gosu|su-exec|runuser|setpriv|chpst)$/;
const LAUNCHER =
  /^(exec|env|nice|ionice|taskset|numactl|chrt|nohup|setsid|stdbuf|flock|timeout|tini|tini-static|dumb-init|docker-init)$/;
/** Scripts may call each other, or themselves. */
const MAX_DEPTH = 6;
const MAX_STEPS = 2 * MAX_STATEMENTS;
/** Of all the scripts of one service, counted each time that one is called. */
const MAX_SCRIPT_CHARACTERS = 2 * 2 ** 20;
const BUILTIN = /^(echo|printf|test|\[\[?|:|true|false|set|unset|shift|exit|return|fi|done|esac|\})$/;

/** Whether the program only runs another one. */
export function isLauncher(program: string): boolean {
  return isShell(program) || LAUNCHER.test(basename(program)) || CHANGES_USER.test(basename(program));
}

/** The binary that Cosmovisor would run with these variables. */
export function supervisedBinary({ DAEMON_HOME, DAEMON_NAME }: Command['env']): string | null {
  return DAEMON_HOME?.startsWith('/') && DAEMON_NAME ? join(DAEMON_HOME, 'cosmovisor/current/bin', DAEMON_NAME) : null;
}

/** What Cosmovisor starts, by its variables and the config file that its command line names. */
async function supervisedCommand(
  command: Command,
  textOf: (path: string) => Promise<string | null>,
): Promise<Command | null> {
  const { file, rest } = splitConfigOption(command.argv.slice(1));
  const config = file === null ? null : await textOf(resolve(command.cwd, file));
  const env = { ...command.env, ...variablesInForce(command.env, config) };
  const binary = supervisedBinary(env);
  return binary === null ? null : { ...command, env, argv: [binary, ...rest.slice(rest[0] === 'run' ? 1 : 0)] };
}

export function isSupervisor({ program, args, env }: Invocation): boolean {
  const name = plainName(program);
  return name === 'cosmovisor' || (supervisedBinary(env) !== null && args[0] === 'run' && name !== env.DAEMON_NAME);
}

/** The absolute path of a program, as a shell would find it; null if there is none. */
export async function findProgram(
  host: HostFacts,
  service: Service,
  { program, env, cwd }: Pick<Invocation, 'program' | 'env' | 'cwd'>,
): Promise<string | null> {
  const directories = program.includes('/') ? [cwd] : (env.PATH ?? DEFAULT_PATH).split(':');
  for (const path of directories.map((directory) => resolve(cwd, directory, program))) {
    if (path.includes(UNKNOWN)) return null;
    const kind = (await fileOf(host, service, path))?.kind;
    if (kind === 'elf' || kind === 'script') return path;
  }
  return null;
}

/**
 * The programs that a service's configured command leads to, outermost first, through launchers, shell scripts and
 * Cosmovisor. Nothing is run.
 */
export async function followCommand(host: HostFacts, service: Service): Promise<Invocation[]> {
  const found: Invocation[] = [];
  const followed = new Set<string>();
  let characters = 0;
  const textOf = async (path: string): Promise<string | null> => {
    if (characters > MAX_SCRIPT_CHARACTERS) return null;
    const text = (await readFileOf(host, service, path))?.toString('utf8') ?? null;
    characters += text?.length ?? 0;
    return text;
  };

  async function followScript(script: string, start: Command, depth: number, changesUser: boolean): Promise<void> {
    for (const inner of await commandsOfScript(script, start, textOf)) await follow(inner, depth + 1, changesUser);
  }

  /** Launchers differ in their options, so the command starts at the first word that is a program. */
  async function launched({ argv, env, cwd }: Command): Promise<Command | null> {
    for (const [index, word] of argv.entries()) {
      if (index === 0 || /^(-|\d|\w+=)/.test(word) || /^-[ug]$|^--(user|group)$/.test(argv[index - 1] ?? '')) continue;
      const added = variablesOf(argv.slice(1, index));
      const inner = { argv: argv.slice(index), env: Object.keys(added).length === 0 ? env : { ...env, ...added }, cwd };
      const isOnlyOperand = argv[0] === 'exec' || service.root === null;
      if (isOnlyOperand || (await findProgram(host, service, { ...inner, program: word })) !== null) return inner;
    }
    return null;
  }

  async function follow(command: Command, depth: number, changesUser: boolean): Promise<void> {
    const [program = '', ...args] = command.argv;
    const key = JSON.stringify([command.argv, command.cwd, environmentKey(command.env), changesUser]);
    if (BUILTIN.test(program) || depth > MAX_DEPTH || followed.size > MAX_STEPS || followed.has(key)) return;
    followed.add(key);
    if (isShell(program)) {
      const at = inlineScriptIndex(command.argv);
      const [inline = '', ...operands] = command.argv.slice(at);
      if (at !== -1) return followScript(inline, { ...command, argv: operands }, depth, changesUser);
      const [file = UNKNOWN, ...rest] = args.slice(args.findIndex((word) => !word.startsWith('-')));
      const path = resolve(command.cwd, file);
      return followScript((await textOf(path)) ?? '', { ...command, argv: [path, ...rest] }, depth, changesUser);
    }
    // The entrypoint of a stopped container cannot be read. By convention it runs its arguments, and may add more.
    if (isLauncher(program) || (service.root === null && program.endsWith('.sh'))) {
      const inner = await launched(isLauncher(program) ? command : { ...command, argv: [...command.argv, UNKNOWN] });
      return inner === null ? undefined : follow(inner, depth, changesUser || CHANGES_USER.test(basename(program)));
    }
    const written = invocationOf(command);
    const path = await findProgram(host, service, written);
    const isScript = path !== null && (await fileOf(host, service, path))?.kind === 'script';
    found.push({ ...written, changesUser, program: path ?? written.program, kind: isScript ? 'script' : written.kind });
    const supervised = isSupervisor(written) ? await supervisedCommand(command, textOf) : null;
    if (supervised !== null) return follow(supervised, depth + 1, changesUser);
    const text = isScript ? await textOf(path) : null;
    if (path === null || text === null || !/^#!.*\b(ba|da|z)?sh\b/.test(text)) return;
    return followScript(text, { ...command, argv: [path, ...args] }, depth, changesUser);
  }

  if (service.command !== null) await follow(service.command, 0, false);
  return found;
}
