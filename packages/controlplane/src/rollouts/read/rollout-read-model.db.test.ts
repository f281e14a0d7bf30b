import { randomUUID } from 'node:crypto';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutMetrics, RolloutTimeline } from '@hoodcloud/contracts/http/rollout-history';
import type {
  RolloutBatchesView,
  RolloutNodeLogs,
  RolloutNodeView,
} from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail, RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { insertArmedFork, insertObservedRollout, swapAtFork } from '@hoodcloud/testkit/rollout-history-rows';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { json } from '../../db/database.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
afterAll(() => api.dispose());

describe('the nodes of a large rollout', () => {
  it('are counted batch by batch, and read by name, batch and id', async () => {
    const { db } = api.database;
    const id = await insertRollout(db, { chain_profile_id: 'large', status: 'running', batch_size: 2 });
    const nodes: string[] = [];
    for (let index = 0; index < 8; index += 1) {
      const node = await insertNode(db, { name: `Large-${index}`, chain_profile_id: 'large' });
      nodes.push(node);
      const status = index < 4 ? 'succeeded' : index === 4 ? 'in_progress' : 'pending';
      await insertRolloutNode(db, id, node, { batch_index: Math.floor(index / 2), status });
    }
    const { body } = await api.call<RolloutBatchesView>('GET', `/rollouts/${id}/batches`);
    expect(body.items).toEqual([
      { first_batch: 0, last_batch: 1, nodes: 4, counts: [{ status: 'succeeded', nodes: 4 }] },
      {
        first_batch: 2,
        last_batch: 2,
        nodes: 2,
        counts: [
          { status: 'in_progress', nodes: 1 },
          { status: 'pending', nodes: 1 },
        ],
      },
      { first_batch: 3, last_batch: 3, nodes: 2, counts: [{ status: 'pending', nodes: 2 }] },
    ]);
    const named = async (query: string) =>
      (await api.call<Page<RolloutNodeView>>('GET', `/rollouts/${id}/nodes?${query}`)).body.items.map(
        ({ node_name }) => node_name,
      );
    expect(await named('batch=2')).toEqual(['Large-4', 'Large-5']);
    expect(await named('name=large-7')).toEqual(['Large-7']);
    expect(await named(`node_id=${nodes[1]},${nodes[6]}`)).toEqual(['Large-1', 'Large-6']);
    const fleet = await api.call<Page<NodeView>>('GET', `/nodes?node_id=${nodes[3]}`);
    expect(fleet.body.items.map(({ name }) => name)).toEqual(['Large-3']);
    const wrong = await api.call('GET', `/rollouts/${id}/nodes?node_id=${nodes[1]},rm`);
    expect(wrong.status).toBe(400);
    expect((await api.call('GET', `/rollouts/${randomUUID()}/batches`)).status).toBe(404);
  });
});

describe('a rollout', () => {
  it('explains why it is waiting', async () => {
    const until = '2026-01-01T00:00:00.000Z';
    const id = await insertRollout(api.database.db, {
      chain_profile_id: 'waits',
      status: 'running',
      last_decision: json({ kind: 'wait', until, reasons: [{ code: 'canary_observation', params: { until } }] }),
    });
    const { body } = await api.call<RolloutDetail>('GET', `/rollouts/${id}`);
    expect(body.waiting).toEqual({
      kind: 'wait',
      until,
      reasons: [
        {
          code: 'canary_observation',
          params: { until },
          severity: 'info',
          sentence: `Observing the canaries until ${until}.`,
        },
      ],
    });
  });

  it('is listed with others newest first, page by page, by chain and status', async () => {
    const ids: string[] = [];
    for (const status of ['completed', 'failed', 'completed', 'canceled', 'completed'] as const) {
      ids.unshift(await insertRollout(api.database.db, { chain_profile_id: 'listed', status }));
    }
    const seen: string[] = [];
    let next: string | null = '';
    while (next !== null) {
      const cursor: string = next === '' ? '' : `&cursor=${next}`;
      const { body } = await api.call<Page<RolloutView>>('GET', `/rollouts?chain_profile_id=listed&limit=2${cursor}`);
      seen.push(...body.items.map(({ id }) => id));
      next = body.next_cursor;
    }
    expect(seen).toEqual(ids);
    const completed = await api.call<Page<RolloutView>>('GET', '/rollouts?chain_profile_id=listed&status=completed');
    expect(completed.body.items).toHaveLength(3);
  });
});

describe('a node of a rollout', () => {
  it('shows phase, command progress, error, checksums and what the health check is waiting for', async () => {
    const { db } = api.database;
    const rolloutId = await insertRollout(db, { chain_profile_id: 'nodes', status: 'running' });
    const nodeId = await insertNode(db, { name: 'val1', height: 77, runningChecksum: checksumOf('d') });
    const rolloutNodeId = await insertRolloutNode(db, rolloutId, nodeId, {
      status: 'in_progress',
      upgrade_phase: 'MUTATING',
      attempt_count: 1,
      previous_version: 'v1.0.0',
      error_message: 'disk full',
    });
    await db
      .insertInto('agent_commands')
      .values({
        node_id: nodeId,
        rollout_id: rolloutId,
        rollout_node_id: rolloutNodeId,
        attempt_id: 'a.1',
        operation: 'UPGRADE',
        payload: Buffer.from(''),
        status: 'acknowledged',
        workflow_id: 'w',
        deadline_at: new Date(),
        action_index: 4,
        action_name: 'install_artifact',
        progress_pct: 55,
        progress_note: 'renaming',
      })
      .execute();
    await db
      .insertInto('health_validations')
      .values({
        node_id: nodeId,
        rollout_id: rolloutId,
        rollout_node_id: rolloutNodeId,
        attempt_id: 'a.1',
        binary_name: 'cometbft',
        expected_checksum: checksumOf('b'),
        health_wait_ms: 1,
        workflow_id: 'w',
        since: new Date(),
        reasons: json([{ code: 'no_fresh_heartbeat', params: {} }]),
      })
      .execute();
    const { body } = await api.call<Page<RolloutNodeView>>('GET', `/rollouts/${rolloutId}/nodes`);
    expect(body.items).toMatchObject([
      {
        node_name: 'val1',
        status: 'in_progress',
        upgrade_phase: 'MUTATING',
        error_message: 'disk full',
        previous_version: 'v1.0.0',
        current_checksum: checksumOf('d'),
        height: 77,
        command: {
          operation: 'UPGRADE',
          action_index: 4,
          action_name: 'install_artifact',
          progress_pct: 55,
          note: 'renaming',
        },
        health_reasons: [{ code: 'no_fresh_heartbeat' }],
      },
    ]);
  });

  it('is listed in batch order, skipped nodes last, exactly once over all pages', async () => {
    const { db } = api.database;
    const rolloutId = await insertRollout(db, { chain_profile_id: 'paged', status: 'running' });
    for (const [name, batch] of [
      ['z', 0],
      ['b', 1],
      ['a', 1],
      ['left-out', -1],
    ] as const) {
      await insertRolloutNode(db, rolloutId, await insertNode(db, { name: `paged-${name}` }), { batch_index: batch });
    }
    const first = await api.call<Page<RolloutNodeView>>('GET', `/rollouts/${rolloutId}/nodes?limit=3`);
    const second = await api.call<Page<RolloutNodeView>>(
      'GET',
      `/rollouts/${rolloutId}/nodes?limit=3&cursor=${first.body.next_cursor}`,
    );
    expect([...first.body.items, ...second.body.items].map(({ node_name }) => node_name)).toEqual([
      'paged-z',
      'paged-a',
      'paged-b',
      'paged-left-out',
    ]);
  });

  it('gives the last log lines of the version that failed', async () => {
    const { db } = api.database;
    const rolloutId = await insertRollout(db, { chain_profile_id: 'logs', status: 'failed' });
    const nodeId = await insertNode(db, { name: 'logs-1' });
    await insertRolloutNode(db, rolloutId, nodeId, { log_tail: json(['panic: no', 'exit 2']) });
    const { body } = await api.call<RolloutNodeLogs>('GET', `/rollouts/${rolloutId}/nodes/${nodeId}/logs`);
    expect(body).toEqual({ node_id: nodeId, node_name: 'logs-1', lines: ['panic: no', 'exit 2'] });
    const missing = await api.call('GET', `/rollouts/${rolloutId}/nodes/${rolloutId}/logs`);
    expect(missing.status).toBe(404);
  });
});

describe('the history of a rollout', () => {
  let id: string;
  beforeAll(async () => {
    id = await insertObservedRollout(api.database.db, 'seen');
  });
  const timeline = async (query: string) =>
    (await api.call<RolloutTimeline>('GET', `/rollouts/${id}/timeline?${query}`)).body;
  const names = ({ items }: RolloutTimeline) => items.map(({ node_name }) => node_name);

  it('has the phases of each started node, page by page in each order', async () => {
    const first = await timeline('limit=2');
    expect(first).toMatchObject({ started_nodes: 5, downtime: { median_ms: 7000, longest_ms: 10_000 } });
    const [canary] = first.items;
    const offsets = canary?.phases.map(({ phase, at }) => `${phase} ${Date.parse(at) - Date.parse(canary.started_at)}`);
    expect(offsets?.slice(0, 3)).toEqual(['PREPARING 0', 'STOPPED 14000', 'MUTATING 17000']);
    expect(names(first)).toEqual(['seen-1', 'seen-2']);
    expect(names(await timeline(`cursor=${first.next_cursor}`))).toEqual(['seen-3', 'seen-4', 'seen-5']);
    for (const order of ['latest', 'downtime']) {
      const { next_cursor } = await timeline(`order=${order}&limit=3`);
      expect(names(await timeline(`order=${order}&cursor=${next_cursor}`))).toEqual(['seen-2', 'seen-1']);
    }
    expect(names(await timeline('name=N-4'))).toEqual(['seen-4']);
  });

  it('shows that the canary lost peers and the rest did not', async () => {
    const { times, series } = (await api.call<RolloutMetrics>('GET', `/rollouts/${id}/metrics`)).body;
    expect(series).toMatchObject([
      { group: 'first_batch', nodes: 1, sampled_nodes: 1, median_peers: { before: 40, after: 25 } },
      { group: 'rest', nodes: 5, sampled_nodes: 5, median_peers: { before: 40, after: 40 } },
    ]);
    const [canary] = series;
    expect([canary?.peers.length, canary?.peers[0], canary?.peers.at(-1)]).toEqual([times.length, 40, 25]);
    expect(canary?.height.at(-1)).toBe(4_181_000);
    expect(canary?.blocks_per_minute.after).toBeCloseTo(12);
  });

  it('is bounded for a long rollout of many nodes, and unknown where there are no heartbeats', async () => {
    const { db } = api.database;
    const long = await insertRollout(db, { chain_profile_id: 'long', status: 'running' });
    expect((await api.call('GET', `/rollouts/${long}/metrics`)).body).toEqual({ times: [], series: [] });
    for (let index = 0; index < 14; index += 1) {
      const node = await insertNode(db, { chain_profile_id: 'long' });
      await insertRolloutNode(db, long, node, { batch_index: 1, started_at: new Date(Date.now() - 30 * 86_400_000) });
    }
    const { times, series } = (await api.call<RolloutMetrics>('GET', `/rollouts/${long}/metrics`)).body;
    expect(times.length).toBeLessThanOrEqual(120);
    expect(series).toMatchObject([{ nodes: 14, sampled_nodes: 12, median_peers: { before: null, after: null } }]);
    expect(new Set(series[0]?.height)).toEqual(new Set([null]));
  });

  it('refuses an unknown rollout, order or cursor', async () => {
    const paths = [
      `${randomUUID()}/timeline`,
      `${randomUUID()}/metrics`,
      `${id}/timeline?order=x`,
      `${id}/timeline?cursor=x`,
    ];
    const answers = await Promise.all(paths.map((path) => api.call('GET', `/rollouts/${path}`)));
    expect(answers.map(({ status }) => status)).toEqual([404, 404, 400, 400]);
  });
});

it('a fork counts down, then tells late validators from a broken node of ours', async () => {
  const { db } = api.database;
  const { rolloutId, nodeIds } = await insertArmedFork(db, 'fork');
  const fork = async () => (await api.call<RolloutDetail>('GET', `/rollouts/${rolloutId}`)).body.fork;
  const before = await fork();
  expect(before).toMatchObject({ plan: 'v2', phase: 'before', verdict: { code: 'ready' }, voting_power: null });
  expect(Math.round((Date.parse(before?.expected_at ?? '') - Date.now()) / 60_000)).toBe(12);

  await swapAtFork(db, 'fork', nodeIds, 41);
  expect(await fork()).toMatchObject({
    verdict: { code: 'others_late' },
    voting_power: { share: 0.41, quorum: false },
  });

  await db
    .updateTable('node_components')
    .set({ crashed: true })
    .where('node_id', '=', nodeIds[2] ?? '')
    .execute();
  const broken = await fork();
  expect(broken?.verdict.code).toBe('own_nodes_broken');
  expect(broken?.nodes[0]).toMatchObject({ node_name: 'fork-3', stage: 'swapped', problem: 'down' });

  await db.updateTable('rollouts').set({ activation: 'rollout' }).where('id', '=', rolloutId).execute();
  expect(await fork(), 'a height alone is no fork').toBeNull();
});
