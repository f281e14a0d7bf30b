import { join } from 'node:path';
import type Docker from 'dockerode';
import { writeJson } from '../../../host/record-file.ts';
import { readBackupFile } from '../../backup/backup-manifest.ts';
import type { Endpoint } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { isSolitary } from '../clone/clone-networks.ts';

const NAME = 'networks.json';

/** Saves the definitions of the container's networks, which `compose down` and `network prune` remove once it stops. */
export async function saveNetworks(engine: DockerApi, view: ContainerView, dir: string): Promise<void> {
  const networks = await Promise.all(endpointsOf(view).map(([name]) => engine.network(name)));
  await writeJson(
    join(dir, NAME),
    networks.filter((network) => network !== null),
  );
}

/**
 * Creates those of the container's networks that were removed.
 * @returns the container with the ids that its networks have now
 */
export async function restoreNetworks(engine: DockerApi, view: ContainerView, dir: string): Promise<ContainerView> {
  const Networks: Record<string, Endpoint> = { ...view.NetworkSettings.Networks };
  let { NetworkMode } = view.HostConfig;
  for (const [name, endpoint] of endpointsOf(view)) {
    const id = (await engine.network(name))?.Id ?? (await createFromBackup(engine, name, dir));
    if (id === null || id === endpoint.NetworkID) continue;
    if (NetworkMode === endpoint.NetworkID) NetworkMode = name;
    Networks[name] = { ...endpoint, NetworkID: id };
  }
  return {
    ...view,
    HostConfig: { ...view.HostConfig, NetworkMode },
    NetworkSettings: { ...view.NetworkSettings, Networks },
  };
}

/** Whether a network of a stopped container was removed, so that Docker would refuse to start it. */
export async function hasLostNetwork(engine: DockerApi, view: ContainerView): Promise<boolean> {
  // The default bridge cannot be removed, and gets a new id each time Docker starts.
  const own = endpointsOf(view).filter(([name]) => name !== 'bridge' && name !== 'podman');
  const networks = await Promise.all(own.map(([name]) => engine.network(name)));
  return networks.includes(null);
}

/** @returns its id; null when the backup does not have it */
async function createFromBackup(engine: DockerApi, name: string, dir: string): Promise<string | null> {
  const saved = (await readBackupFile<Docker.NetworkInspectInfo[]>(join(dir, NAME)))?.find(({ Name }) => Name === name);
  if (saved === undefined) return null;
  const { Name, Driver, Internal, Attachable, EnableIPv6, IPAM, Options, Labels } = saved;
  const definition = { Name, Driver, Internal, Attachable, EnableIPv6, IPAM, Options, Labels, CheckDuplicate: true };
  const created = await engine.call(`create the network ${name}`, null, (docker) => docker.createNetwork(definition));
  return created.id;
}

function endpointsOf({ HostConfig, NetworkSettings }: ContainerView): [string, Endpoint][] {
  return isSolitary(HostConfig.NetworkMode) ? [] : Object.entries(NetworkSettings.Networks ?? {});
}
