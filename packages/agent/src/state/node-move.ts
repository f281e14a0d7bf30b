import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { AgentError } from '../errors/agent-error.ts';
import { removeDurably } from '../host/atomic-file.ts';
import { isProcessLocked, lockProcess } from '../host/process-lock.ts';
import { readJsonIfIntact, writeStateJson } from '../host/record-file.ts';

/**
 * Keeps `move-out` and the agent's work on a node apart. Work takes its lock and then looks for the mark, while
 * `move-out` writes the mark and then looks for the locks, so at least one of them sees the other.
 */
export class NodeMove {
  readonly #file: string;

  constructor(stateDir: string) {
    this.#file = join(stateDir, 'moving-out.json');
  }

  get hasBegun(): boolean {
    return existsSync(this.#file);
  }

  /** Writes the mark, with what a later run of `move-out` must remember. */
  mark(memory: object): Promise<void> {
    return writeStateJson(this.#file, memory);
  }

  memory<T>(): Promise<T | null> {
    return readJsonIfIntact<T>(this.#file);
  }

  async callOff(): Promise<void> {
    if (this.hasBegun) await removeDurably(this.#file);
  }

  /** @throws AgentError `node_moving`, without running `work` */
  async unlessBegun<T>(binaryName: string, work: () => Promise<T>): Promise<T> {
    const lock = await lockProcess(`${this.#file} ${binaryName}`);
    try {
      if (!this.hasBegun) return await work();
      throw new AgentError(
        'node_moving',
        `${binaryName} is moving to another host, so nothing may start it here: finish with \`hoodcloud-agent move-out\``,
      );
    } finally {
      lock?.close();
    }
  }

  isWorkedOn(binaryName: string): Promise<boolean> {
    return isProcessLocked(`${this.#file} ${binaryName}`);
  }
}
