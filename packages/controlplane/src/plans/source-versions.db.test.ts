import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
let old: string;
const chain = { chain_profile_id: 'testchain', node_type: 'validator' };
const request = (fields: object) => ({ ...chain, strategy: 'rolling', ...fields });
const url = 'http://127.0.0.1:1/release';
const MANUAL = {
  binary_name: 'cometbft',
  source_version: 'v2',
  target_version: 'v6',
  target_binary_url: url,
  target_binary_checksum: checksumOf('b'),
};

beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  const releases = {
    'v1.5': {},
    v2: { released_at: '2026-10-01T00:00:00Z' },
    v3: { upgrades_from: ['v2'], released_at: '2026-08-01T00:00:00Z' },
    v4: { upgrades_from: ['3.x'] },
    v5: {},
    bad: { upgrades_from: ['^2'] },
  };
  for (const [id, fields] of Object.entries(releases)) {
    const target = { binary_name: 'cometbft', target_version: id, target_url: url, target_checksum: checksumOf('b') };
    await api.writeConfig(
      `upgrades/testchain/${id}.yaml`,
      JSON.stringify({ upgrade_id: id, ...chain, ...target, ...fields }),
    );
  }
  old = await insertNode(api.database.db, { name: 'old', version: 'v1' });
  await insertNode(api.database.db, { name: 'current', version: 'v2' });
});
beforeEach(async () => {
  await api.database.pool.query(
    'truncate active_chains; delete from rollouts; update nodes set last_heartbeat_at = now()',
  );
});
afterAll(() => api.dispose());

const plan = async (fields: object) =>
  (await api.call<RolloutPlanView>('POST', '/rollouts/plan', request(fields))).body;
const create = async (fields: object) => (await api.call<RolloutDetail>('POST', '/rollouts', request(fields))).body;
const skipped = async (fields: object) =>
  Object.fromEntries((await plan(fields)).ineligible.map(({ node_name, reason }) => [node_name, reason.sentence]));

it('skips the nodes that a manifest does not upgrade from, and gives each its path', async () => {
  expect(await skipped({ upgrade_id: 'v4' })).toEqual({
    old: 'It runs v1, but the upgrade to v4 requires 3.x. Upgrade it in steps: v1 → v2 → v3 → v4.',
    current: expect.stringContaining(': v2 → v3 → v4.'),
  });
});

it.each([
  [{ upgrade_id: 'v5', source_version: 'v2' }, ['old']],
  [{ upgrade_id: 'v3', source_version: 'v1' }, ['current', 'old']],
  [{ ...MANUAL, upgrades_from: ['v2'] }, ['old']],
  [MANUAL, []],
])('a request skips only by the versions that it requires (%#)', async (fields, names) => {
  expect(Object.keys(await skipped(fields))).toEqual(names);
});

it('stores the rule with the rollout', async () => {
  const { id } = await create({ upgrade_id: 'v3', node_ids: [old] });
  expect((await api.call('POST', `/rollouts/${id}/start`, {})).body).toMatchObject({
    errors: [{ field: 'old', code: 'source_version_mismatch' }],
  });
});

it("applies the steps of the component's preset", async () => {
  await api.writeConfig(
    'beacon/profile.yaml',
    'chain_profile_id: beacon\nbinaries: [{ name: cometbft, extends: lighthouse }]\n',
  );
  await insertNode(api.database.db, {
    name: 'beacon',
    chain_profile_id: 'beacon',
    version: 'v3.5.0',
    agent_capabilities: ['json_probes'],
  });
  expect((await skipped({ ...MANUAL, chain_profile_id: 'beacon' })).beacon).toContain('v3.5.0 → v4.0.1 → v4.6.0 → v6.');
});

it('names the file and the field of a wrong pattern', async () => {
  expect(JSON.stringify(await plan({ upgrade_id: 'bad' }))).toMatch(/bad\.yaml.*upgrades_from.*must be a version/);
});

it.each([
  ['v1.5', 'number'],
  ['v3', 'date'],
])('names %s as a downgrade by %s, in the plan and the pending rollout', async (upgrade_id, by) => {
  const { downgrades, warnings } = await plan({ upgrade_id });
  expect(downgrades).toEqual([{ from_version: 'v2', by, message: warnings[0] }]);
  expect((await create({ upgrade_id })).downgrades).toEqual(downgrades);
});

it('sees no downgrade in a node that is skipped', async () => {
  const fields = { upgrade_id: 'v1.5', source_version: 'v1' };
  expect([(await plan(fields)).downgrades, (await create(fields)).downgrades]).toEqual([undefined, []]);
});
