import { create } from '@bufbuild/protobuf';
import {
  CommandProgressSchema,
  CommandResultSchema,
  ComponentReportSchema,
  HelloSchema,
  Operation,
  Outcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { quadraticStatements } from '@hoodcloud/testkit/query-plans';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { attemptIdOf } from '../commands/attempt-id.ts';
import { commandExpiry } from '../commands/command-expiry.ts';
import { acknowledgeCommands, findUnanswered, takeDeliverable } from '../commands/command-store.ts';
import type { Database } from '../db/database.ts';
import { eventRelay } from '../events/event-relay.ts';
import { ProgressBuffer } from '../gateway/messages/command-progress.ts';
import { recordExpectedResults } from '../gateway/messages/record-result.ts';
import { sessionBatches } from '../gateway/sessions/open-sessions.ts';
import { ChainEvaluators } from '../health/chain-evaluators.ts';
import { healthFeature } from '../health/health-feature.ts';
import { storeHeartbeats } from '../health/heartbeat-ingest.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { takeDueHeartbeats } from '../rollouts/attempt/activity-heartbeats.ts';
import { maintenanceCleanup } from '../rollouts/attempt/maintenance-cleanup.ts';
import { nodeUpgradeActivities } from '../rollouts/attempt/node-upgrade-activities.ts';
import { silentHosts } from '../rollouts/attempt/silent-hosts.ts';
import { stopWatchdog } from '../rollouts/monitoring/stop-watchdog.ts';
import { rolloutActivities } from '../rollouts/progress/rollout-activities.ts';
import { stagingLoop } from '../staging/staging-loop.ts';
import { sweep } from '../temporal/temporal-sweep.ts';
import { componentReport } from '../testing/gateway/wire-agent.ts';
import { chainHealth } from '../testing/health/health-fixture.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

// Postgres plans by statistics that autovacuum refreshes a minute late at best, and a rollout changes every row of a
// fleet in seconds. So a fleet lives through one here without any refresh, and every statement's plan is checked.

const NODES = 600;
const GATEWAY = 'gateway';
const fail = (fields: object, message: string) => expect.soft({ message, ...fields }).toBeUndefined();
const log = { info: () => undefined, warn: fail, error: fail };

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
  // Postgres knows a table's size without statistics, and rightly scans a small one. Price scans as for 6,000 nodes.
  await query(`alter database ${new URL(database.url).pathname.slice(1)} set seq_page_cost = 10`);
  for (const { name } of await query(`select tablename as name from pg_tables where schemaname = 'public'`)) {
    await query(`alter table ${name} set (autovacuum_enabled = false)`);
  }
});
afterAll(() => database.dispose());

const query = async (text: string, ...values: unknown[]) => (await database.pool.query(text, values)).rows;

/** The fleet of one chain, with every part of the control plane that it keeps busy. */
async function fleetOf(db: Database, api: ApiFixture, chain: string) {
  const component = { binaryName: 'cometbft', version: 'v1.0.0', running: checksumOf('a') };
  const rows = { ...component, nodes: NODES, chainProfileId: chain, nodeType: 'validator', namePrefix: chain };
  const identities = await insertFleet(database.pool, rows);
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  const sources = { chains: new ChainFiles(api.snapshots), renderConfigs: async () => new Map() };
  const gateway = sessionBatches(db, GATEWAY);
  const sessions = await Promise.all(
    identities.map(async ({ nodeId, credential }) => {
      const hello = create(HelloSchema, { instanceNonce: nodeId, components: [componentReport()] });
      const session = await gateway.open({ node: await gateway.authenticate(credential), hello });
      if (typeof session === 'string') throw new Error(session);
      return session;
    }),
  );
  const health = async () => chainHealth();
  const evaluators = new ChainEvaluators(health, log);
  const loops = [
    ...(healthFeature({ db, log }, health).reconcilers ?? []),
    ...[eventRelay, commandExpiry, silentHosts, stopWatchdog, maintenanceCleanup].map((loop) => loop(db)),
  ];
  let height = 1_000;
  return {
    sources,
    nodeIds: identities.map(({ nodeId }) => nodeId),
    /** Every node reports, and every loop runs. */
    async beat(running: string, standing = 'active'): Promise<void> {
      height += 1;
      const beats = sessions.map(({ nodeId, sessionId }) => {
        const report = create(ComponentReportSchema, reportOf(nodeId, height, running, standing));
        return { nodeId, sessionId, clockSkewMs: 0, components: [report] };
      });
      await storeHeartbeats(db, evaluators, beats);
      // However slow this machine is, no node goes offline.
      await query(`update nodes set last_heartbeat_at = now() + interval '1 hour' where chain_profile_id = $1`, chain);
      for (const loop of loops) await loop.run(new Date());
      await takeDueHeartbeats(db);
      await sweep(db, 0);
    },
  };
}

function reportOf(nodeId: string, height: number, running: string, standing: string) {
  const turns = { turns: 'S'.repeat(100), lastTurn: BigInt(height - 1), currentTurn: BigInt(height + 1) };
  return componentReport({
    runningChecksum: running,
    installedChecksum: running,
    metrics: [
      { name: 'height', value: height },
      { name: 'catching_up', value: 0 },
    ],
    signing: { unit: 'block', keys: { identity: nodeId, count: 1 }, localKeys: { ids: [nodeId] }, standing, ...turns },
  });
}

/** What a gateway does for one command of each node. */
async function obey(db: Database, rolloutId: string, nodeIds: readonly string[], operation: Operation): Promise<void> {
  const commands = await takeDeliverable(db, GATEWAY, { kind: 'nodes', nodeIds });
  expect(commands).toHaveLength(NODES);
  await takeDeliverable(db, GATEWAY, { kind: 'stale', unacknowledgedForMs: 0 });
  await takeDeliverable(db, GATEWAY, { kind: 'hello', nodeIds });
  await findUnanswered(db, GATEWAY, nodeIds);
  const sent = commands.map(({ id, nodeId }) => {
    return { nodeId, commandId: id, attemptId: attemptIdOf({ rolloutId, nodeId, attempt: 1 }) };
  });
  await acknowledgeCommands(db, sent);
  const progress = new ProgressBuffer(db, log);
  const phase = operation === Operation.UPGRADE ? 'STARTING' : '';
  for (const { nodeId, ...ids } of sent) progress.add(nodeId, create(CommandProgressSchema, { ...ids, phase }));
  await progress.flush();
  const done = { operation, outcome: Outcome.COMPLETED, installedChecksum: checksumOf('b') };
  const results = sent.map(({ nodeId, ...ids }) => ({
    nodeId,
    result: create(CommandResultSchema, { ...ids, ...done }),
  }));
  expect(await recordExpectedResults(db, results)).not.toContain(false);
}

/** A fleet connects, is jailed and recovers, and goes through a staged rollout while an operator watches. */
async function live(db: Database, api: ApiFixture, chain: string, settled: () => Promise<unknown>): Promise<void> {
  const call = async (method: 'GET' | 'POST', path: string, body?: object) => {
    const answer = await api.call<{ id: string }>(method, path, body);
    expect(answer.status, `${path}: ${JSON.stringify(answer.body).slice(0, 500)}`).toBeLessThan(300);
    return answer.body;
  };
  const { sources, nodeIds, beat } = await fleetOf(db, api, chain);
  await beat(checksumOf('a'));
  await settled();
  await beat(checksumOf('a'), 'jailed');
  // The chains of earlier cases get no more blocks, so in time they count as halted.
  const open = await query(`select from incidents where status <> 'resolved'
    and (category <> 'chain_halted' or dedupe_key = 'chain_halted:${chain}')`);
  expect(open).toHaveLength(NODES);
  for (const path of ['/incidents', '/overview', '/nodes']) await call('GET', path);
  await beat(checksumOf('a'));

  const wanted = {
    ...{ chain_profile_id: chain, node_type: 'validator', binary_name: 'cometbft', target_version: 'v2.0.0' },
    ...{ target_binary_url: 'https://releases.example/v2', target_binary_checksum: checksumOf('b') },
    ...{ source_version: 'v1.0.0', strategy: 'all_at_once', stage: true },
  };
  const { id: rolloutId } = await call('POST', '/rollouts', wanted);
  await call('POST', `/rollouts/${rolloutId}/start`, {});
  const rollout = rolloutActivities(db, sources);
  const evaluate = async () => {
    const answer = await rollout.UpdateRolloutProgress({ rolloutId, controlsByHand: [] });
    for (const path of ['', '/nodes?limit=50']) await call('GET', `/rollouts/${rolloutId}${path}`);
    for (const path of ['/rollouts', '/overview', '/nodes']) await call('GET', path);
    return answer;
  };
  await rollout.ResolveRolloutTargets({ rolloutId });
  await query(
    `update rollout_nodes set stage_goal = 'staged', stage_state = 'staged' where rollout_id = $1`,
    rolloutId,
  );
  await stagingLoop(db, sources, log).run(new Date());
  await evaluate();
  await beat(checksumOf('a'));
  await obey(db, rolloutId, nodeIds, Operation.UPGRADE);
  await evaluate();

  const node = nodeUpgradeActivities(db, sources);
  const all = (step: (ref: Parameters<typeof node.PreCheckNode>[0]) => Promise<unknown>) =>
    Promise.all(nodeIds.map((nodeId) => step({ rolloutId, nodeId, attempt: 1 })));
  await all(node.PreCheckNode);
  await all((ref) => node.UpdateNodeState({ ...ref, to: 'maintenance' }));
  await all((ref) => node.SendUpgradeCommand({ ...ref, operation: 'UPGRADE' }));
  await all(node.UpdateNodeBinaryVersion);
  await beat(checksumOf('b'));
  await evaluate();
  await all((ref) => node.SendUpgradeCommand({ ...ref, operation: 'CONFIRM' }));
  await obey(db, rolloutId, nodeIds, Operation.CONFIRM);
  await query(`update health_validations set status = 'passed', ended_at = now() where status = 'open'`);
  await all((ref) => node.UpdateNodeState({ ...ref, to: 'syncing' }));
  await all(node.MarkNodeUpgradeSucceeded);
  const end = await evaluate();
  if (end.kind !== 'finish') throw new Error(`the rollout goes on: ${JSON.stringify(end)}`);
  await rollout.FinalizeRollout({ rolloutId, status: end.status, reason: end.reason });
  await beat(checksumOf('b'));
  expect(await call('GET', `/rollouts/${rolloutId}`)).toMatchObject({ status: 'completed' });
}

const analyze = () => query('vacuum analyze');
const nothing = async () => undefined;

// Each case adds a chain to the same database, so the later ones have a history.
it.each([
  ['empty tables', 'first', analyze, nothing],
  ["another chain's finished rollout", 'second', analyze, nothing],
  ['the same fleet at rest', 'third', nothing, analyze],
])(
  'no hot query is quadratic when the statistics know only %s',
  { timeout: 900_000 },
  async (_, chain, before, settled) => {
    await query(`update api_keys set name = id`); // each API fixture creates one of the same name
    await before();
    const quadratic = await quadraticStatements(database.url, async (db) => {
      const api = await ApiFixture.create({ database: { ...database, db }, requestsPerMinute: 1_000_000 });
      await live(db, api, chain, settled).finally(() => api.dispose());
    });
    expect(quadratic).toEqual([]);
  },
);
