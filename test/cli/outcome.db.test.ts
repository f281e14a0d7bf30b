import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { finalizeRollout } from '@hoodcloud/controlplane/rollouts/progress/finalize-rollout';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { placeHealthHolds } from '@hoodcloud/testkit/health-hold-rows';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

let api: ApiFixture;
let url: string;
beforeAll(async () => {
  api = await ApiFixture.create();
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
});
afterAll(() => api.dispose());

type Row = NonNullable<Parameters<typeof insertRolloutNode>[3]>;
const DONE: Row = { status: 'succeeded' };
const BACK: Row = { status: 'rolled_back', attempt_direction: 'rollback' };
let chains = 0;

async function scene(rollout: Parameters<typeof insertRollout>[1], ...rows: Row[]) {
  const { db } = api.database;
  const chain_profile_id = `chain${++chains}`;
  const id = await insertRollout(db, { chain_profile_id, targets_resolved_at: new Date(), ...rollout });
  let nodeId = '';
  for (const [index, row] of rows.entries()) {
    nodeId = await insertNode(db, { chain_profile_id, name: `${chain_profile_id}-n${index}` });
    await insertRolloutNode(db, id, nodeId, { attempt_count: 1, requested_attempt: 1, ...row });
  }
  return { db, id, nodeId, chain_profile_id };
}

const withoutConditions: typeof fetch = async (input, init) => {
  const answer = await fetch(input, init);
  if (!/rollouts\/[^/]+$/.test(String(input))) return answer;
  return Response.json({ ...(await answer.json()), conditions: undefined });
};

const watch = (id: string, server = fetch) =>
  runAgainst(server, ['rollout', 'status', id, '--watch', '--timeout', '1s', '--url', url, '--api-key', api.key]);

describe.concurrent.each([
  ['with', fetch],
  ['without', withoutConditions],
])('a watch of a server %s conditions', (_, server) => {
  it.each<[string, Row, Record<string, number>, number]>([
    ['runs the release', DONE, {}, 0],
    ['was left stopped', { ...DONE, status_reason: 'left_stopped' }, {}, 0],
    ['had it already', { status: 'skipped', status_reason: 'already_at_target' }, {}, 0],
    ['was offline', { status: 'skipped', status_reason: 'agent_offline' }, { not_upgraded: 1 }, 1],
    ['has failed', { status: 'rolled_back' }, { failed: 1 }, 1],
    ['has regressed', DONE, {}, 1],
  ])('agrees with the list when the second node %s', async (what, row, params, code) => {
    const { db, id, nodeId, chain_profile_id } = await scene({ status: 'running' }, DONE, row);
    await finalizeRollout(db, id, 'completed', reason('all_nodes_ended', params));
    if (what === 'has regressed')
      await placeHealthHolds(db, id, { troubled: [{ nodeId, why: '', regressedAt: Date.now() }] }, String);
    const out = expect.stringContaining(code === 0 ? 'Completed.' : 'Completed with problems.');
    expect(await watch(id, server)).toMatchObject({ code, out });
    const { body } = await api.call<{ items: RolloutView[] }>('GET', `/rollouts?chain_profile_id=${chain_profile_id}`);
    expect(body.items[0]?.conditions).toMatchObject([
      { type: 'Succeeded', status: String(code === 0) },
      { type: 'NeedsOperator', status: 'false' },
    ]);
  });

  it('exits with 3 at a stalled check, and does not advise the resume that would be refused', async () => {
    const paused = { status: 'paused', status_reason: 'health_check_stalled' } as const;
    const { db, id, nodeId } = await scene(paused, { status: 'validating' });
    await placeHealthHolds(db, id, { stalledChecks: [{ nodeId, why: '' }] }, String);
    expect(await watch(id, server)).toMatchObject({ code: 3, out: expect.stringContaining('cancel or force NODE') });
  });

  it.each<Row>([{ status: 'failed', requested_attempt: 2 }, { status: 'in_progress' }])(
    'waits for the retry of a failed rollback: %j',
    async (row) => {
      const failed = { status: 'failed', direction: 'rollback', status_reason: 'rollback_incomplete' } as const;
      const { id } = await scene(failed, { ...BACK, ...row });
      expect(await watch(id, server)).toMatchObject({ code: 5 });
    },
  );
});

it('the summary of a rollback names a node that was left stopped', async () => {
  const stopped = { ...BACK, status_reason: 'left_stopped' };
  const { id } = await scene({ status: 'rolled_back', direction: 'rollback' }, BACK, stopped);
  expect((await watch(id)).out).toMatch(/Left stopped, without a health check: chain\d+-n1\./);
});
