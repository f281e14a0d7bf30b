import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chownSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Client } from 'pg';
import { ChildServer, freePort, StoreNotReadyError } from './child-server.ts';
import { postgresPrograms, postgresUser } from './postgres-binaries.ts';

const START_MS = 120_000;
const BIND_ATTEMPTS = 5;
const UNREACHABLE =
  '\nUnder root, Postgres runs as the user postgres. Use a directory that it can reach, as in /var/lib.';

export interface PostgresServerOptions {
  /** Directory for the cluster (`data/`) and the log. Created if missing and kept by stop(). */
  folder: string;
  /** A free port is chosen if this is 0 or omitted. */
  port?: number;
  /**
   * True for real data: commits are flushed to disk, and connections need a password that is stored next to the
   * cluster, readable only by its owner. False for tests: fsync is off (data survives a killed server but maybe not a
   * power cut), and any local connection is trusted.
   */
  durable: boolean;
}

/**
 * A real Postgres as a child process on loopback. `synchronous_commit` stays on always, so what was committed outlives
 * kill(). One object is one cluster; start() again after kill() or stop() keeps port and data.
 */
export class PostgresServer {
  readonly #folder: string;
  readonly #options: PostgresServerOptions;
  #port: number;
  #password: string | undefined;
  #server: ChildServer | undefined;

  private constructor(options: PostgresServerOptions) {
    this.#options = options;
    this.#folder = resolve(options.folder);
    this.#port = options.port ?? 0;
  }

  /** Creates the cluster if needed, starts it and resolves when it accepts connections. */
  static async start(options: PostgresServerOptions): Promise<PostgresServer> {
    const server = new PostgresServer(options);
    server.#initialise();
    server.#password = readPassword(server.#folder);
    await server.start();
    return server;
  }

  /** postgres://… of one database of this cluster. */
  url(database = 'postgres'): string {
    return urlOf(this.#password, this.#port, database);
  }

  /** The postmaster's process id. */
  get pid(): number {
    if (this.#server === undefined) throw new StoreNotReadyError('Postgres is not running.');
    return this.#server.pid;
  }

  /**
   * Starts the cluster on its port. Retries, because another process may take a free port first, and after kill() the
   * old backends may briefly hold the shared memory.
   */
  async start(): Promise<void> {
    const wanted = this.#port;
    for (let attempt = 1; ; attempt += 1) {
      this.#port = wanted === 0 ? await freePort() : wanted;
      try {
        return await this.#startOnce();
      } catch (error) {
        if (attempt === BIND_ATTEMPTS || !(error instanceof StoreNotReadyError)) throw error;
      }
    }
  }

  /** Resolves when the postmaster has exited. */
  async exited(): Promise<void> {
    await this.#server?.exited();
  }

  /** Simulates a crash by sending SIGKILL to the postmaster. Its children then exit. */
  async kill(): Promise<void> {
    await this.#server?.stop('SIGKILL');
    this.#server = undefined;
    rmSync(join(this.#folder, 'data/postmaster.pid'), { force: true }); // names a pid that a new process may get
  }

  /** Shuts down cleanly and closes open connections ("fast" shutdown). */
  async stop(): Promise<void> {
    await this.#server?.stop();
    this.#server = undefined;
  }

  #initialise(): void {
    const data = join(this.#folder, 'data');
    if (existsSync(join(data, 'PG_VERSION'))) return;
    const user = postgresUser();
    mkdirSync(data, { recursive: true, mode: 0o700 });
    if (user) chownSync(data, user.uid, user.gid);
    const forInitdb = join(this.#folder, 'password-for-initdb');
    const auth = this.#options.durable
      ? ['--auth=scram-sha-256', `--pwfile=${forInitdb}`]
      : ['--auth=trust', '--no-sync'];
    try {
      if (this.#options.durable) this.#makePassword(forInitdb, user);
      execFileSync(
        postgresPrograms().initdb,
        [`--pgdata=${data}`, '--username=postgres', '--encoding=UTF8', '--locale=C', ...auth],
        { cwd: '/', env: this.#environment(), stdio: 'pipe', ...user },
      );
    } catch (error) {
      rmSync(data, { recursive: true, force: true }); // half a cluster would look like a whole one next time
      const hint = user && /Permission denied/.test(message(error)) ? UNREACHABLE : '';
      throw new StoreNotReadyError(`initdb could not create a Postgres cluster in ${data}: ${message(error)}${hint}`, {
        cause: error,
      });
    } finally {
      rmSync(forInitdb, { force: true });
    }
  }

  /** Writes a new password twice: for us to keep, and for initdb, which may run as another user, to read once. */
  #makePassword(forInitdb: string, user: { uid: number; gid: number } | undefined): void {
    const password = randomBytes(24).toString('base64url');
    for (const path of [passwordFile(this.#folder), forInitdb]) writeFileSync(path, `${password}\n`, { mode: 0o600 });
    if (user) chownSync(forInitdb, user.uid, user.gid);
  }

  async #startOnce(): Promise<void> {
    const settings = [
      ...['listen_addresses=127.0.0.1', 'unix_socket_directories=', 'max_connections=200', 'shared_buffers=64MB'],
      ...(this.#options.durable ? [] : ['fsync=off', 'full_page_writes=off']),
    ];
    const server = new ChildServer({
      name: 'Postgres',
      program: postgresPrograms().postgres,
      args: ['-D', join(this.#folder, 'data'), '-p', String(this.#port), ...settings.flatMap((it) => ['-c', it])],
      endSignal: 'SIGINT',
      logFile: join(this.#folder, 'postgres.log'),
      cwd: '/', // the postgres user may not have access to the caller's directory
      env: this.#environment(),
      ...postgresUser(),
    });
    try {
      await server.waitUntilReady(() => this.#ping(), START_MS);
    } catch (error) {
      await server.stop('SIGKILL');
      throw error;
    }
    this.#server = server;
  }

  async #ping(): Promise<void> {
    const client = new Client({ connectionString: this.url(), connectionTimeoutMillis: START_MS });
    client.on('error', () => undefined); // the rejected query reports the same error
    try {
      await client.connect();
      await client.query('select 1');
    } finally {
      await client.end();
    }
  }

  #environment(): NodeJS.ProcessEnv {
    return { PATH: process.env.PATH, LC_ALL: 'C', TZ: 'UTC' };
  }
}

/** The URL of a cluster that another process is running; null when it is stopped. */
export function runningPostgresUrl(folder: string): string | null {
  try {
    const [pid, , , port] = readFileSync(join(folder, 'data/postmaster.pid'), 'utf8').split('\n');
    process.kill(Number(pid), 0);
    // After a power cut the file remains, and another process may have that ID.
    if (process.platform === 'linux' && readFileSync(`/proc/${pid}/comm`, 'utf8') !== 'postgres\n') return null;
    return urlOf(readPassword(folder), Number(port), 'postgres');
  } catch {
    return null; // no such file or process
  }
}

function urlOf(password: string | undefined, port: number, database: string): string {
  return `postgres://postgres${password === undefined ? '' : `:${password}`}@127.0.0.1:${port}/${database}`;
}

/** Test clusters, and clusters created before passwords were introduced, have no password. */
function readPassword(folder: string): string | undefined {
  return existsSync(passwordFile(folder)) ? readFileSync(passwordFile(folder), 'utf8').trim() : undefined;
}

function passwordFile(folder: string): string {
  return join(folder, 'password');
}

function message(error: unknown): string {
  const stderr = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : '';
  return stderr || String(error);
}
