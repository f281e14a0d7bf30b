import type Docker from 'dockerode';
import type { CommandEnd } from '../../../host/run-command.ts';
import type { HookCall, HookRunner } from '../../contract/hook-contract.ts';
import { requireAllowed, withPaths } from '../../contract/hook-runner.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { ContainerView, DockerApi, ImageView } from '../api/docker-api.ts';
import { runContainer } from '../api/run-container.ts';
import { cloneOf } from '../clone/container-clone.ts';
import { HOOK_LABEL, removeContainer } from './instances.ts';

/** Settings that Docker rejects for a container that shares another's network namespace. */
const OF_THE_NETWORK = { Dns: [], DnsOptions: [], DnsSearch: [], ExtraHosts: [], Links: [] };

export interface ContainerHookSettings {
  /** Name of the node's container. */
  readonly container: string;
  /** The node's data directory on the host; null if unknown. */
  readonly dataDir: string | null;
  /** Binaries in the image, besides the container's own, that the operator allows hooks to run. */
  readonly hookPrograms: readonly string[];
}

/**
 * Runs each hook in its own container, with the node's image (the old one before the stop, the new one after the
 * install), user, environment, mounts, privileges, limits and network. The container is always removed. One left by a
 * crashed agent is found by its name and label.
 */
export class ContainerHooks implements HookRunner {
  readonly #settings: ContainerHookSettings;
  readonly #engine: DockerApi;

  constructor(settings: ContainerHookSettings, engine: DockerApi) {
    this.#settings = settings;
    this.#engine = engine;
  }

  check(command: readonly string[]): void {
    requireAllowed(command, { ...this.#settings, installPath: '', dataDir: '' });
  }

  async run({ name, command, timeoutMs }: HookCall, signal: AbortSignal): Promise<CommandEnd> {
    await this.end(name);
    const id = await this.#make(name, command);
    try {
      return await runContainer(this.#engine, { id, what: 'a hook', timeoutMs }, signal);
    } finally {
      await this.end(name);
    }
  }

  async end(name: string): Promise<void> {
    const left = await this.#engine.container(this.#stepName(name));
    if (left === null || left.Config.Labels?.[HOOK_LABEL] !== this.#settings.container) return;
    await removeContainer(this.#engine, left, { volumes: true, force: true });
  }

  /** @returns its id */
  async #make(name: string, command: readonly string[]): Promise<string> {
    const { container, dataDir, hookPrograms } = this.#settings;
    const node = await this.#engine.container(container);
    const image = node === null ? null : await this.#engine.image(node.Image);
    if (node === null || image === null) {
      throw new RuntimeError('container_not_found', `there is no container ${container} to run the hook ${name} for`);
    }
    const inside = command.some((word) => word.includes('{data_dir}')) ? insideOf(node, dataDir) : '';
    const places = { installPath: String(node.Path ?? ''), dataDir: inside, hookPrograms };
    const stepName = this.#stepName(name);
    const create = stepContainer({ node, image, name: stepName, command: withPaths(command, places) });
    const made = await this.#engine.call(`create the container ${stepName}`, null, (docker) =>
      docker.createContainer(create),
    );
    return made.id;
  }

  #stepName(name: string): string {
    return `${this.#settings.container}.hook-${name}`;
  }
}

/** The path of the node's data directory inside its container. */
function insideOf(node: ContainerView, dataDir: string | null): string {
  const found = node.Mounts.find(
    ({ Source }) => dataDir !== null && (dataDir === Source || dataDir.startsWith(`${Source}/`)),
  );
  if (dataDir !== null && found !== undefined) return `${found.Destination}${dataDir.slice(found.Source.length)}`;
  throw new RuntimeError(
    'hook_not_allowed',
    `the hook uses {data_dir}, but no mount of the container contains data_dir from the agent's configuration (${dataDir}): correct data_dir, or use the path inside the container`,
  );
}

/**
 * The container for one hook: a clone of the node with another command. It shares the network namespace of a running
 * node. Otherwise it joins the same network, without the node's names and addresses. It has no published ports, no
 * restart policy and none of the node's labels, so that no tool mistakes it for the node. Pure.
 * @param step.command program and arguments, as the container sees them
 */
function stepContainer(step: {
  readonly node: ContainerView;
  readonly image: ImageView;
  readonly name: string;
  readonly command: readonly string[];
}): Docker.ContainerCreateOptions {
  const { node, image, name } = step;
  const [program = '', ...args] = step.command;
  const { create } = cloneOf({ container: node, oldImage: image, image: node.Image });
  const { Hostname: _host, Domainname: _domain, MacAddress: _mac, NetworkingConfig: _net, ...carried } = create;
  const shares = node.State.Running && !['host', 'none'].includes(node.HostConfig.NetworkMode);
  const isGuest = node.HostConfig.NetworkMode.startsWith('container:');
  return {
    ...carried,
    name,
    Entrypoint: [program],
    Cmd: args,
    Labels: { [HOOK_LABEL]: node.Name.replace(/^\//, '') },
    ExposedPorts: {},
    Healthcheck: { Test: ['NONE'] },
    OpenStdin: false,
    Tty: false,
    HostConfig: {
      ...carried.HostConfig,
      ...(shares && !isGuest && { ...OF_THE_NETWORK, NetworkMode: `container:${node.Id}` }),
      PortBindings: {},
      PublishAllPorts: false,
      AutoRemove: false,
      LogConfig: { Type: 'json-file', Config: {} },
    },
  };
}
