import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';

let api: ApiFixture;
let nodeId: string;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }\n');
  nodeId = await insertNode(api.database.db, { name: 'rpc-1', version: 'v2.0.1' });
});
beforeEach(() =>
  api.database.pool.query(`delete from rollouts; update node_config_state set binary_version = 'v2.0.1';
    update nodes set height = 600, last_heartbeat_at = now() + interval '1 hour'`),
);
afterAll(() => api.dispose());

async function fork(rollout: object = {}, row: object = {}): Promise<void> {
  const { db } = api.database;
  const id = await insertRollout(db, {
    ...{ status: 'canceled', target_version: 'v2.0.1', stage: true, strategy: 'all_at_once' },
    ...{ activation: 'plan', plan_name: 'v2', start_at_height: 500, ...rollout },
  });
  await insertRolloutNode(db, id, nodeId, {
    status: 'succeeded',
    attempt_count: 1,
    previous_version: 'v1.0.4',
    ...row,
  });
}

async function violations(target_version: string, fields: object = {}): Promise<RolloutPlanView['violations']> {
  const request = {
    ...{ chain_profile_id: 'testchain', node_type: 'validator', binary_name: 'cometbft', source_version: 'v2.0.1' },
    ...{ target_version, target_binary_url: 'https://example.invalid/old', target_binary_checksum: checksumOf('b') },
    ...{ manifest_content_hash: checksumOf('c'), strategy: 'rolling' },
  };
  const { status, body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', { ...request, ...fields });
  expect(status, JSON.stringify(body)).toBe(200);
  return body.violations;
}

it.each(['v1.0.4', 'v0.9.0', 'v1.0.9', 'v1.3.0'])(
  'a node that has crossed a fork gets %s only if acknowledged',
  async (old) => {
    await fork();
    expect(await violations(old)).toMatchObject([
      {
        field: 'acknowledge_state_risk',
        code: 'state_risk_not_acknowledged',
        message: expect.stringMatching(/before the fork at height 500, which rpc-1 has crossed/),
      },
    ]);
    expect(await violations(old, { acknowledge_state_risk: true })).toEqual([]);
  },
);

it('knows the fork also if its rollout failed and a fix took the node across', async () => {
  await fork({ target_version: 'v2.0.0' }, { status: 'failed' });
  expect(await violations('v1.0.4')).toHaveLength(1);
});

it.each(['v2.0.0', 'v2.0.2', 'nightly'])('does not take %s for a version from before the fork', async (version) => {
  await fork();
  expect(await violations(version)).toEqual([]);
});

it('does not take the first release of a fork for an old one after a second has replaced it', async () => {
  await fork({ target_version: 'v2.0.0' });
  await fork({}, { previous_version: 'v2.0.0' });
  expect(await violations('v2.0.0')).toEqual([]);
});

it('allows a patch of a fork whose own release was only a patch', async () => {
  await fork({ target_version: 'v2.0.1' }, { previous_version: 'v2.0.0' });
  expect(await violations('v2.0.2')).toEqual([]);
  expect(await violations('v2.0.0')).toHaveLength(1);
});

it.each([
  ['has not got past the fork', 'update nodes set height = 500'],
  ['has gone back, because its chain abandoned the fork', "update node_config_state set binary_version = 'v1.0.4'"],
  [
    'was never swapped, because the plan was canceled',
    "update rollout_nodes set attempt_count = 0, status = 'skipped'",
  ],
  ['was swapped at a height that was no fork', "update rollouts set activation = 'height'"],
])('allows an old version for a node that %s', async (_, change) => {
  await fork();
  await api.database.pool.query(change);
  expect(await violations('v1.0.9')).toEqual([]);
});

it.each([
  [600, [expect.stringMatching(/rpc-1 is past height 500.*at once/)]],
  [499, []],
])('the plan for a fork says that a node at height %i is not waited for', async (height, expected) => {
  await api.writeConfig('testchain/profile.yaml', `${TEST_PROFILE}  height_metric: height\n`);
  await api.writeConfig(
    'upgrades/testchain/v2.yaml',
    JSON.stringify({
      ...{ upgrade_id: 'v2', chain_profile_id: 'testchain', node_type: 'validator', binary_name: 'cometbft' },
      ...{ target_version: 'v2.0.2', target_url: 'https://example.invalid/fix', target_checksum: checksumOf('b') },
      fork: { plan: 'v2', height: 500 },
    }),
  );
  await api.database.db.updateTable('nodes').set({ height }).execute();
  const request = { chain_profile_id: 'testchain', node_type: 'validator', upgrade_id: 'v2' };
  const { warnings } = (await api.call<RolloutPlanView>('POST', '/rollouts/plan', request)).body;
  expect(warnings.filter((text) => text.includes('past height'))).toEqual(expected);
});
