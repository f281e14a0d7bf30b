import { constants } from 'node:fs';
import { access } from 'node:fs/promises';
import type { ReserveBuilder } from '../../../host/disk-reserve.ts';
import type { DockerApi } from '../api/docker-api.ts';

/** A container's directories, layers and settings take about 200 KB and 50 inodes. */
const CONTAINER = { bytes: 1 << 20, inodes: 100 };

/** Reserves room for Docker to create a container. An agent that may not write to Docker's directory cannot. */
export async function reserveContainer(reserve: ReserveBuilder, engine: DockerApi, signal: AbortSignal): Promise<void> {
  const info: { DockerRootDir?: string } = await engine.call("read Docker's settings", signal, (docker) =>
    docker.info(),
  );
  const root = info.DockerRootDir ?? '';
  const mayWrite = await access(root, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (mayWrite) await reserve.ballast(root, CONTAINER.bytes, CONTAINER.inodes);
}
