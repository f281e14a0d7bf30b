import { callProgram } from '../../../host/run-command.ts';
import { shortId } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';

const COMMAND_MS = 5_000;

/**
 * Flushes the host's ARP entries for the container's addresses. Requests that arrive while the old container exits
 * leave an incomplete entry on Docker's bridge, and the kernel retries only after a second. The published port would be
 * unreachable for that long. Without `ip` or permission to use it, only that second is lost.
 */
export async function clearStaleNeighbours(engine: DockerApi, { NetworkSettings }: ContainerView): Promise<void> {
  const endpoints = Object.values(NetworkSettings.Networks ?? {});
  await Promise.all(
    endpoints.map(async ({ NetworkID, IPAddress }) => {
      if (typeof NetworkID !== 'string' || typeof IPAddress !== 'string' || IPAddress === '') return;
      const network = await engine.network(NetworkID);
      if (network?.Driver !== 'bridge') return;
      const bridge = network.Options?.['com.docker.network.bridge.name'] ?? `br-${shortId(NetworkID)}`;
      const args = ['neigh', 'flush', 'to', IPAddress, 'dev', bridge];
      await callProgram('ip', args, AbortSignal.timeout(COMMAND_MS)).catch(() => undefined); // the entry also expires
    }),
  );
}
