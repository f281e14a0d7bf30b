import { mkdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { Connection } from '@temporalio/client';
import { allFree, ChildServer, freePort, isExecutable, StoreNotReadyError } from './child-server.ts';
import { claimTemporalData, isGoBuild, TEMPORAL_DATABASE } from './temporal-data.ts';

const START_MS = 180_000;
const START_ATTEMPTS = 4;
const NAMESPACE = 'default';
/** temporal-dev-server listens on its port, the next three, and the same four plus 100. */
const INNER_PORTS = [0, 1, 2, 3, 100, 101, 102, 103];
const PORT_TRIES = 50;
const FIRST_PORT = 12_000;
const PORT_SPAN = 18_000; // stays below the ephemeral port range
const ONE_PARTITION = ['matching.numTaskqueueReadPartitions=1', 'matching.numTaskqueueWritePartitions=1'];

/** The keyword search attributes of the product's workflows (spec, "Search attributes"). */
export const SEARCH_ATTRIBUTES = ['GroupID', 'ChainProfileID', 'RolloutID', 'Strategy', 'NodeID', 'CorrelationID'];

/** No Temporal server binary was found. */
export class TemporalProgramMissingError extends Error {
  readonly code = 'TEMPORAL_PROGRAM_MISSING';
  constructor() {
    super(
      'No Temporal server was found. The npm package and the `npm` scripts of a clone find or build one. Alternatively, set HOODCLOUD_TEMPORAL_BIN to the `temporal` CLI, or TEMPORAL_ADDRESS to a running server.',
    );
  }
}

export interface TemporalServerOptions {
  /** Directory for the SQLite file and the log. Created if missing and kept by stop(). */
  folder: string;
  /** A free port is chosen if this is 0 or omitted. */
  port?: number;
  /** The port of the web UI. If omitted, the UI is disabled. */
  uiPort?: number;
  /** True: every commit reaches the disk before the server answers (SQLite synchronous FULL). Half as fast. */
  durable: boolean;
}

/** A real Temporal server as a child process on loopback, with the product's search attributes. */
export class TemporalServer {
  readonly #program: string;
  readonly #port: number;
  readonly #options: TemporalServerOptions;
  #server: ChildServer | undefined;
  /** host:port of the frontend; the namespace is `default`. */
  readonly address: string;

  private constructor(program: string, port: number, options: TemporalServerOptions) {
    this.#program = program;
    this.#port = port;
    this.#options = options;
    this.address = `127.0.0.1:${port}`;
  }

  /**
   * Starts the server and resolves when its namespace accepts requests.
   * @throws TemporalProgramMissingError, TemporalDataError, StoreNotReadyError
   */
  static async start(options: TemporalServerOptions): Promise<TemporalServer> {
    const program = temporalProgram();
    mkdirSync(options.folder, { recursive: true });
    for (let attempt = 1; ; attempt += 1) {
      const server = new TemporalServer(program, options.port || (await freePortFor(program)), options);
      try {
        await server.start();
        return server;
      } catch (error) {
        const portGiven = options.port !== undefined && options.port !== 0;
        if (portGiven || attempt === START_ATTEMPTS || !(error instanceof StoreNotReadyError)) throw error;
      }
    }
  }

  /** Starts the server again after it has exited, on the same port and data. */
  async start(): Promise<void> {
    const [program, port, options] = [this.#program, this.#port, this.#options];
    await claimTemporalData(options.folder, program); // the program may have been replaced since the last start
    const server = new ChildServer({
      name: 'Temporal',
      program,
      args: isGoBuild(program) ? devServerArgs(port, options) : cliArgs(port, options),
      logFile: join(options.folder, 'temporal.log'),
    });
    try {
      await server.waitUntilReady(() => askForNamespace(this.address), START_MS);
    } catch (error) {
      await server.stop('SIGKILL');
      throw error;
    }
    this.#server = server;
  }

  get pid(): number {
    if (this.#server === undefined) throw new StoreNotReadyError('Temporal is not running.');
    return this.#server.pid;
  }

  /** Resolves when the process has exited. */
  async exited(): Promise<void> {
    await this.#server?.exited();
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }

  /** Simulates a crash. */
  async kill(): Promise<void> {
    await this.#server?.stop('SIGKILL');
  }
}

/** HOODCLOUD_TEMPORAL_BIN, which tools/bootstrap sets, else the `temporal` CLI on PATH. */
function temporalProgram(): string {
  const named = process.env.HOODCLOUD_TEMPORAL_BIN;
  if (named) return named;
  const onPath = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, 'temporal'));
  const found = onPath.find(isExecutable);
  if (found === undefined) throw new TemporalProgramMissingError();
  return found;
}

function devServerArgs(port: number, { folder, uiPort, durable }: TemporalServerOptions): string[] {
  return [
    ...['-db-filename', join(folder, TEMPORAL_DATABASE), '-port', String(port), '-ui-port', String(uiPort ?? 0)],
    ...['-synchronous', durable ? '2' : '1', '-search-attributes', SEARCH_ATTRIBUTES.join(',')],
  ];
}

function cliArgs(port: number, { folder, uiPort, durable }: TemporalServerOptions): string[] {
  return [
    ...['server', 'start-dev', '--ip', '127.0.0.1', '--port', String(port), '--log-level', 'error'],
    ...(uiPort === undefined ? ['--headless'] : ['--ui-port', String(uiPort)]),
    ...['--db-filename', join(folder, TEMPORAL_DATABASE), '--sqlite-pragma', `synchronous=${durable ? 2 : 1}`],
    ...['--sqlite-pragma', 'journal_mode=WAL'],
    // One process is faster without partitions, but durable data may hold tasks in each of the default four.
    ...(durable ? [] : ONE_PARTITION.flatMap((setting) => ['--dynamic-config-value', setting])),
    ...SEARCH_ATTRIBUTES.flatMap((name) => ['--search-attribute', `${name}=Keyword`]),
  ];
}

async function freePortFor(program: string): Promise<number> {
  if (!isGoBuild(program)) return freePort();
  for (let attempt = 0; attempt < PORT_TRIES; attempt += 1) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORT_SPAN);
    if (await allFree(INNER_PORTS.map((offset) => port + offset))) return port;
  }
  throw new StoreNotReadyError(`Could not find eight free ports for ${dirname(program)} in ${PORT_TRIES} attempts.`);
}

async function askForNamespace(address: string): Promise<void> {
  const connection = await Connection.connect({ address, connectTimeout: 2000 });
  try {
    await connection.workflowService.describeNamespace({ namespace: NAMESPACE });
  } finally {
    await connection.close();
  }
}
