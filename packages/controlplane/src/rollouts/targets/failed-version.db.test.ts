import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { NodeUpgradeStatus } from '@hoodcloud/domain/state/node-upgrade-status';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { resolveTargets } from './resolve-targets.ts';

let api: ApiFixture;
const ids: Record<string, string> = {};
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig(
    'testchain/profile.yaml',
    TEST_PROFILE.replace(
      'name: cometbft',
      '{ name: cometbft, releases: { versions: { prefixes: [mainnet], two_numbers_from: 2 } } }',
    ),
  );
  for (const name of ['val-0', 'val-1']) ids[name] = await insertNode(api.database.db, { name });
});
beforeEach(() => api.database.pool.query('truncate active_chains; delete from rollouts'));
afterAll(() => api.dispose());

type Step = NodeUpgradeStatus | 'rollback';

/**
 * Creates a finished rollout in which val-0 went through these statuses; `rollback` adds a rollback.
 * @returns its id
 */
async function earlier(way: readonly Step[], rollout: object = {}, row: object = {}): Promise<string> {
  const { db } = api.database;
  const rolloutId = await insertRollout(db, { status: 'completed', ...rollout });
  const nodeId = ids['val-0'] ?? '';
  await insertRolloutNode(db, rolloutId, nodeId, { previous_version: 'v1.0.0', ...row });
  let from: NodeUpgradeStatus = 'pending';
  for (const step of way) {
    if (step === 'rollback') {
      await db
        .updateTable('rollout_nodes')
        .set({ attempt_direction: 'rollback' })
        .where('rollout_id', '=', rolloutId)
        .execute();
      continue;
    }
    const said = { reason: reason('node_down', { state: 'down' }), actor: 'system:test' };
    expect(await transitionRolloutNode(db, { rolloutId, nodeId, from, to: step, ...said })).toBe(true);
    from = step;
  }
  return rolloutId;
}

const request = (differs: object = {}) => ({
  chain_profile_id: 'testchain',
  node_type: 'validator',
  binary_name: 'cometbft',
  source_version: 'v1.0.0',
  target_version: 'v2.0.0',
  target_binary_url: 'https://example.invalid/v2',
  target_binary_checksum: checksumOf('e'),
  manifest_content_hash: checksumOf('f'),
  strategy: 'rolling',
  ...differs,
});

/** The names of the nodes that a plan includes, and the reasons it skips the others. */
async function planned(differs: object = {}): Promise<{ taken: string[]; out: Record<string, string> }> {
  const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', request(differs));
  const taken = body.batches.flatMap(({ nodes }) => nodes.map(({ node_name }) => node_name)).sort();
  return { taken, out: Object.fromEntries(body.ineligible.map((one) => [one.node_name, one.reason.sentence])) };
}

it('a node that failed a version is skipped by a new rollout to it, with the failed rollout in the reason', async () => {
  const before = await earlier(['in_progress', 'rolled_back']);
  const { taken, out } = await planned();
  expect(taken).toEqual(['val-1']);
  expect(Object.keys(out)).toEqual(['val-0']);
  expect(out['val-0']).toMatch(/^Its upgrade to v2\.0\.0 failed at 20\S+Z in rollout /);
  expect(out['val-0']).toContain(before);

  const { id } = (await api.call<RolloutDetail>('POST', '/rollouts', request())).body;
  const targets = { chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() };
  await resolveTargets(api.database.db, targets, id);
  const rows = (await api.call<{ items: RolloutNodeView[] }>('GET', `/rollouts/${id}/nodes`)).body.items;
  expect(rows.map(({ node_name, status }) => `${node_name} ${status}`).sort()).toEqual([
    'val-0 skipped',
    'val-1 pending',
  ]);
  expect(rows.find(({ node_name }) => node_name === 'val-0')?.status_reason).toMatchObject({
    code: 'failed_this_version',
    params: { version: 'v2.0.0', rollout: before },
  });
});

it('a rollout with retry_failed includes the node again, and shows the option', async () => {
  await earlier(['in_progress', 'validating', 'failed']);
  expect((await planned()).taken).toEqual(['val-1']);
  expect((await planned({ retry_failed: true })).taken).toEqual(['val-0', 'val-1']);
  const { body } = await api.call<RolloutDetail>('POST', '/rollouts', request({ retry_failed: true }));
  expect(body.retry_failed).toBe(true);
});

it.each([
  ['another version', ['in_progress', 'failed'], { target_version: 'v1.9.0' }, {}],
  ['another component', ['in_progress', 'failed'], { binary_name: 'companion' }, {}],
  ['configs of a version that it had', ['in_progress', 'failed'], {}, { previous_version: 'v2.0.0' }],
  [
    'a rollback that an operator requested',
    ['in_progress', 'validating', 'succeeded', 'rollback', 'in_progress', 'validating', 'rolled_back'],
    {},
    {},
  ],
  ['a way back that failed', ['in_progress', 'validating', 'succeeded', 'rollback', 'in_progress', 'failed'], {}, {}],
  ['a failure that a retry mended', ['in_progress', 'failed', 'in_progress', 'validating', 'succeeded'], {}, {}],
  ['a turn that never came', ['skipped'], {}, {}],
] as [string, Step[], object, object][])(
  '%s does not count as a failure of the version',
  async (_, way, rollout, row) => {
    await earlier(way, rollout, row);
    expect((await planned()).taken).toEqual(['val-0', 'val-1']);
  },
);

it('a node that stayed on duty has not failed the version, because it was never stopped', async () => {
  const id = await earlier(['in_progress', 'rolled_back']);
  expect((await planned()).taken).toEqual(['val-1']);
  const { db } = api.database;
  await db.updateTable('rollout_nodes').set({ error_code: 'still_on_duty' }).where('rollout_id', '=', id).execute();
  expect((await planned()).taken).toEqual(['val-0', 'val-1']);
});

it('a failure still counts after an operator requests a rollback', async () => {
  await earlier(['in_progress', 'failed', 'rollback', 'in_progress', 'validating', 'rolled_back']);
  expect((await planned()).taken).toEqual(['val-1']);
});

it('only the latest of several rollouts counts', async () => {
  await earlier(['in_progress', 'failed']);
  await earlier(['in_progress', 'validating', 'succeeded']);
  expect((await planned()).taken).toEqual(['val-0', 'val-1']);
  const last = await earlier(['in_progress', 'rolled_back']);
  expect((await planned()).out['val-0']).toContain(last);
});

it.each(['2.0.0', '2.0'])('the version that failed is recognized when it is spelled %s', async (target_version) => {
  await earlier(['in_progress', 'rolled_back']);
  expect((await planned({ target_version })).taken).toEqual(['val-1']);
});

it('a pin lets its own version through in any spelling, and no other', async () => {
  const pin = { binary_name: 'cometbft', version: '2.0', actor: 'key:test', reason: 'test', kind: 'pin' } as const;
  await api.database.db
    .insertInto('node_holds')
    .values({ node_id: ids['val-1'] ?? '', ...pin })
    .execute();
  const taken = [(await planned()).taken, (await planned({ target_version: 'v2.0.1' })).taken];
  await api.database.db.deleteFrom('node_holds').execute();
  expect(taken).toEqual([['val-0', 'val-1'], ['val-0']]);
});
