import { dirname, join } from 'node:path';
import { splitQuoted } from '../discovery/commands/shell-words.ts';
import { execStartOf } from '../discovery/commands/unit-command.ts';
import type { Account, FileFacts, HostFacts, ProcessFacts, Service } from '../discovery/facts/host-facts.ts';
import { topLevelString } from '../discovery/live/top-level-string.ts';
import { addressOf } from '../discovery/rules/addresses.ts';

/** The content of a native binary. */
export const ELF = '\x7fELF';
export const ACCOUNT: Account = { uid: 1000, gid: 1000, home: '/home/hoodcloud' };

export interface RecordedProcess extends Partial<Omit<ProcessFacts, 'listens' | 'argv'>> {
  readonly line: string;
  /** Ports on all addresses, or `ADDRESS:PORT`. */
  readonly listens?: readonly (number | string)[];
}

export interface Recording {
  readonly services: readonly Service[];
  /** A path that ends in a slash is a directory, and content that starts with `-> ` is a link to an absolute path. */
  readonly files?: Readonly<Record<string, string>>;
  /** By `URL REQUEST`. */
  readonly responses?: Readonly<Record<string, unknown>>;
  /** The module's version, by the binary's path. */
  readonly goModules?: Readonly<Record<string, string>>;
  /** By command line. */
  readonly outputs?: Readonly<Record<string, string>>;
}

/** A host from recorded facts. `used` lists what was read, requested and run. */
export function recordedHost(recording: Recording): HostFacts & { readonly used: string[] } {
  const { services, files = {}, responses = {}, outputs = {} } = recording;
  const used: string[] = [];
  const real = (path: string): string => {
    const inParent = path === '/' ? path : join(real(dirname(path)), path.slice(dirname(path).length));
    return files[inParent]?.startsWith('-> ') ? real(files[inParent].slice(3)) : inParent;
  };
  const below = (path: string): string[] => Object.keys(files).filter((one) => one.startsWith(`${real(path)}/`));
  const read = async (path: string): Promise<Buffer | null> => {
    used.push(`read ${path}`);
    const content = files[real(path)];
    return content === undefined ? null : Buffer.from(content);
  };
  const kindOf = (content: string): FileFacts['kind'] =>
    content === ELF ? 'elf' : content.startsWith('#!') ? 'script' : 'data';
  return {
    used,
    services,
    addresses: ['192.0.2.10'],
    gaps: [],
    file: async (path) => {
      const content = files[real(path)];
      if (content === undefined && below(path).length === 0) return null;
      const uid = path.startsWith('/etc/private/') ? 0 : ACCOUNT.uid;
      return { kind: content === undefined ? 'directory' : kindOf(content), realPath: real(path), uid };
    },
    packageOf: async (path) => (path.startsWith('/usr/bin/') ? 'package' : null),
    namesIn: async (path) => below(path).map((one) => one.slice(real(path).length + 1).split('/')[0] ?? ''),
    read,
    readJsonString: async (path, key) => topLevelString([(await read(path)) ?? Buffer.of()], key),
    goModuleVersion: async (path) => recording.goModules?.[path] ?? null,
    query: async ({ url }, request) => {
      used.push(`query ${url} ${request}`);
      return responses[`${url} ${request}`] ?? null;
    },
    outputOf: async ({ argv }, { uid }) => {
      used.push(`run ${argv.join(' ')} as ${uid}`);
      return outputs[argv.join(' ')] ?? null;
    },
  };
}

function processOf({ line, listens = [], ...rest }: RecordedProcess, env: ProcessFacts['env']): ProcessFacts {
  const argv = splitQuoted(line);
  const sockets = listens.flatMap((text) => addressOf(String(text)) ?? []);
  return {
    ...{ pid: 100, parent: 100, exe: argv[0] ?? '', argv, env, cwd: '/', account: ACCOUNT },
    ...{ isReplaced: false, ageMs: 3_600_000, openFiles: [], ...rest },
    listens: sockets.map(({ host, port }) => ({ address: host || '0.0.0.0', port })),
  };
}

interface UnitOptions extends Partial<Service> {
  readonly env?: Readonly<Record<string, string>>;
  /** A process without a `line` runs `ExecStart`. Without any, the unit is stopped. */
  readonly runs?: readonly Partial<RecordedProcess>[];
}

/** @param execStart as `systemctl show` prints it, without quotes */
export function unit(name: string, execStart: string, { env: own, runs = [], ...rest }: UnitOptions = {}): Service {
  const env = { HOME: ACCOUNT.home, PATH: '/usr/local/bin:/usr/bin:/bin', ...own };
  const argv = execStartOf(`{ path=${execStart.split(' ')[0]} ; argv[]=${execStart} ; ignore_errors=no }`, env) ?? [];
  return {
    name: `${name}.service`,
    runtime: { type: 'systemd', unit: `${name}.service` },
    processes: runs.map((one) => processOf({ line: argv.join(' '), ...one }, env)),
    command: { argv, env, cwd: '/' },
    ...{
      account: ACCOUNT,
      isInUse: true,
      isPackaged: false,
      obstacle: null,
      root: '/',
      network: null,
      container: null,
    },
    ...rest,
  };
}

interface ContainerOptions extends UnitOptions {
  /** Host paths by their path in the container. */
  readonly mounts?: Readonly<Record<string, string>>;
  /** Host ports by their port in the container. */
  readonly ports?: Readonly<Record<number, number>>;
  readonly project?: string;
}

/** A container on its project's network, where it also has its name without the project's. */
export function container(name: string, image: string, command: string, options: ContainerOptions = {}): Service {
  const { mounts = {}, ports = {}, project, ...rest } = options;
  const published = Object.entries(ports).map(([port, on]) => ({ port: Number(port), on: { address: '', port: on } }));
  return {
    ...unit(name, command, rest),
    name,
    runtime: { type: 'docker', container: name },
    root: rest.runs ? `/proc/${name}/root` : null,
    network: {
      id: name,
      addresses: [{ network: project ?? 'bridge', ip: `172.18.0.${name.length}`, isFixed: false }],
      aliases: [name, name.replace(`${project}-`, '')],
      published,
    },
    container: {
      image,
      mounts: Object.entries(mounts).map(([target, source]) => ({ source, target })),
      composeProject: project ?? null,
    },
  };
}

/** Binaries in /usr/local/bin, and empty directories. */
export function installed(binaries: string, ...directories: readonly string[]): Record<string, string> {
  return Object.fromEntries([
    ...binaries.split(' ').map((name) => [name.startsWith('/') ? name : `/usr/local/bin/${name}`, ELF]),
    ...directories.map((path) => [`${path}/`, '']),
  ]);
}

/** The files of a Cosmos SDK node's home directory. */
export function sdkHome(home: string, chainId: string, config = '', signedHeight = 0): Record<string, string> {
  return {
    [`${home}/config/config.toml`]: config,
    [`${home}/config/app.toml`]: '',
    [`${home}/config/genesis.json`]: JSON.stringify({ app_state: { ibc: { chain_id: 'other-1' } }, chain_id: chainId }),
    [`${home}/config/priv_validator_key.json`]: '{}',
    [`${home}/data/priv_validator_state.json`]: `{"height":"${signedHeight}"}`,
    [`${home}/data/blockstore.db/`]: '',
  };
}
