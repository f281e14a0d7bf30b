import { posix } from 'node:path';
import { isClientKeyName, keyFileKind } from '@hoodcloud/domain/node/key-files';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { isKeyFile, someOf } from '../../tree/tree-entry.ts';
import { ContainerFiles } from '../api/container-files.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import type { ContainerBackup } from '../backup/container-backup.ts';
import { ownChanges } from '../backup/saved-layer.ts';
import type { ContainerSwap } from '../swap/container-swap.ts';

const MOUNT_IT = 'stop the node, copy it out with docker cp, and mount it at the same path';

/**
 * Refuses files outside the mounts that carrying them over would not make safe.
 * @returns notes for the plan
 * @throws RuntimeError `writable_layer`
 */
export async function checkLayer(engine: DockerApi, view: ContainerView): Promise<string[]> {
  const paths = (await ownChanges(engine, view)).map(({ Path }) => Path);
  const keeps = (some: readonly string[]): string => `${nameOf(view)} keeps ${someOf(some, 20)} outside its mounts`;
  const named = paths.filter((path) => isKeyFile(path) && isClientKeyName(path));
  const states = named.filter((path) => keyFileKind(path) === 'signing_state');
  if (states.length > 0) {
    throw new RuntimeError(
      'writable_layer',
      `${keeps(states)}. If the container were removed during the upgrade, an older signing state would come back: ${MOUNT_IT}`,
    );
  }
  const keys = named.filter((path) => keyFileKind(path) === 'key');
  if (keys.length > 0 && view.Config.Labels?.['com.docker.compose.config-hash'] !== undefined) {
    throw new RuntimeError(
      'writable_layer',
      `${keeps(keys)}. The first "compose up" after an upgrade would delete that key: ${MOUNT_IT}`,
    );
  }
  return paths.length === 0
    ? []
    : [`${keeps(paths)}. They are copied into the new container, but are lost whenever you or Compose recreate it`];
}

/** The paths that both the container and the new image have changed. Keys are not among them, since they always stay. */
export async function layerConflicts(
  engine: DockerApi,
  swap: ContainerSwap,
  node: ContainerBackup,
  image: string,
): Promise<string[]> {
  const paths = (await ownChanges(engine, node.container)).map(({ Path }) => Path).filter((path) => !isKeyFile(path));
  if (paths.length === 0) return [];
  const next = await swap.rehearse(node, image, (view) => contentsOf(engine, view, paths));
  const own = await contentsOf(engine, node.container, [...next.keys()]);
  const differing = [...next.keys()].filter((path) => own.get(path) !== next.get(path));
  if (differing.length === 0) return [];
  const shipped = await swap.rehearse(node, node.container.Image, (view) => contentsOf(engine, view, differing));
  return differing.filter((path) => shipped.get(path) !== next.get(path));
}

/** Those of the paths that exist, with null for a directory. */
async function contentsOf(
  engine: DockerApi,
  view: ContainerView,
  paths: readonly string[],
): Promise<Map<string, string | null>> {
  const files = new ContainerFiles(engine, view);
  const asked = new Set(paths);
  const found = new Map<string, string | null>();
  for (const path of paths.toSorted()) {
    const parent = posix.dirname(path);
    const type = asked.has(parent) && found.get(parent) !== null ? null : await files.typeOf(path);
    if (type !== null) found.set(path, type === 'file' ? await files.text(path) : null);
  }
  return found;
}
