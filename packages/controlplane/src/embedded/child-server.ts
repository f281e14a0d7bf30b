import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, closeSync, constants, existsSync, openSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';

const POLL_MS = 25;
const LOG_TAIL_LINES = 15;

/** A child server exited or did not respond during startup. The message includes the end of its log. */
export class StoreNotReadyError extends Error {
  readonly code = 'STORE_NOT_READY';
}

export interface ChildServerOptions {
  /** Display name, such as "Postgres". */
  name: string;
  program: string;
  args: readonly string[];
  /** The signal for a graceful shutdown, SIGTERM by default. On Linux it is also sent if this process is killed. */
  endSignal?: 'SIGINT' | 'SIGTERM';
  /** Both output streams are appended here. */
  logFile: string;
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  uid?: number;
  gid?: number;
}

/** A server that runs as a child process, with a readiness check and a graceful shutdown. */
export class ChildServer {
  readonly #name: string;
  readonly #logFile: string;
  readonly #endSignal: NodeJS.Signals;
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  #running = true;
  #spawnError: Error | undefined;

  constructor({ name, program, args, endSignal = 'SIGTERM', logFile, ...spawnOptions }: ChildServerOptions) {
    const log = openSync(logFile, 'a');
    this.#name = name;
    this.#logFile = logFile;
    this.#endSignal = endSignal;
    // Detached, so that Ctrl-C does not stop the server before its clients have shut down.
    const [command, ...words] = diesWithUs([program, ...args], endSignal);
    this.#child = spawn(command, words, { ...spawnOptions, stdio: ['ignore', log, log], detached: true });
    closeSync(log); // the child has its own copy
    this.#ended = new Promise((done) => {
      const end = () => {
        this.#running = false;
        done();
      };
      this.#child.once('exit', end);
      this.#child.once('error', (error) => {
        this.#spawnError = error;
        end();
      });
    });
    this.#child.unref(); // a server we forgot to stop must not keep the caller's program alive
  }

  get pid(): number {
    if (this.#child.pid === undefined) throw new StoreNotReadyError(`${this.#name} could not be started.`);
    return this.#child.pid;
  }

  /** Resolves when the process has exited, for whatever reason. */
  exited(): Promise<void> {
    return this.#ended;
  }

  /**
   * Waits until `probe` no longer throws.
   * @throws StoreNotReadyError when the server ends first or `timeoutMs` pass
   */
  async waitUntilReady(probe: () => Promise<void>, timeoutMs: number): Promise<void> {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
      if (!this.#running) throw this.#notReady('exited during startup');
      const failure = await probe().then(
        () => undefined,
        (error: unknown) => error,
      );
      if (failure === undefined) return;
      if (Date.now() > deadline) throw this.#notReady(`did not answer within ${timeoutMs} ms`, failure);
      await new Promise((wake) => setTimeout(wake, POLL_MS));
    }
  }

  /** Sends `signal` and waits for the server to exit. Sends SIGKILL after `graceMs`. */
  async stop(signal: NodeJS.Signals = this.#endSignal, graceMs = 10_000): Promise<void> {
    if (!this.#running) return;
    this.#child.ref(); // once the timer has fired, nothing else may keep this process waiting for the exit
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), graceMs);
    await this.#ended;
    clearTimeout(timer);
  }

  #notReady(what: string, failure?: unknown): StoreNotReadyError {
    const tail = readFileSync(this.#logFile, 'utf8').trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
    const why = this.#spawnError ?? failure;
    const detail = why instanceof Error ? ` (${why.message})` : '';
    return new StoreNotReadyError(`${this.#name} ${what}${detail}. The end of ${this.#logFile}:\n${tail}`, {
      cause: why,
    });
  }
}

const SETPRIV = '/usr/bin/setpriv';

/** Wraps a command so that the kernel signals it when its parent exits. setpriv execs it, so the PID is unchanged. */
function diesWithUs(command: [string, ...string[]], signal: string): [string, ...string[]] {
  if (process.platform !== 'linux' || !existsSync(SETPRIV)) return command;
  return [SETPRIV, '--pdeathsig', signal.replace('SIG', ''), '--', ...command];
}

/** A TCP port on loopback that nobody listened on a moment ago. */
export async function freePort(): Promise<number> {
  const [port] = await freePorts(1);
  if (port === undefined) throw new Error('one port was asked for');
  return port;
}

/** Distinct ports that are free on every address of this machine. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  try {
    return await Promise.all(servers.map(listenedPort));
  } finally {
    await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  }
}

async function listenedPort(server: Server): Promise<number> {
  // Bind all addresses, or a port that is in use only on a test lab's address would appear free.
  await new Promise<void>((done, fail) => server.once('error', fail).listen(0, '0.0.0.0', done));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a TCP listener has an address');
  return address.port;
}

/** Whether every one of these loopback ports can be listened on right now. */
export async function allFree(ports: readonly number[]): Promise<boolean> {
  const results = await Promise.all(ports.map(isFree));
  return results.every(Boolean);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', () => done(false));
    server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
  });
}

export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false; // missing, or not ours to run
  }
}
