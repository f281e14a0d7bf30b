import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeError, type StartOptions } from '../runtime/contract/runtime-adapter.ts';
import { SystemdAdapter, type SystemdComponent } from '../runtime/systemd/systemd-adapter.ts';
import type { SystemdParts } from '../runtime/systemd/systemd-service.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { Handovers, hadSession } from './handover.ts';

const POLL_MS = 200;

/** Attempts and sessions belong to a node. The handover is in the host's directory, where its unit looks for it. */
interface StateDirs {
  readonly node: string;
  readonly host: string;
}

/**
 * The agent as a component of its own host. The other processes in its unit are node supervisors, which outlive it. A
 * new agent must reconnect to the control plane, not just stay up, or the host could never be managed again.
 */
export class AgentAdapter extends SystemdAdapter {
  readonly #stateDirs: StateDirs;

  constructor(component: Omit<SystemdComponent, 'childrenStay'>, parts: SystemdParts, stateDirs: StateDirs) {
    super({ ...component, childrenStay: true }, parts);
    this.#stateDirs = stateDirs;
  }

  /** @throws RuntimeError also `agent_not_back`, if the new agent has no session before the timeout */
  override async start(options: StartOptions): Promise<void> {
    await super.start(options);
    if (await this.#mustProveItself()) await this.#untilBack(options.signal);
  }

  /** In a rollback the old agent only has to run. An unreachable control plane must not fail the rollback. */
  async #mustProveItself(): Promise<boolean> {
    const attemptId = (await new Handovers(this.#stateDirs.host).order())?.command.upgrade?.attemptId;
    if (attemptId === undefined) return false; // an operator's own start
    const store = await AttemptStore.open(this.#stateDirs.node, () => undefined);
    return (await store.load(attemptId))?.progress.direction === 'forward';
  }

  async #untilBack(signal: AbortSignal): Promise<void> {
    for (;;) {
      const { state, mainPid, mainPidStartedAt } = await this.status();
      if (mainPid !== null && (await hadSession(this.#stateDirs.node, mainPid, mainPidStartedAt ?? 0))) return;
      if (state !== 'running' || signal.aborted) {
        throw new RuntimeError(
          'agent_not_back',
          `the new agent was started (it is ${state}) but did not reconnect to the control plane within its start timeout; see its log`,
        );
      }
      await sleep(POLL_MS);
    }
  }
}
