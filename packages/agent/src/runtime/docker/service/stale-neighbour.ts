import { execFile } from 'node:child_process';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';

const COMMAND_MS = 5_000;

interface BridgeAddress {
  readonly bridge: string;
  readonly address: string;
}

/**
 * Flushes the host's ARP entries for the container's addresses. Requests that arrive while the old container exits
 * leave an incomplete entry on Docker's bridge, and the kernel retries only after a second. The published port would be
 * unreachable for that long. Without `ip` or permission to use it, only that second is lost.
 */
export async function clearStaleNeighbours(engine: DockerApi, { NetworkSettings }: ContainerView): Promise<void> {
  const endpoints = Object.values(NetworkSettings.Networks ?? {});
  const found = await Promise.all(
    endpoints.map(async ({ NetworkID, IPAddress }) => {
      if (typeof NetworkID !== 'string' || typeof IPAddress !== 'string' || IPAddress === '') return null;
      const bridge = await bridgeOf(engine, NetworkID);
      return bridge === null ? null : { bridge, address: IPAddress };
    }),
  );
  await Promise.all(found.filter((entry): entry is BridgeAddress => entry !== null).map(flush));
}

async function bridgeOf(engine: DockerApi, networkId: string): Promise<string | null> {
  const network = await engine.call(`inspect the network ${networkId}`, null, (docker) =>
    docker.getNetwork(networkId).inspect(),
  );
  if (network.Driver !== 'bridge') return null;
  return network.Options?.['com.docker.network.bridge.name'] ?? `br-${networkId.slice(0, 12)}`;
}

function flush({ bridge, address }: BridgeAddress): Promise<void> {
  return new Promise((resolve) => {
    execFile('ip', ['neigh', 'flush', 'to', address, 'dev', bridge], { timeout: COMMAND_MS }, () => resolve());
  });
}
