import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { commandOf } from '../api/command-line.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { hasStatus, saidBy } from '../api/docker-error.ts';
import { isSameComposeService, runsSameNode, sharesData, type Workload } from '../clone/same-node.ts';

/** The prefix of all the agent's labels. */
export const LABEL_PREFIX = 'io.hoodcloud.';
/** The attempt that created the container. */
export const ATTEMPT_LABEL = `${LABEL_PREFIX}attempt`;
/** The service name, whatever the container is called during a swap. */
export const SERVICE_LABEL = `${LABEL_PREFIX}service`;
/** The service whose hook runs in the container. Such a container is not an instance of the node. */
export const HOOK_LABEL = `${LABEL_PREFIX}hook`;
/** The service whose new image is tested in the container. Such a container is not an instance of the node. */
export const TRIAL_LABEL = `${LABEL_PREFIX}trial`;
/** Marks a clone of the node that has no program to run. */
export const PLACEHOLDER_LABEL = `${LABEL_PREFIX}placeholder`;

/**
 * Finds a service's other containers: `{name}.new`, the placeholder of a swap; `{name}.bak`, the old container that
 * release 0.1.0 kept; and any other that runs the same node.
 */
export class Instances {
  readonly name: string;
  readonly #engine: DockerApi;
  readonly #dataDir: string | null;

  /** @param dataDir the node's data directory on the host; null: unknown */
  constructor(name: string, engine: DockerApi, dataDir: string | null) {
    this.name = name;
    this.#engine = engine;
    this.#dataDir = dataDir;
  }

  get placeholderName(): string {
    return `${this.name}.new`;
  }

  /** `{name}.bak`, `{name}.bak-2` and so on. */
  isBackupName(name: string): boolean {
    return name.startsWith(`${this.name}.bak`) && /^(-\d+)?$/.test(name.slice(`${this.name}.bak`.length));
  }

  /** The containers, running or not, with a name that a swap uses. Some may belong to someone else. */
  async besides(id: string | null): Promise<ContainerView[]> {
    const others = (await this.#others(id, true)).filter((other) => this.#hasSwapName(other));
    const views = await Promise.all(others.map(({ Id }) => this.#engine.container(Id)));
    return views.filter((view) => view !== null);
  }

  /**
   * Names of the other running containers that are instances of this node. Costs one request, plus one for each
   * container that can write to the node's data.
   * @param node null when no container has the node's name
   */
  async duplicates(node: ContainerView | null, extent: 'running' | 'also_stopped' = 'running'): Promise<string[]> {
    const running = await this.#others(node?.Id ?? null, extent === 'also_stopped');
    const found = await Promise.all(running.map((other) => this.#isDuplicate(node, other)));
    return running
      .filter((_, index) => found[index])
      .map(listedName)
      .sort();
  }

  async #isDuplicate(node: ContainerView | null, other: Docker.ContainerInfo): Promise<boolean> {
    const labels = other.Labels ?? {};
    if ([HOOK_LABEL, TRIAL_LABEL, PLACEHOLDER_LABEL].some((label) => label in labels)) return false;
    if (this.#hasSwapName(other) || labels[SERVICE_LABEL] === this.name) return true;
    if (node === null) return false;
    if (isSameComposeService(node.Config.Labels, labels)) return true;
    const listedMounts = Array.isArray(other.Mounts) ? other.Mounts : [];
    if (!sharesData(node.Mounts, listedMounts, this.#dataDir)) return false;
    const view = await this.#engine.container(other.Id);
    return view !== null && runsSameNode(await workloadOf(node), await workloadOf(view));
  }

  #hasSwapName(container: Docker.ContainerInfo): boolean {
    const name = listedName(container);
    return name === this.placeholderName || this.isBackupName(name);
  }

  async #others(id: string | null, all: boolean): Promise<Docker.ContainerInfo[]> {
    const listed = await this.#engine.call('list the containers', null, (docker) => docker.listContainers({ all }));
    return listed.filter((other) => other.Id !== id && listedName(other) !== this.name);
  }
}

/** Legacy links add names of the form `/other/alias`. */
function listedName({ Names }: Docker.ContainerInfo): string {
  return (Names.find((name) => name.lastIndexOf('/') === 0) ?? '').slice(1);
}

async function workloadOf({ Config, Mounts, State }: ContainerView): Promise<Workload> {
  // If the process has exited or is hidden from the agent, only the configured command is compared.
  const actual = await readFile(`/proc/${State.Pid}/cmdline`, 'utf8').catch(() => '');
  return { mounts: Mounts, commands: [commandOf(Config), actual.split('\0').filter((word) => word !== '')] };
}

/** Whether the agent created the container for this service. */
export function madeFor({ Config }: ContainerView, service: string): boolean {
  return Config.Labels?.[SERVICE_LABEL] === service;
}

/** The attempt that created the container; null when an operator did. */
export function attemptOf({ Config }: ContainerView): string | null {
  return Config.Labels?.[ATTEMPT_LABEL] ?? null;
}

/** How long a container that is being removed may keep its name. */
const REMOVAL_MS = 10_000;
const POLL_MS = 100;

/**
 * Removes a container and waits until its name is free. Without `force`, Docker refuses to remove a running one.
 * @param options.volumes also remove the anonymous volumes created with it; volumes mounted by name stay
 */
export async function removeContainer(
  engine: DockerApi,
  view: ContainerView,
  options: { readonly volumes: boolean; readonly force?: boolean },
): Promise<void> {
  try {
    await engine.call(`remove the container ${nameOf(view)}`, null, (docker) =>
      docker.getContainer(view.Id).remove({ v: options.volumes, force: options.force ?? false }),
    );
    return;
  } catch (error) {
    if (hasStatus(error, 404)) return;
    if (!hasStatus(error, 409) || !/removal .*in progress/i.test(saidBy(error))) throw error;
  }
  await untilRemoved(engine, view);
}

/** Inspects a container by name, after waiting for any removal in progress. */
export async function settledContainer(engine: DockerApi, name: string): Promise<ContainerView | null> {
  const view = await engine.container(name);
  return view?.State.Status === 'removing' || view?.State.Dead ? untilRemoved(engine, view) : view;
}

async function untilRemoved(engine: DockerApi, view: ContainerView): Promise<ContainerView | null> {
  for (const until = Date.now() + REMOVAL_MS; ; await sleep(POLL_MS)) {
    const now = await engine.container(view.Id);
    if (now === null || Date.now() > until) return now;
  }
}
