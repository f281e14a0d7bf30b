import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { describeError } from '../../errors/agent-error.ts';
import { commandOf } from '../../runtime/docker/api/command-line.ts';
import { type ContainerView, DEFAULT_SOCKET, DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { variablesOf } from '../commands/unit-command.ts';
import type { PrivateNetwork, Service } from '../facts/host-facts.ts';
import type { HostProcess } from './read-processes.ts';

const PODMAN_SOCKET = '/run/podman/podman.sock';
/** What a container exits with when it is stopped on purpose. */
const STOPPED = [0, 130, 137, 143];

type Bindings = Readonly<Record<string, readonly { HostIp?: string; HostPort?: string }[] | null>>;

/** The containers of each engine that runs. Adds to `gaps` what cannot be read. */
export async function readContainers(processes: readonly HostProcess[], gaps: string[]): Promise<Service[]> {
  // A connection to the socket of a stopped Docker would start it, and with it its containers.
  const daemons = processes.filter(({ exe, hasOwnRoot }) => basename(exe) === 'dockerd' && !hasOwnRoot);
  const sockets = daemons.map(({ account: { uid } }) => (uid === 0 ? DEFAULT_SOCKET : `/run/user/${uid}/docker.sock`));
  const services: Service[] = [];
  for (const socket of new Set([...sockets, PODMAN_SOCKET].filter((path) => existsSync(path)))) {
    try {
      const api = new DockerApi(socket);
      const listed = await api.call('list the containers', null, (docker) => docker.listContainers({ all: true }));
      const views = (await Promise.all(listed.map(({ Id }) => api.container(Id)))).filter((view) => view !== null);
      const lasting = views.filter(({ Config }) => Config.Labels?.['com.docker.compose.oneoff'] !== 'True');
      services.push(...lasting.map((view) => serviceOf(view, views, socket, processes)));
    } catch (error) {
      gaps.push(`The containers of ${socket} were not examined: ${describeError(error).message}`);
    }
  }
  return services.sort((one, other) => one.name.localeCompare(other.name));
}

function serviceOf(
  view: ContainerView,
  views: readonly ContainerView[],
  socket: string,
  all: readonly HostProcess[],
): Service {
  const { Config, State } = view;
  const name = view.Name.replace(/^\//, '');
  // Parents are older than their children. Commands of `docker exec` descend from the engine, and are not included.
  const pids = new Set<number>();
  for (const { pid, parent } of all) if (pid === State.Pid || pids.has(parent)) pids.add(pid);
  const processes = all.filter(({ pid }) => pids.has(pid));
  const env = variablesOf(Config.Env ?? []);
  const isRoot = /^(root|0|)(:|$)/.test(String(Config.User ?? ''));
  return {
    name,
    runtime: { type: 'docker', container: name, ...(socket !== DEFAULT_SOCKET && { socket }) },
    processes,
    command: { argv: commandOf(Config), env, cwd: String(Config.WorkingDir || '/') },
    account: processes[0]?.account ?? { uid: 0, gid: 0, home: isRoot ? '/root' : '/' },
    isInUse: State.Running || State.Restarting || !STOPPED.includes(State.ExitCode),
    isPackaged: false,
    obstacle: obstacleOf(view),
    root: processes.length === 0 ? null : `/proc/${State.Pid}/root`,
    network: networkOf(view, views),
    container: {
      image: String(Config.Image ?? ''),
      mounts: view.Mounts.filter(({ Source }) => Source).map((mount) => ({
        source: mount.Source,
        target: mount.Destination,
      })),
      composeProject: Config.Labels?.['com.docker.compose.project'] ?? null,
    },
  };
}

function obstacleOf({ Config, HostConfig }: ContainerView): string | null {
  if (Config.Labels?.['com.docker.swarm.service.id'] ?? Config.Labels?.['io.kubernetes.pod.uid']) {
    return 'is managed by Swarm or Kubernetes, which would start a second instance during an upgrade.';
  }
  return HostConfig.AutoRemove
    ? 'was started with --rm, so it could not be rolled back. Recreate it without --rm.'
    : null;
}

function networkOf(view: ContainerView, views: readonly ContainerView[]): PrivateNetwork | null {
  const [, shared] = /^container:(.+)$/.exec(view.HostConfig.NetworkMode) ?? [];
  const owner = (shared && views.find(({ Id, Name }) => Id.startsWith(shared) || Name === `/${shared}`)) || view;
  if (owner.HostConfig.NetworkMode === 'host') return null;
  const networks = Object.entries(owner.NetworkSettings.Networks ?? {});
  // The configured ports, because one that the engine chose changes with the container.
  const published = Object.entries((owner.HostConfig.PortBindings ?? {}) as Bindings).flatMap(([port, bindings]) =>
    (port.endsWith('/udp') ? [] : (bindings ?? []))
      .filter(({ HostPort = '' }) => /^[1-9]\d*$/.test(HostPort))
      .map(({ HostIp = '', HostPort }) => ({
        port: Number.parseInt(port, 10),
        on: { address: HostIp, port: Number(HostPort) },
      })),
  );
  return {
    id: owner.Id,
    addresses: networks.map(([network, { IPAddress, IPAMConfig }]) => ({
      network,
      ip: String(IPAMConfig?.IPv4Address || IPAddress || ''),
      isFixed: Boolean(IPAMConfig?.IPv4Address),
    })),
    aliases: [owner.Name.slice(1), ...networks.flatMap(([, { Aliases }]) => Aliases ?? [])],
    published,
  };
}
