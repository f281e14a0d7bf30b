import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import type { Handovers } from './handover.ts';

const POLL_MS = 500;

/**
 * Keeps an upgrade of the agent apart from upgrades of the host's other nodes, which the control plane schedules
 * independently. A restart of the agent in the middle of one would keep that node down until the agent is back.
 * Waiting counts against the command's deadline. A command that is still waiting at the restart is redelivered.
 */
export class RestartGate {
  readonly #handovers: Pick<Handovers, 'order'>;
  readonly #running = new Set<Promise<unknown>>();
  /** Upgrades of the agent that have arrived and are not handed over yet. */
  #arriving = 0;

  constructor(handovers: Pick<Handovers, 'order'>) {
    this.#handovers = handovers;
  }

  /** Runs a command that is not for the agent itself. An upgrade waits until a pending restart is over. */
  async nodeCommand(command: Command, handle: (command: Command) => Promise<void>): Promise<void> {
    const isClear = async (): Promise<boolean> => (await this.#handovers.order()) === null && this.#arriving === 0;
    switch (command.upgrade?.operation) {
      case Operation.UPGRADE:
        return this.track(handle(await after(isClear, command)));
      case Operation.COMPENSATE: // never delayed, because its node may be down already
        return this.track(handle(command));
      default:
        return handle(command);
    }
  }

  /** Counts work that a restart should not interrupt. */
  async track(work: Promise<void>): Promise<void> {
    this.#running.add(work);
    try {
      await work;
    } finally {
      this.#running.delete(work);
    }
  }

  /** Hands over an upgrade or rollback of the agent once the other nodes are idle. */
  async agentCommand(command: Command, handOver: (command: Command) => Promise<void>): Promise<void> {
    this.#arriving += 1;
    try {
      await handOver(await after(async () => this.#running.size === 0, command));
    } finally {
      this.#arriving -= 1;
    }
  }
}

/** @returns the command with the time that it has left; with none, its handler refuses it as expired */
async function after(condition: () => Promise<boolean>, command: Command): Promise<Command> {
  const deadline = performance.now() + command.expiresInMs;
  while (!(await condition()) && performance.now() < deadline) await sleep(POLL_MS);
  return { ...command, expiresInMs: Math.max(0, Math.round(deadline - performance.now())) };
}
