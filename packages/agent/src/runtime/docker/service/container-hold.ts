import type { RestartPolicy } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { nullOnStatus } from '../api/docker-error.ts';
import type { ExitRecord } from './container-exit.ts';
import { neverRan } from './container-state.ts';
import { isNo, NO_RESTART, policyOf, setRestartPolicy } from './restart-policy.ts';
import type { ServiceRecord, ServiceRecordFile } from './service-record.ts';

/** Keeps Docker from restarting the container, by setting its restart policy to `no` and recording the operator's. */
export class ContainerHold {
  readonly #name: string;
  readonly #engine: DockerApi;
  readonly #record: ServiceRecordFile;
  readonly #exits: ExitRecord;

  constructor(name: string, engine: DockerApi, record: ServiceRecordFile, exits: ExitRecord) {
    this.#name = name;
    this.#engine = engine;
    this.#record = record;
    this.#exits = exits;
  }

  /** Records the operator's policy before changing it, so that a crash in between loses nothing. */
  async take(view: ContainerView | null, processes: ServiceRecord['processes']): Promise<void> {
    const { heldPolicy } = await this.#record.read();
    await this.#record.change({
      heldPolicy: view === null ? (heldPolicy ?? NO_RESTART) : await this.operatorsPolicy(view),
      owedPolicy: null,
      processes,
    });
    if (view !== null) await setRestartPolicy(this.#engine, view, NO_RESTART).catch(nullOnStatus(404));
  }

  /**
   * Restores the policy of a container that ignores its stop signal. It may keep running for days with its files
   * unchanged, and should come back after a reboot even if the agent does not. Docker does not restart it when it
   * finally exits, since it was asked to stop.
   */
  async suspend(view: ContainerView): Promise<void> {
    const { heldPolicy } = await this.#record.read();
    // The caller must see the stop timeout, not this error. A container that stays held is safe too.
    if (heldPolicy !== null) await setRestartPolicy(this.#engine, view, heldPolicy).catch(() => undefined);
  }

  /** Restores the policy before clearing the record, for the same reason as in `take`. */
  async release(view: ContainerView | null): Promise<void> {
    const policy = (await this.#record.read()).heldPolicy;
    if (policy === null) return;
    if (view !== null && neverRan(view) && !isNo(policy)) {
      await this.#record.change({ heldPolicy: null, owedPolicy: { containerId: view.Id, policy } });
      return;
    }
    if (view !== null) await setRestartPolicy(this.#engine, view, await this.operatorsPolicy(view));
    await this.#record.change({ heldPolicy: null });
  }

  /** Applies the deferred restart policy of a container that was left stopped, once its operator has started it. */
  async payOwedPolicy(): Promise<void> {
    const { owedPolicy } = await this.#record.read();
    if (owedPolicy === null) return;
    const view = await this.#engine.container(owedPolicy.containerId);
    if (view !== null && neverRan(view)) return;
    if (view !== null) await setRestartPolicy(this.#engine, view, owedPolicy.policy);
    // Judged by the policy that it has now, a crash of its first run would look like a stop by its operator.
    const after = await this.#engine.container(owedPolicy.containerId);
    if (after !== null && !after.State.Running && after.RestartCount === 0)
      await this.#exits.of({ ...after, HostConfig: { ...after.HostConfig, RestartPolicy: NO_RESTART } });
    await this.#record.change({ owedPolicy: null });
  }

  /** The restart policy that the operator set, even while the agent overrides it. */
  async operatorsPolicy(view: ContainerView): Promise<RestartPolicy> {
    const { heldPolicy, owedPolicy } = await this.#record.read();
    if (owedPolicy?.containerId === view.Id) return owedPolicy.policy;
    return isNo(policyOf(view)) ? (heldPolicy ?? policyOf(view)) : policyOf(view);
  }

  async leave(): Promise<void> {
    const { heldPolicy, owedPolicy } = await this.#record.read();
    const policy = heldPolicy ?? owedPolicy?.policy;
    const view = policy === undefined ? null : await this.#engine.container(this.#name);
    if (view !== null && policy !== undefined) await setRestartPolicy(this.#engine, view, policy);
    await this.#record.remove();
  }
}
