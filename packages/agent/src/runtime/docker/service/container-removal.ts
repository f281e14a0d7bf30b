import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { hasStatus, saidBy } from '../api/docker-error.ts';
import { nameOf } from './instances.ts';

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
