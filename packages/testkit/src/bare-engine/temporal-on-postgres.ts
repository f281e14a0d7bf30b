import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { allFree, ChildServer } from '@hoodcloud/controlplane/embedded/child-server';
import { SEARCH_ATTRIBUTES } from '@hoodcloud/controlplane/embedded/temporal-server';
import { Connection } from '@temporalio/client';
import { ensureBinary } from '../chains/go-binaries.ts';
import { startTestPostgres } from '../postgres.ts';

/** The version in deploy/compose.yaml. The `temporal` CLI's own server runs only on SQLite. */
const RELEASE = 'v1.32.4';
const SERVER = {
  name: 'Temporal',
  module: 'go.temporal.io/server/cmd/server',
  buildSeconds: 330,
  versionArgument: '--version',
};
const SQL_TOOL = { ...SERVER, name: 'temporal-sql-tool', module: 'go.temporal.io/server/cmd/tools/sql' };
const SERVICES = ['frontend', 'history', 'matching', 'worker'];
const START_MS = 120_000;
const KEYWORD = 2;

export interface MeasuredStores {
  readonly databaseUrl: string;
  readonly temporalAddress: string;
  /** The processes of Postgres and Temporal. */
  readonly pids: readonly number[];
  dispose(): Promise<void>;
}

/** One Postgres for the control plane and for Temporal, as in the Compose install. */
export async function startTemporalOnPostgres(): Promise<MeasuredStores> {
  const [server, tool] = [await ensureBinary(SERVER, RELEASE), await ensureBinary(SQL_TOOL, RELEASE)];
  const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-stores-'));
  const postgres = await startTestPostgres();
  const url = new URL(postgres.server.url());
  const login = [
    '--plugin',
    'postgres12',
    '--ep',
    url.hostname,
    '-p',
    url.port,
    '-u',
    url.username,
    '--pw',
    url.password,
  ];
  const sql = (database: string, ...words: string[]) =>
    promisify(execFile)(tool.path, [...login, '--db', database, ...words]);
  await sql('hoodcloud', 'create-database');
  for (const name of ['temporal', 'visibility']) {
    await sql(name, 'create-database');
    await sql(name, 'setup-schema', '-v', '0.0');
    await sql(name, 'update-schema', '--schema-name', `postgresql/v12/${name}`);
  }
  const port = await firstOfFreePorts(2 * SERVICES.length);
  const config = join(folder, 'temporal.yaml');
  writeFileSync(config, JSON.stringify(configOf(url, port)));
  const args = ['--config-file', config, '--allow-no-auth', 'start'];
  const temporal = new ChildServer({
    name: 'Temporal',
    program: server.path,
    args,
    logFile: join(folder, 'temporal.log'),
  });
  const temporalAddress = `127.0.0.1:${port}`;
  await temporal.waitUntilReady(() => setUpNamespace(temporalAddress), START_MS);
  return {
    databaseUrl: postgres.server.url('hoodcloud'),
    temporalAddress,
    pids: [postgres.server.pid, temporal.pid],
    dispose: async () => {
      await temporal.stop('SIGKILL');
      await postgres.dispose();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Below 32768, because Temporal stores its ports as 16-bit integers. */
async function firstOfFreePorts(count: number): Promise<number> {
  for (let first = 21_000; ; first += count) {
    if (await allFree(Array.from({ length: count }, (_, offset) => first + offset))) return first;
  }
}

function configOf({ host, username, password }: URL, port: number): object {
  const store = (databaseName: string, maxConns: number) => ({
    sql: {
      pluginName: 'postgres12',
      connectAddr: host,
      connectProtocol: 'tcp',
      user: username,
      password,
      databaseName,
      maxConns,
      maxIdleConns: maxConns,
    },
  });
  const rpc = (index: number) => ({
    grpcPort: port + index,
    membershipPort: port + SERVICES.length + index,
    bindOnLocalHost: true,
  });
  const active = { enabled: true, initialFailoverVersion: 1, rpcName: 'frontend', rpcAddress: `127.0.0.1:${port}` };
  return {
    log: { stdout: true, level: 'error' },
    persistence: {
      ...{ defaultStore: 'temporal', visibilityStore: 'visibility', numHistoryShards: 4 },
      datastores: { temporal: store('temporal', 20), visibility: store('visibility', 10) },
    },
    global: { membership: { maxJoinDuration: '30s', broadcastAddress: '127.0.0.1' } },
    services: Object.fromEntries(SERVICES.map((name, index) => [name, { rpc: rpc(index) }])),
    clusterMetadata: {
      failoverVersionIncrement: 10,
      masterClusterName: 'active',
      currentClusterName: 'active',
      clusterInformation: { active },
    },
  };
}

/** Fails until Temporal's caches have the namespace and its search attributes. */
async function setUpNamespace(address: string): Promise<void> {
  const connection = await Connection.connect({ address, connectTimeout: 2_000 });
  const { workflowService, operatorService } = connection;
  const namespace = 'default';
  try {
    await workflowService.describeNamespace({ namespace }).catch(() =>
      workflowService.registerNamespace({
        namespace,
        workflowExecutionRetentionPeriod: { seconds: 86_400 as never },
      }),
    );
    const searchAttributes = Object.fromEntries(SEARCH_ATTRIBUTES.map((name) => [name, KEYWORD]));
    await operatorService.addSearchAttributes({ namespace, searchAttributes });
    await workflowService.countWorkflowExecutions({
      namespace,
      query: SEARCH_ATTRIBUTES.map((name) => `${name} = 'x'`).join(' or '),
    });
  } finally {
    await connection.close();
  }
}
