import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { ComponentReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { openDatabase, openPool } from '@hoodcloud/controlplane/db/database';
import { migrate } from '@hoodcloud/controlplane/db/migrate';
import { ChainEvaluators } from '@hoodcloud/controlplane/health/chain-evaluators';
import { conditionIncidents } from '@hoodcloud/controlplane/health/condition-incidents';
import { duplicateKeys } from '@hoodcloud/controlplane/health/duplicate-keys';
import { type ReceivedHeartbeat, storeHeartbeats } from '@hoodcloud/controlplane/health/heartbeat-ingest';
import { componentReport } from '@hoodcloud/controlplane/testing/gateway/wire-agent';
import { chainHealth } from '@hoodcloud/controlplane/testing/health/health-fixture';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { startTestPostgres } from '@hoodcloud/testkit/postgres';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { median, printFigures } from './figures.ts';
import { cpuSeconds, treeCpuSeconds } from './process-cost.ts';

/**
 * What signing costs the control plane and Postgres, in CPU time: each round decodes, evaluates and stores one heartbeat
 * of every node, and runs the loops for validator incidents as often as they would run in that time. A fleet that
 * reports no signing takes turns with it, on a server of its own. Connections and TLS are not included.
 * `npm run bench -- signing-fleet [NODES] [ROUNDS]`: defaults to 10,000 nodes and 7 rounds.
 */
const NODES = Number(process.argv[2] ?? 10_000);
const ROUNDS = Number(process.argv[3] ?? 7);
const HEARTBEAT_S = 10;
const BATCH = 500;
const SILENT = { info: () => undefined, warn: console.warn, error: console.error };

interface Fleet {
  /** @returns the CPU time of one round, in percent of a core */
  beat(round: number): Promise<number>;
  bytesPerHeartbeat(): Promise<number>;
}

const undo: (() => Promise<void>)[] = [];
try {
  const [signing, plain] = [await startFleet(true), await startFleet(false)];
  const rounds: { signing: number; plain: number }[] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    const cost = { signing: await signing.beat(round), plain: await plain.beat(round) };
    if (round > 0) rounds.push(cost); // the first one warms up
  }
  const of = { better: 'lower', nodes: NODES, runs: ROUNDS } as const;
  printFigures([
    { ...of, name: 'cpu_with_signing', value: median(rounds.map((one) => one.signing)), unit: '% of a core' },
    { ...of, name: 'cpu_without_signing', value: median(rounds.map((one) => one.plain)), unit: '% of a core' },
    { ...of, name: 'signing_cpu_ratio', value: median(rounds.map((one) => one.signing / one.plain)), unit: 'ratio' },
    { ...of, name: 'stored_with_signing', value: await signing.bytesPerHeartbeat(), unit: 'bytes' },
    { ...of, name: 'stored_without_signing', value: await plain.bytesPerHeartbeat(), unit: 'bytes' },
  ]);
} finally {
  for (const step of undo.reverse()) await step();
}

async function startFleet(signs: boolean): Promise<Fleet> {
  const postgres = await startTestPostgres();
  const pool = openPool(postgres.server.url(), { max: 2, onIdleError: () => undefined });
  undo.push(() => pool.end().finally(postgres.dispose));
  const db = openDatabase(pool);
  await migrate(db);
  await insertFleet(pool, {
    nodes: NODES,
    chainProfileId: 'testchain',
    nodeType: 'validator',
    binaryName: 'cometbft',
    version: 'v1.0.0',
    running: checksumOf('a'),
    namePrefix: 'beat',
  });
  const { rows: sessions } = await pool.query<{ sessionId: string; nodeId: string }>(
    `insert into agent_sessions (node_id, gateway_id, instance_nonce, boot_id, agent_version, hostname, os, arch)
     select id, 'bench', id::text, '', '0.3.0', '', 'linux', 'amd64' from nodes
     returning id as "sessionId", node_id as "nodeId"`,
  );
  await pool.query('analyze');
  const numberOf = async (query: string): Promise<number> => Number((await pool.query(query)).rows[0].n);
  const postmaster = await numberOf(`select split_part(pg_read_file('postmaster.pid'), E'\\n', 1) as n`);
  const spent = (): number => treeCpuSeconds(postmaster) + cpuSeconds(process.pid);
  const evaluators = new ChainEvaluators(() => Promise.resolve(chainHealth()), SILENT);
  const loops = [conditionIncidents({ db }, evaluators), duplicateKeys({ db })];
  return {
    async beat(round) {
      const sent = sessions.map((session, index) => ({ session, bytes: reportOf(index, round, signs) }));
      const [before, now] = [spent(), new Date()];
      for (let first = 0; first < NODES; first += BATCH) {
        const batch = sent.slice(first, first + BATCH).map(({ session, bytes }): ReceivedHeartbeat => {
          return { ...session, clockSkewMs: 3, components: [fromBinary(ComponentReportSchema, bytes)] };
        });
        await storeHeartbeats(db, evaluators, batch);
      }
      for (const loop of loops) for (let ms = 0; ms < HEARTBEAT_S * 1000; ms += loop.intervalMs) await loop.run(now);
      const seconds = spent() - before;
      const signers = await numberOf(`select count(*) as n from nodes where signing ->> 'status' = 'signing'`);
      if (signers !== (signs ? NODES : 0)) throw new Error(`${signers} nodes are shown as signing`);
      return (100 * seconds) / HEARTBEAT_S;
    },
    bytesPerHeartbeat: () => numberOf('select avg(pg_column_size(h.*)) as n from node_heartbeats h'),
  };
}

function reportOf(node: number, round: number, signs: boolean): Uint8Array {
  const height = 1000 + round * HEARTBEAT_S;
  const identity = String(node).padStart(40, 'A');
  const signing = {
    unit: 'block',
    keys: { identity, count: 1 },
    standing: 'active',
    turns: 'M'.padStart(1 + ((node + round) % 100), 'S').padEnd(100, 'S'),
    lastTurn: BigInt(height - 1),
    currentTurn: BigInt(height + 1),
    missableBlocks: 9_499n,
    localKeys: { ids: [identity] },
  };
  const metrics = [
    { name: 'height', value: height },
    { name: 'catching_up', value: 0 },
  ];
  const checksums = { runningChecksum: checksumOf('a'), installedChecksum: checksumOf('a') };
  const report = componentReport({ metrics, ...checksums, ...(signs && { signing, network: 'test-1' }) });
  return toBinary(ComponentReportSchema, create(ComponentReportSchema, report));
}
