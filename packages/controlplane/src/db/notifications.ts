import pg from 'pg';
import { Connection, SERVER_KEEPALIVE } from './connection.ts';

/** Called with the payload, or with null when anything may have been missed (after a reconnect). */
export type NotificationListener = (payload: string | null) => void;

const RECONNECT_MS = 500;
/** A connection that only listens would never notice that the server has gone silent. */
const TIMES = { pingMs: 5000, timeoutMs: 10_000 };

/**
 * Listens for NOTIFY on a dedicated connection. After a reconnect every listener is woken, because notifications sent
 * in the meantime are lost. Listeners must therefore read the tables and never rely on the payload alone.
 */
export class Notifications {
  readonly #connectionString: string;
  readonly #onError: (error: Error) => void;
  readonly #listeners = new Map<string, Set<NotificationListener>>();
  readonly #times: typeof TIMES;
  #client: Connection | null = null;
  /** The next ping, or the next attempt to connect. */
  #timer: NodeJS.Timeout | undefined;
  #closed = false;
  #lastQuery: Promise<unknown> = Promise.resolve();

  private constructor(connectionString: string, onError: (error: Error) => void, times: typeof TIMES) {
    this.#times = times;
    this.#connectionString = connectionString;
    this.#onError = onError;
  }

  /** Connects. If the database is down, retries in the background as it does after a lost connection. */
  static async open(connectionString: string, onError: (error: Error) => void, times = TIMES): Promise<Notifications> {
    const notifications = new Notifications(connectionString, onError, times);
    await notifications.#connect();
    return notifications;
  }

  /** @returns a function that removes the listener */
  async listen(channel: string, listener: NotificationListener): Promise<() => void> {
    const listeners = this.#listeners.get(channel) ?? new Set();
    this.#listeners.set(channel, listeners.add(listener));
    if (listeners.size === 1) await this.#subscribe(channel);
    return () => {
      listeners.delete(listener);
    };
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    const client = this.#client;
    this.#client = null;
    const ended = client?.end();
    client?.destroy();
    await ended;
  }

  async #connect(): Promise<void> {
    const client = new Connection({ connectionString: this.#connectionString, application_name: 'hoodcloud listen' });
    client.on('error', (error) => this.#lost(client, error));
    client.on('end', () => this.#lost(client, new Error('the LISTEN connection was closed')));
    client.on('notification', ({ channel, payload }) => this.#wake(channel, payload ?? ''));
    this.#client = client;
    try {
      await client.connect();
      await client.queryWithin(
        this.#times.timeoutMs,
        [SERVER_KEEPALIVE, ...[...this.#listeners.keys()].map(listenTo)].join('; '),
      );
    } catch (error) {
      this.#lost(client, error instanceof Error ? error : new Error(String(error)));
      return;
    }
    for (const channel of this.#listeners.keys()) this.#wake(channel, null);
    this.#schedulePing(client);
  }

  #schedulePing(client: Connection): void {
    if (this.#client !== client) return;
    this.#timer = setTimeout(() => {
      this.#inTurn(client, '').then(
        () => this.#schedulePing(client),
        (error: Error) => this.#lost(client, error),
      );
    }, this.#times.pingMs);
  }

  async #subscribe(channel: string): Promise<void> {
    const client = this.#client;
    if (!client) return; // the next connection subscribes to every channel
    try {
      await this.#inTurn(client, listenTo(channel));
    } catch (error) {
      this.#lost(client, error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** The driver prints a deprecation warning when queries overlap on one connection. */
  #inTurn(client: Connection, text: string): Promise<unknown> {
    const answer = this.#lastQuery.then(() => client.queryWithin(this.#times.timeoutMs, text));
    this.#lastQuery = answer.catch(() => undefined); // the caller gets the error
    return answer;
  }

  #lost(client: Connection, error: Error): void {
    if (this.#closed || this.#client !== client) return;
    this.#client = null;
    this.#onError(error);
    // The broken client may still hold a socket.
    client.destroy();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#connect(), RECONNECT_MS);
  }

  #wake(channel: string, payload: string | null): void {
    for (const listener of this.#listeners.get(channel) ?? []) listener(payload);
  }
}

function listenTo(channel: string): string {
  return `listen ${pg.escapeIdentifier(channel)}`;
}
