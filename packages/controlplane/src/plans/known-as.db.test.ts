import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
let node: string;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
beforeEach(async () => {
  await api.database.pool.query('truncate rollouts, nodes cascade');
  node = await insertNode(api.database.db, { version: 'v2.0.0', runningChecksum: checksumOf('b') });
});
afterAll(() => api.dispose());

async function ranBefore(previous_version: string, digit: string): Promise<void> {
  const rollout = await insertRollout(api.database.db, { status: 'completed', started_at: new Date() });
  const previous = { previous_version, previous_checksum: checksumOf(digit) };
  await insertRolloutNode(api.database.db, rollout, node, { status: 'succeeded', ...previous });
}

const CONFIGS = { config_edits: [{ path: '/etc/node/app.toml', set: { pruning: 'default' } }] };

async function knownAs(digit: string, changes = {}): Promise<string[] | undefined> {
  const names = { upgrade_id: 'v3', chain_profile_id: 'testchain', node_type: 'validator' };
  const target = { target_version: 'v3.0.0', target_url: 'http://127.0.0.1:1/v3', target_checksum: checksumOf(digit) };
  const manifest = { ...names, binary_name: 'cometbft', ...target, ...changes };
  await api.writeConfig('upgrades/testchain/v3.yaml', JSON.stringify(manifest));
  await api.database.pool.query(`update nodes set agent_capabilities = '{config_edits}'`);
  const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', { ...names, strategy: 'rolling' });
  expect(body.target_version, JSON.stringify(body)).toBe('v3.0.0');
  return body.known_as;
}

it('names an earlier file, also in a release that changes configs', async () => {
  await ranBefore('v1.0.0', 'a');
  expect([await knownAs('a'), await knownAs('a', CONFIGS)]).toEqual([['v1.0.0'], ['v1.0.0']]);
});

it('lets a release that changes configs keep the running file, however often', async () => {
  await ranBefore('v1.9.0', 'b');
  expect([await knownAs('b'), await knownAs('b', CONFIGS)]).toEqual([['v1.9.0', 'v2.0.0'], undefined]);
});

it('names a file that one node still runs if it would take another node back', async () => {
  await ranBefore('v1.0.0', 'a');
  await insertNode(api.database.db, { version: 'v1.0.0', runningChecksum: checksumOf('a') });
  expect(await knownAs('a', CONFIGS)).toEqual(['v1.0.0']);
});

it('reads only the last 20 rollouts of the component', async () => {
  await ranBefore('v0.1.0', 'c');
  for (let count = 0; count < 19; count += 1) await ranBefore('v1.0.0', 'a');
  expect(await knownAs('c')).toEqual(['v0.1.0']);
  await ranBefore('v1.0.0', 'a');
  expect(await knownAs('c')).toBeUndefined();
});
