import { join } from 'node:path';
import { isWithin } from '../../host/resolve-links.ts';
import type { FileFacts, HostFacts, Service } from './host-facts.ts';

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
