import { mkdirSync } from 'node:fs';
import { connect } from 'node:net';
import { delimiter, join } from 'node:path';
import { ChildServer, freePort, isExecutable, StoreNotReadyError } from './child-server.ts';

const START_MS = 30_000;
const BIND_ATTEMPTS = 5;
/** Debian installs the server outside a regular user's PATH. */
const MORE_FOLDERS = ['/usr/sbin', '/usr/local/sbin'];

export interface NatsServerOptions {
  /** Directory for stream data and the log. Created if missing and kept by stop(). */
  folder: string;
  /** A free port is chosen if this is 0 or omitted. */
  port?: number;
}

/** The path of the `nats-server` binary, or null if it is not installed. */
export function natsProgram(): string | null {
  const folders = [...(process.env.PATH ?? '').split(delimiter), ...MORE_FOLDERS];
  return folders.map((folder) => join(folder, 'nats-server')).find(isExecutable) ?? null;
}

/**
 * A real NATS server with JetStream as a child process on loopback. One object is one store: start() again after kill() or
 * stop() keeps port and messages.
 */
export class NatsServer {
  readonly #program: string;
  readonly #folder: string;
  #port: number;
  #server: ChildServer | undefined;

  private constructor(program: string, { folder, port = 0 }: NatsServerOptions) {
    this.#program = program;
    this.#folder = folder;
    this.#port = port;
  }

  /** @throws StoreNotReadyError when nats-server is not installed or does not start */
  static async start(options: NatsServerOptions): Promise<NatsServer> {
    const program = natsProgram();
    if (program === null) {
      throw new StoreNotReadyError('There is no nats-server on this machine: apt-get install nats-server.');
    }
    mkdirSync(options.folder, { recursive: true });
    const server = new NatsServer(program, options);
    await server.start();
    return server;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.#port}`;
  }

  async start(): Promise<void> {
    const chosen = this.#port;
    for (let attempt = 1; ; attempt += 1) {
      this.#port = chosen || (await freePort());
      try {
        return await this.#startOnce();
      } catch (error) {
        if (chosen || attempt === BIND_ATTEMPTS || !(error instanceof StoreNotReadyError)) throw error;
      }
    }
  }

  async #startOnce(): Promise<void> {
    const port = this.#port;
    const server = new ChildServer({
      name: 'NATS',
      program: this.#program,
      args: ['-a', '127.0.0.1', '-p', String(port), '-js', '-sd', this.#folder],
      logFile: join(this.#folder, 'nats.log'),
    });
    try {
      await server.waitUntilReady(() => greeted(port), START_MS);
    } catch (error) {
      await server.stop('SIGKILL');
      throw error;
    }
    this.#server = server;
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }

  /** Simulates a crash. */
  async kill(): Promise<void> {
    await this.#server?.stop('SIGKILL');
  }
}

/** A NATS server sends INFO as soon as a client connects. */
function greeted(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    socket.setTimeout(1000, () => socket.destroy(new Error('no greeting')));
    socket.once('error', reject);
    socket.once('data', (data) => {
      socket.destroy();
      if (data.toString().startsWith('INFO ')) resolve();
      else reject(new Error('the port is in use by another service'));
    });
  });
}
