import type { Database } from '../../db/database.ts';
import type { Logger } from '../../feature/feature.ts';
import { countAgents } from '../../nodes/agent-session-store.ts';
import { reconnectWindowMs } from './reconnect-window.ts';

/**
 * A periodically refreshed count of agents, which sizes the reconnect window. It includes disconnected agents, because
 * right after a restart almost all of them are about to reconnect.
 */
export class FleetSize {
  readonly #db: Database;
  readonly #log: Logger;
  #agents = 0;

  constructor(db: Database, log: Logger) {
    this.#db = db;
    this.#log = log;
  }

  async refresh(): Promise<void> {
    try {
      this.#agents = await countAgents(this.#db);
    } catch (error) {
      this.#log.warn({ err: error }, 'the agents could not be counted');
    }
  }

  reconnectWindowMs(): number {
    return reconnectWindowMs(this.#agents);
  }
}
