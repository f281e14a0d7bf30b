import type { RestartPolicy } from './container-inspect.ts';
import { neverRan } from './container-state.ts';
import type { ContainerView, Engine } from './engine.ts';
import { hasStatus } from './engine-error.ts';
import { isNo, NO_RESTART, policyOf, setRestartPolicy } from './restart-policy.ts';
import type { ServiceRecord, ServiceRecordFile } from './service-record.ts';

/** Keeps the engine from starting the container by itself: its restart policy is `no`, and the operator's is in the record. */
export class ContainerHold {
  readonly #name: string;
  readonly #engine: Engine;
  readonly #record: ServiceRecordFile;

  constructor(name: string, engine: Engine, record: ServiceRecordFile) {
    this.#name = name;
    this.#engine = engine;
    this.#record = record;
  }

  /** The operator's policy is written down before it is taken away: a crash in between loses nothing. */
  async take(view: ContainerView | null, processes: ServiceRecord['processes']): Promise<void> {
    const { heldPolicy } = await this.#record.read();
    await this.#record.change({
      heldPolicy: view === null ? (heldPolicy ?? NO_RESTART) : await this.operatorsPolicy(view),
      owedPolicy: null,
      processes,
    });
    if (view !== null) await this.#setUnlessRemoved(view, NO_RESTART);
  }

  /**
   * Gives the policy back to a container that does not react to its stop signal. It may run on like that for days, with its
   * files unchanged, and should come back after a reboot even if the agent does not. The engine does not restart it when it
   * exits at last, since it was asked to stop.
   */
  async suspend(view: ContainerView): Promise<void> {
    const { heldPolicy } = await this.#record.read();
    // the overrun is what the caller must hear of, and a container that stays held is safe too
    if (heldPolicy !== null) await setRestartPolicy(this.#engine, view, heldPolicy).catch(() => undefined);
  }

  /** The policy comes back before the mark goes, for the same reason as in `take`. */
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

  /** Gives a container that was left stopped the policy that it is owed, once its operator has started it. */
  async payOwedPolicy(): Promise<void> {
    const { owedPolicy } = await this.#record.read();
    if (owedPolicy === null) return;
    const view = await this.#engine.container(owedPolicy.containerId);
    if (view !== null && neverRan(view)) return;
    if (view !== null) await setRestartPolicy(this.#engine, view, owedPolicy.policy);
    await this.#record.change({ owedPolicy: null });
  }

  /** The restart policy that the operator has given the container, whatever the agent has made of it for now. */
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

  async #setUnlessRemoved(view: ContainerView, policy: RestartPolicy): Promise<void> {
    try {
      await setRestartPolicy(this.#engine, view, policy);
    } catch (error) {
      if (!hasStatus(error, 404)) throw error;
    }
  }
}
