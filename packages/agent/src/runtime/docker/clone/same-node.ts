import { posix } from 'node:path';
import { inlineScript, withoutLaunchers } from '../api/command-line.ts';
import type { MountPoint } from '../api/container-inspect.ts';

type Labels = Readonly<Record<string, string>> | null | undefined;
type Mount = Pick<MountPoint, 'Source' | 'Destination' | 'RW'> & { readonly Name?: string | undefined };

/** The facts about a running container that distinguish one node from another. */
export interface Workload {
  readonly mounts: readonly Mount[];
  /** The configured command, and the main process's current one, which differs after a wrapper script's `exec`. */
  readonly commands: readonly (readonly string[])[];
}

/** Whether both are containers of one Compose service. Those of `compose run` are not: they run other commands. */
export function isSameComposeService(one: Labels, other: Labels): boolean {
  const service = composeServiceOf(one);
  return service !== null && service === composeServiceOf(other);
}

/** An image that Compose built passes the first two labels on to any container; only Compose sets the third. */
function composeServiceOf(labels: Labels): string | null {
  const [project, service, oneOff] = ['project', 'service', 'oneoff'].map(
    (name) => labels?.[`com.docker.compose.${name}`],
  );
  return project !== undefined && service !== undefined && oneOff === 'False' ? `${project} ${service}` : null;
}

/**
 * Whether another container can write to the node's data: the mount that contains `dataDir` or, if there is none, all
 * of the node's writable mounts. Two nodes may legitimately share a log or socket directory.
 */
export function sharesData(node: readonly Mount[], other: readonly Mount[], dataDir: string | null): boolean {
  const writable = node.filter(isStorage);
  const holding = writable.filter(({ Source }) => dataDir !== null && isWithin(dataDir, Source));
  const data = holding.length > 0 ? holding : writable;
  const theirs = new Set(other.filter(isStorage).map(sourceOf));
  return data.length > 0 && data.every((mount) => theirs.has(sourceOf(mount)));
}

/**
 * Whether a container that shares the node's data is a copy of the node rather than a sidecar. A copy runs the same
 * binary and subcommand (`lighthouse bn` is not `lighthouse vc`) in the same directory of the shared mount. Pure.
 */
export function runsSameNode(node: Workload, other: Workload): boolean {
  const roles = new Set(node.commands.filter((command) => command.length > 0).map(roleOf));
  if (!other.commands.some((command) => roles.has(roleOf(command)))) return false;
  const [ours, theirs] = [writablePaths(node), writablePaths(other)];
  return ours.length === 0 || theirs.length === 0 || ours.some((path) => theirs.includes(path));
}

/** Program and subcommands, without flags, their values, ports and paths: those may differ in a copy. */
function roleOf(command: readonly string[]): string {
  const words = withoutLaunchers(command);
  const [program = '', ...args] = words;
  const isFlagValue = (index: number): boolean => /^-[^=]+$/.test(args[index - 1] ?? '');
  const subcommands = args.filter((word, index) => /^[a-z][a-z_-]*$/i.test(word) && !isFlagValue(index));
  return inlineScript(words) ?? [posix.basename(program), ...subcommands].join(' ');
}

/** The arguments that lead into a writable mount, as the host sees them. */
function writablePaths({ mounts, commands }: Workload): string[] {
  const paths = commands.flatMap((command) => withoutLaunchers(command).slice(1));
  return paths
    .map((word) => posix.normalize(`${word.replace(/^-[^=]*=/, '')}/`).slice(0, -1))
    .flatMap((path) =>
      mounts
        .filter((mount) => isStorage(mount) && isWithin(path, mount.Destination))
        .map((mount) => `${sourceOf(mount)}${path.slice(mount.Destination.length)}`),
    );
}

function isStorage(mount: Mount): boolean {
  return mount.RW && sourceOf(mount) !== '';
}

/** Docker's container list omits the path of a volume. */
function sourceOf({ Name, Source }: Mount): string {
  return Name || Source;
}

/** Whether a path is the directory or lies in it. */
export function isWithin(path: string, directory: string): boolean {
  return directory !== '' && (path === directory || path.startsWith(directory === '/' ? '/' : `${directory}/`));
}
