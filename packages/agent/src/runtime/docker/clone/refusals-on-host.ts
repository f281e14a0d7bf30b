import type Docker from 'dockerode';
import { isAtLeast } from '../api/api-version.ts';
import { CHANGE, IS_FOLDER, pathStat } from '../api/container-files.ts';
import type { ContainerInspect, ImageInspect } from '../api/container-inspect.ts';
import {
  type CloneRefusal,
  cloneRefusals,
  isTempOrLog,
  WRITABLE_LAYER_LIMIT,
  type WrittenFile,
} from './clone-refusals.ts';

export interface RefusalQuestion {
  readonly container: ContainerInspect;
  readonly oldImage: ImageInspect | null;
  /** As in `RefusalInput`. */
  readonly writableLayerLimit?: number | null;
  /** Saves asking for the engine's version, which is slow: Docker runs its helper binaries to answer. */
  readonly isDocker?: boolean;
}

/**
 * Calls `cloneRefusals` with the host's other containers and this one's writable layer. Changes nothing.
 * @throws Docker's error
 */
export async function refusalsOnHost(engine: Docker, question: RefusalQuestion): Promise<CloneRefusal[]> {
  const { container, writableLayerLimit = WRITABLE_LAYER_LIMIT } = question;
  const others = await otherContainers(engine, container.Id);
  const written = writableLayerLimit === null ? [] : await writtenFiles(engine, container.Id, writableLayerLimit);
  const changesRestartPolicy = question.isDocker || (await canChangeRestartPolicy(engine));
  return cloneRefusals({ ...question, others, written, changesRestartPolicy });
}

/** Docker always can; Podman can since 5.1. */
async function canChangeRestartPolicy(engine: Docker): Promise<boolean> {
  const { Components } = (await engine.version()) as { Components?: { Name: string; Version: string }[] };
  const podman = Components?.find(({ Name }) => Name === 'Podman Engine');
  return podman === undefined || isAtLeast(podman.Version, '5.1');
}

async function otherContainers(engine: Docker, id: string): Promise<ContainerInspect[]> {
  const listed = await engine.listContainers({ all: true });
  const inspects = await Promise.all(
    listed
      .filter((other) => other.Id !== id)
      .map(async (other) => {
        try {
          return (await engine.getContainer(other.Id).inspect()) as unknown as ContainerInspect;
        } catch (error) {
          if ((error as { statusCode?: number }).statusCode === 404) return undefined; // removed in the meantime
          throw error;
        }
      }),
  );
  return inspects.filter((inspect) => inspect !== undefined);
}

/**
 * The files in a container's writable layer, except temporary files and logs. Empty when the whole layer is within the
 * limit. Stops listing once the limit is exceeded.
 */
export async function writtenFiles(engine: Docker, id: string, limit: number): Promise<WrittenFile[]> {
  const container = engine.getContainer(id);
  const { SizeRw = 0 } = (await container.inspect({ size: true } as object)) as { SizeRw?: number };
  if (SizeRw <= limit) return [];
  const changes = ((await container.changes()) ?? []) as { Path: string; Kind: number }[];
  const written: WrittenFile[] = [];
  let bytes = 0;
  for (const { Path, Kind } of changes) {
    if (Kind === CHANGE.deleted || isTempOrLog(Path) || bytes > limit) continue;
    const { size, mode } = await pathStat(container, Path);
    if (mode >= IS_FOLDER) continue;
    written.push({ path: Path, bytes: size });
    bytes += size;
  }
  return written;
}
