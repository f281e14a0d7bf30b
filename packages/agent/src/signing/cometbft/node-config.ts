import { dirname, isAbsolute, join } from 'node:path';
import { optionValues } from '../../discovery/commands/arguments.ts';
import { readSmall } from '../../host/read-small.ts';

/** In a container, an init process and a script may stand above the node. */
const WRAPPERS = 3;

interface Invocation {
  readonly args: readonly string[];
  readonly environment: readonly string[];
}

/** A node's config.toml, and what overrides it. */
interface NodeConfig {
  readonly toml: string;
  /** A setting from its arguments or variables. */
  readonly given: (name: string) => string | undefined;
  /** Where the agent finds its home while it runs. */
  readonly home: string;
}

/** Null if it cannot be read. Never rejects. */
export async function readNodeConfig(pid: number | null, dataDir?: string): Promise<NodeConfig | null> {
  const { args, environment } = await invocationOf(pid);
  // Each chain gives its variables a prefix of its own.
  const given = (name: string): string[] => [
    ...optionValues(args, name).flatMap((value) => value ?? []),
    ...environment.flatMap(
      (line) => new RegExp(`^\\w+${name.toUpperCase().replaceAll('.', '_')}=(.+)`).exec(line)?.[1] ?? [],
    ),
  ];
  // A container's paths are not the host's.
  const asItSees = (path: string): string =>
    pid === null ? path : `/proc/${pid}/${isAbsolute(path) ? 'root' : 'cwd'}/${path}`;
  const homes = [...given('home').map(asItSees), ...(dataDir === undefined ? [] : [dataDir, dirname(dataDir)])];
  for (const home of homes) {
    const toml = (await readSmall(`${home}/config/config.toml`))?.toString();
    if (toml === undefined) continue;
    return { toml, home, given: (name) => given(name)[0] };
  }
  return null;
}

/** The arguments and variables of a process and its descendants, whose own take precedence. */
export async function invocationOf(pid: number | null, depth: number = WRAPPERS): Promise<Invocation> {
  if (pid === null) return { args: [], environment: [] };
  const words = async (file: string, separator: string): Promise<string[]> =>
    (await readSmall(join('/proc', String(pid), file)))?.toString().split(separator).slice(0, -1) ?? [];
  const children = depth === 0 ? [] : await words(`task/${pid}/children`, ' ');
  const below = await Promise.all(children.map((child) => invocationOf(Number(child), depth - 1)));
  return {
    args: [...(await words('cmdline', '\0')), ...below.flatMap(({ args }) => args)],
    environment: [...below.flatMap(({ environment }) => environment), ...(await words('environ', '\0'))],
  };
}
