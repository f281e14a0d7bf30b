import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
afterAll(() => api.dispose());

it('names the members of a sync committee, and says whether they wait', async () => {
  const { db, pool } = api.database;
  const names = { upgrade_id: 'v3', chain_profile_id: 'testchain', node_type: 'validator' };
  const target = { target_version: 'v3.0.0', target_url: 'http://127.0.0.1:1/v3', target_checksum: checksumOf('c') };
  await api.writeConfig('upgrades/testchain/v3.yaml', JSON.stringify({ ...names, binary_name: 'cometbft', ...target }));
  const warnings = async () => {
    const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', { ...names, strategy: 'rolling' });
    return body.warnings.filter((warning) => warning.includes('sync committee'));
  };
  await insertNode(db, { name: 'other' });
  const id = await insertNode(db, { name: 'member' });
  expect(await warnings()).toEqual([]);
  await pool.query('update nodes set signing = $2 where id = $1', [
    id,
    { status: 'signing', syncCommitteeSeconds: 900 },
  ]);
  expect(await warnings()).toEqual([
    expect.stringMatching(/: member\. .*will wait.*override ROLLOUT duty\/sync-committee/),
  ]);
  await pool.query(`insert into unguarded_chains values ('testchain')`);
  expect(await warnings()).toEqual([expect.stringMatching(/: member\. .*will not wait.*`beacon` duty/)]);
});
