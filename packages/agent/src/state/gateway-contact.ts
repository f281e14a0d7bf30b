import { join } from 'node:path';
import type { Logger } from 'pino';
import { replaceFile } from '../host/atomic-file.ts';
import { readJsonIfIntact } from '../host/record-file.ts';

/** The state of the connection to the control plane, as the agent last recorded it. */
export interface Contact {
  readonly connected: boolean;
  /** RFC 3339, the host's clock; null: never. */
  readonly last_contact_at: string | null;
  /** Why there is no connection; empty while there is one. */
  readonly reason: string;
}

/** How often the agent updates the file while it is connected. */
const WRITE_INTERVAL_MS = 60_000;
const NAME = 'contact.json';

/** Null if the agent never tried to connect, or if the file can't be parsed. Nothing depends on it. */
export async function readContact(stateDir: string): Promise<Contact | null> {
  const contact = await readJsonIfIntact<Contact>(join(stateDir, NAME));
  return typeof contact?.connected === 'boolean' ? contact : null;
}

/** Records the last contact with the control plane, for the local `status` and `doctor` commands. */
export class ContactLog {
  readonly #stateDir: string;
  readonly #log: Logger;

  #lastContactAt: string | null = null;
  #writtenAtMs = 0;
  #writing: Promise<void> = Promise.resolve();

  private constructor(stateDir: string, log: Logger) {
    this.#stateDir = stateDir;
    this.#log = log;
  }

  static async open(stateDir: string, log: Logger): Promise<ContactLog> {
    const opened = new ContactLog(stateDir, log);
    const stored = await readContact(stateDir);
    opened.#lastContactAt = stored?.last_contact_at ?? null;
    // An agent that was killed, or lost its power, has not recorded the end of its connection.
    if (stored?.connected) opened.away('the agent is still connecting');
    return opened;
  }

  /** Call when the gateway accepts a session or a message. */
  connected(): void {
    const wasWritten = Date.now() - this.#writtenAtMs < WRITE_INTERVAL_MS;
    this.#lastContactAt = new Date(Date.now()).toISOString();
    if (!wasWritten) this.#write(true, '');
  }

  away(reason: string): void {
    this.#write(false, reason);
    this.#writtenAtMs = 0; // so that the next session is recorded immediately
  }

  /** Resolves when all pending writes are done. */
  settled(): Promise<void> {
    return this.#writing;
  }

  #write(connected: boolean, reason: string): void {
    this.#writtenAtMs = Date.now();
    const contact: Contact = { connected, last_contact_at: this.#lastContactAt, reason };
    this.#writing = this.#writing
      .then(() => replaceFile(join(this.#stateDir, NAME), `${JSON.stringify(contact)}\n`))
      .catch((error: unknown) => this.#log.warn({ err: error }, 'could not record the last contact'));
  }
}
