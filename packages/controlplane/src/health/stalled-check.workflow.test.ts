import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { ReconcilerRunner } from '../app/reconciler-runner.ts';
import { requestControl } from '../rollouts/control/request-control.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';
import { chainHealth } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { healthValidation } from './health-validation.ts';
import { storeHeartbeats } from './heartbeat-ingest.ts';
import { catchUpWatch } from './upgrade-watch.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
/** Chains whose checks are meant to stall. The others keep the default timeout, which a busy machine does not reach. */
const stalling = new Set();
const judges = new ChainEvaluators(
  async (chain) => chainHealth({ stable_seconds: 0, ...(stalling.has(chain) && { startup_timeout_seconds: 0.1 }) }),
  log,
);
const HEARTBEAT_MS = 200;
let lab: RolloutLab;
let checks: ReconcilerRunner;
beforeAll(async () => {
  lab = await RolloutLab.open();
  lab.script.health = () => null;
  const reconcilers = [healthValidation({ db: lab.db, log }, judges), catchUpWatch({ db: lab.db, log })];
  checks = new ReconcilerRunner({ databaseUrl: lab.database.url, log, reconcilers });
  await checks.start();
});
afterAll(async () => {
  await checks.stop();
  await lab.close();
});

let height = 100;
const PAGES = {
  migrating: () => ({ metricsError: 'connection refused' }),
  synced: () => ({
    metrics: [
      { name: 'height', value: ++height },
      { name: 'catching_up', value: 0 },
    ],
  }),
  syncing: () => ({
    metrics: [
      { name: 'height', value: ++height },
      { name: 'catching_up', value: 1 },
    ],
  }),
};

/** A rollout over two nodes, one at a time, whose heartbeats go through the real ingest and the real health check. */
async function twoNodes(migration_type) {
  const { rolloutId, nodes } = await lab.scene(2, {
    migration_type,
    health_wait_ms: 0,
    batch_size: 1,
    failure_threshold: 0,
    min_attempted: 1,
  });
  const row = await lab.rollout(rolloutId);
  const { target_binary_checksum: target, binary_name: binaryName } = row;
  if (migration_type === 'breaking') stalling.add(row.chain_profile_id);
  const sessions = new Map(nodes.map((nodeId) => [nodeId, randomUUID()]));
  const agent = {
    gateway_id: 'g',
    instance_nonce: 'n',
    boot_id: 'b',
    agent_version: '1',
    hostname: 'h',
    os: 'linux',
    arch: 'amd64',
  };
  await lab.db
    .insertInto('agent_sessions')
    .values([...sessions].map(([node_id, id]) => ({ id, node_id, ...agent })))
    .execute();
  const upgraded = () => lab.commandsOf(rolloutId, 'UPGRADE').map(({ nodeId }) => nodeId);
  const beat = (page, runningChecksum = target) => {
    const heartbeats = nodes.map((nodeId) => {
      const state = upgraded().includes(nodeId) ? { runningChecksum, ...PAGES[page]() } : PAGES.synced();
      const report = { binaryName, runtimeType: RuntimeType.SYSTEMD, active: true, mainPid: 7, ...state };
      return {
        nodeId,
        sessionId: sessions.get(nodeId),
        clockSkewMs: 0,
        components: [create(ComponentReportSchema, report)],
      };
    });
    return storeHeartbeats(lab.db, judges, heartbeats);
  };
  /** The upgraded nodes keep showing this page until the rollout's row is as wanted. */
  const until = (page, holds, runningChecksum = target) =>
    vi.waitUntil(
      async () => {
        await beat(page, runningChecksum);
        const rollout = await lab.rollout(rolloutId);
        return holds(rollout) && rollout;
      },
      { interval: HEARTBEAT_MS, timeout: 90_000 },
    );
  await beat('synced');
  await lab.start(rolloutId);
  const incidents = () =>
    lab.db
      .selectFrom('incidents')
      .select(['category', 'status', 'summary'])
      .where('rollout_id', '=', rolloutId)
      .execute();
  const first = () => lab.row(rolloutId, upgraded()[0]);
  return { rolloutId, until, upgraded, incidents, first, undone: () => lab.commandsOf(rolloutId, 'COMPENSATE').length };
}

async function stalled() {
  const scene = await twoNodes('breaking');
  const rollout = await scene.until('migrating', ({ status }) => status === 'paused');
  expect(rollout.status_reason).toBe('health_check_stalled');
  expect([scene.upgraded().length, scene.undone()]).toEqual([1, 0]);
  return scene;
}

it.concurrent('a migration that exceeds its timeout pauses the rollout, which resumes automatically when the check passes', async () => {
  const { until, incidents, undone } = await stalled();
  expect(await incidents()).toMatchObject([
    { category: 'upgrade_stalled', status: 'open', summary: expect.stringContaining('connection refused') },
  ]);
  expect(await until('synced', ({ status }) => status === 'completed')).toMatchObject({ succeeded_nodes: 2 });
  expect([await incidents(), undone()]).toMatchObject([[{ status: 'resolved' }], 0]);
});

it.concurrent('a cancel ends a stalled check and leaves the node running', async () => {
  const { rolloutId, until, first, undone } = await stalled();
  await lab.order(rolloutId, 'cancel');
  await until('migrating', ({ status }) => status === 'canceled');
  expect([await first(), undone()]).toMatchObject([{ status: 'failed', status_reason: 'health_check_abandoned' }, 0]);
});

it.concurrent('a rollback also rolls back the node with the stalled check', async () => {
  const { rolloutId, until, first, undone } = await stalled();
  await lab.order(rolloutId, 'rollback');
  await until('migrating', ({ status }) => status === 'rolled_back');
  expect([await first(), undone()]).toMatchObject([{ upgrade_phase: 'ROLLED_BACK' }, 1]);
});

it.concurrent('a rollback from before the stall leaves that node, fails, and ends once the node is retried', async () => {
  const { rolloutId, until, first, upgraded, undone } = await stalled();
  const stall = await lab.db.selectFrom('health_validations').selectAll().where('rollout_id', '=', rolloutId).execute();
  const created_at = new Date(stall[0].stalled_at.getTime() - 1);
  await lab.db
    .insertInto('rollout_controls')
    .values({ rollout_id: rolloutId, kind: 'rollback', actor: 'ops', created_at })
    .execute();
  await wakeRollout(lab.db, rolloutId);
  const ended = await until('migrating', ({ status }) => ['failed', 'rolled_back'].includes(status));
  expect([ended.status, await first(), undone()]).toMatchObject([
    'failed',
    { status_reason: 'health_check_abandoned' },
    0,
  ]);

  const order = { rolloutId, kind: 'retry', nodeId: upgraded()[0], actor: 'ops' };
  const retry = (terms) =>
    lab.db.transaction().execute((tx) => requestControl(tx, { targets: lab.sources() }, { ...order, terms }));
  await expect(retry({})).rejects.toThrow('acknowledge_state_risk');
  await retry({ acknowledge_state_risk: true });
  await until('synced', ({ status }) => status === 'rolled_back', (await first()).previous_checksum);
  expect(await first()).toMatchObject({ status: 'rolled_back', attempt_direction: 'rollback', attempt_count: 2 });
});

it.concurrent.each([false, true])(
  'force accepts that node, and not the next one that stalls (by name: %s)',
  async (byName) => {
    const { rolloutId, until, first, upgraded } = await stalled();
    await lab.order(rolloutId, 'force', byName ? upgraded()[0] : null);
    await until(
      'migrating',
      ({ status, succeeded_nodes }) =>
        status === 'paused' && succeeded_nodes === 1 && lab.commandsOf(rolloutId, 'UPGRADE').length === 2,
    );
    expect(await first()).toMatchObject({ status: 'succeeded', status_reason: 'passed_by_operator' });
  },
);

it.concurrent('the next batch waits until a node that was synced before has caught up', async () => {
  const { until, upgraded, first } = await twoNodes('none');
  await until('syncing', ({ last_decision }) => last_decision?.reasons.some(({ code }) => code === 'catching_up'));
  expect([await first(), upgraded().length]).toMatchObject([
    { status: 'succeeded', status_reason: 'passed_syncing' },
    1,
  ]);
  expect(await until('synced', ({ status }) => status === 'completed')).toMatchObject({ succeeded_nodes: 2 });
});
