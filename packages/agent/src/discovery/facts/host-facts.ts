import { join } from 'node:path';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { isWithin } from '../../host/resolve-links.ts';

/** Everything that the rules of discovery can learn about a host. Nothing here changes it. */
export interface HostFacts {
  readonly services: readonly Service[];
  /** The IP addresses and names by which the host reaches itself. */
  readonly addresses: readonly string[];
  /** What could not be examined. */
  readonly gaps: readonly string[];
  /** Follows symbolic links; null if there is no such file. */
  file(path: string): Promise<FileFacts | null>;
  /** The Debian package that owns a file. */
  packageOf(path: string): Promise<string | null>;
  namesIn(directory: string): Promise<readonly string[]>;
  /** Null unless it is a regular file of moderate size that this account may read. */
  read(path: string, account: Account): Promise<Buffer | null>;
  /** A string at the top level of a JSON file of any size. */
  readJsonString(path: string, key: string, account: Account): Promise<string | null>;
  /** The release of its main module that Go has recorded in a binary; null for a build that has none. */
  goModuleVersion(path: string, module: string, account: Account): Promise<string | null>;
  /** The response to a GET path or a JSON-RPC method; null if there is none. A body that is not JSON is text. */
  query(endpoint: EndpointConfig, request: string, timeoutMs?: number): Promise<unknown>;
  /** Runs a binary in an empty home directory; null if it fails. */
  outputOf(command: Pick<Command, 'argv' | 'env'>, account: Account): Promise<string | null>;
}

export interface FileFacts {
  readonly kind: 'directory' | 'elf' | 'script' | 'data';
  readonly realPath: string;
  readonly uid: number;
}

export interface Account {
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

export interface Command {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
}

export interface Socket {
  readonly address: string;
  readonly port: number;
}

/** Paths are as the process sees them. */
export interface ProcessFacts extends Command {
  readonly pid: number;
  readonly parent: number;
  readonly exe: string;
  /** The file at `exe` is no longer the one that runs. */
  readonly isReplaced: boolean;
  readonly ageMs: number;
  readonly account: Account;
  readonly listens: readonly Socket[];
  readonly openFiles: readonly string[];
}

export type ServiceRuntime =
  | { readonly type: 'systemd'; readonly unit: string; readonly user?: string }
  | { readonly type: 'docker'; readonly container: string; readonly socket?: string };

/** A unit, a container, or a process that belongs to neither. */
export interface Service {
  /** `geth.service`, `alice/geth.service` for a user unit, a container's name, or `pid-123`. */
  readonly name: string;
  readonly runtime: ServiceRuntime | null;
  /** Oldest first. */
  readonly processes: readonly ProcessFacts[];
  /** What it is configured to run. */
  readonly command: Command | null;
  readonly account: Account;
  /** It runs, has crashed, or starts at boot. */
  readonly isInUse: boolean;
  /** Its unit file was edited after systemd had read it. */
  readonly needsReload?: boolean;
  /** It came with the operating system or a package. */
  readonly isPackaged: boolean;
  /** Why the agent could not upgrade a node in it, with the fix; it continues a sentence about the service. */
  readonly obstacle: string | null;
  /** Where the host sees the service's `/`; null for a stopped container. */
  readonly root: string | null;
  /** Null if it uses the host's network. */
  readonly network: PrivateNetwork | null;
  readonly container: ContainerFacts | null;
}

export interface PrivateNetwork {
  /** Equal for services that share one loopback interface. */
  readonly id: string;
  readonly addresses: readonly { readonly network: string; readonly ip: string; readonly isFixed: boolean }[];
  /** The names by which other containers on those networks reach it. */
  readonly aliases: readonly string[];
  readonly published: readonly { readonly port: number; readonly on: Socket }[];
}

export interface ContainerFacts {
  readonly image: string;
  readonly mounts: readonly { readonly source: string; readonly target: string }[];
  readonly composeProject: string | null;
}

/** Where a path of the service is stored on the host; null if it exists only inside a container. */
export function storedPath({ container, root }: Service, path: string): string | null {
  if (container === null) return root === null ? null : join(root, path);
  const [mount] = container.mounts
    .filter(({ target }) => isWithin(target, path))
    .sort((one, other) => other.target.length - one.target.length);
  return mount === undefined ? null : join(mount.source, path.slice(mount.target.length));
}

/** Where the host can read a path of the service. */
export function readablePath(service: Service, path: string): string | null {
  return storedPath(service, path) ?? (service.root === null ? null : join(service.root, path));
}

/** A file of the service. Its `realPath` is as the service sees it. */
export async function fileOf(host: HostFacts, service: Service, path: string): Promise<FileFacts | null> {
  const readable = readablePath(service, path);
  const file = readable === null ? null : await host.file(readable);
  // Links inside another root cannot be followed from here.
  return file === null || readable === path ? file : { ...file, realPath: path };
}

export async function readFileOf(host: HostFacts, service: Service, path: string): Promise<Buffer | null> {
  const readable = readablePath(service, path);
  return readable === null ? null : host.read(readable, service.processes[0]?.account ?? service.account);
}
