import { setTimeout as sleep } from 'node:timers/promises';
import { readProcess } from '../../../host/process-table.ts';
import type { ContainerInspect, RestartPolicy } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { hasStatus } from '../api/docker-error.ts';

export const NO_RESTART: RestartPolicy = { Name: 'no', MaximumRetryCount: 0 };

const POLL_MS = 50;
/** How long Docker may take to notice that a container has exited. */
const ENDING_MS = 30_000;

/** The container's restart policy. */
export function policyOf({ HostConfig }: ContainerInspect): RestartPolicy {
  return HostConfig.RestartPolicy ?? NO_RESTART;
}

/** Whether the policy never restarts the container. */
export function isNo({ Name }: RestartPolicy): boolean {
  return Name === 'no' || Name === '';
}

/**
 * Sets a container's restart policy if it differs. Docker refuses the update while the container is exiting, which is
 * frequent in a crash loop, and accepts it a moment later. The error text varies (`cannot update a stopped container`,
 * `container not running`, `cannot update a deleted process`, `unable to set unit properties`), so the container's
 * process decides whether to retry.
 * @throws DockerError when Docker refuses the update of a container that keeps running
 */
export async function setRestartPolicy(engine: DockerApi, view: ContainerView, policy: RestartPolicy): Promise<void> {
  const now = policyOf(view);
  if (now.Name === policy.Name && (now.MaximumRetryCount ?? 0) === (policy.MaximumRetryCount ?? 0)) return;
  let seen = view;
  for (const end = Date.now() + ENDING_MS; ; await sleep(POLL_MS)) {
    try {
      await engine.call(`set the restart policy of ${view.Name.slice(1)}`, null, (docker) =>
        docker.getContainer(view.Id).update({ RestartPolicy: policy }),
      );
      return;
    } catch (error) {
      if (Date.now() > end || !hasStatus(error, 500)) throw error;
      const looked = await engine.container(view.Id);
      if (looked === null || (await isSameLivingRun(seen, looked))) throw error;
      seen = looked;
    }
  }
}

/** Whether the container is still running and has not restarted. */
async function isSameLivingRun(before: ContainerView, { State }: ContainerView): Promise<boolean> {
  if (!State.Running || State.StartedAt !== before.State.StartedAt) return false;
  const main = await readProcess(State.Pid);
  return main !== null && !main.zombie;
}
