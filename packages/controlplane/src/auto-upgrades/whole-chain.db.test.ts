import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AutomaticChain } from '../testing/automatic/automatic-chain.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create({ requestsPerMinute: 100_000 });
});
afterAll(() => api.dispose());

const DRAFT = { files: [{ platform: 'linux/amd64', url: 'https://example.invalid/c', checksum: checksumOf('c') }] };
const PLAN = { key: 'plan', status: 'scheduled', currentPlan: true, plan: 'Lambda', height: 500 } as const;
const FORK = 'fork: { plan: Lambda, height: 500 }';

/** Two validators behind two sentries, and an RPC node. */
async function sentryChain(policy?: object): Promise<AutomaticChain> {
  const chain = await AutomaticChain.create(api, policy && { policy });
  const profile = TEST_PROFILE.replace('testchain', chain.id).replace(
    /node_types:.*/,
    'node_types: [validator, sentry, rpc]',
  );
  await api.writeConfig(`${chain.id}/profile.yaml`, `${profile}  height_metric: height\n`);
  const row = { chain_profile_id: chain.id, platform: 'linux/amd64', height: 100 };
  for (const name of ['sentry-1', 'sentry-2', 'rpc-1']) {
    const own = { name: `${name}.${chain.id}`, node_type: name.slice(0, -2) };
    await insertNode(api.database.db, { ...row, ...own, last_heartbeat_at: new Date(Date.now() + 3_600_000) });
  }
  return chain;
}

function manifest({ id }: AutomaticChain, version: string, lines = '', digit = 'e'): Promise<void> {
  const names = `upgrade_id: m\nchain_profile_id: ${id}\nbinary_name: cometbft\ntarget_version: ${version}`;
  const target = `target_url: https://example.invalid/m\ntarget_checksum: ${checksumOf(digit)}`;
  return api.writeConfig(`upgrades/${id}/m.yaml`, `${names}\n${target}\n${lines}\n`);
}

const body = ({ id }: AutomaticChain, fields: object) => ({ chain_profile_id: id, upgrade_id: 'm', ...fields });
const plan = async (chain: AutomaticChain, fields: object = {}) =>
  (await api.call<RolloutPlanView>('POST', '/rollouts/plan', body(chain, fields))).body;
const create = (chain: AutomaticChain, fields: object = {}) =>
  api.call<RolloutDetail & Problem>('POST', '/rollouts', body(chain, fields));
const codes = ({ violations }: RolloutPlanView) => violations.map(({ code }) => code);
const upcoming = async ({ id }: AutomaticChain) =>
  (await api.call<{ items: UpcomingUpgradeView[] }>('GET', `/upcoming-upgrades?chain_profile_id=${id}`)).body.items[0];

async function start(chain: AutomaticChain, fields: object): Promise<string> {
  const created = await create(chain, fields);
  expect(created.status, JSON.stringify(created.body)).toBe(201);
  await chain.control('start');
  return created.body.id;
}

async function waitingFor(id: string): Promise<string[]> {
  const rollout = await api.call<RolloutDetail>('GET', `/rollouts/${id}`);
  return rollout.body.why.map(({ code }) => code);
}

describe('a rollout without a node type', () => {
  it('goes type by type, validators last, and leaves out the nodes of other clients', async () => {
    const chain = await sentryChain();
    const other = await insertNode(api.database.db, { chain_profile_id: chain.id, node_type: 'rpc' });
    await api.database.db
      .updateTable('node_components')
      .set({ binary_name: 'x' })
      .where('node_id', '=', other)
      .execute();
    await manifest(chain, 'v1.0.1');
    const planned = await plan(chain, { strategy: 'rolling', batch_size: 10 });
    expect(planned.batches.map(({ of, nodes }) => `${of} ${nodes.length}`)).toEqual([
      'type=rpc 1',
      'type=sentry 2',
      'type=validator 2',
    ]);
    expect([planned.violations, planned.ineligible]).toEqual([[], []]);
    const listed = await create(chain, { strategy: 'rolling', node_types: ['validator', 'rpc'] });
    expect(listed.body).toMatchObject({ node_type: '*', node_types: ['validator', 'rpc'] });
  });

  it('does not take the last sentry that is up', async () => {
    const chain = await sentryChain();
    const { db } = api.database;
    await db.updateTable('nodes').set({ state: 'down' }).where('name', '=', `sentry-1.${chain.id}`).execute();
    const up = await db.selectFrom('nodes').select('id').where('name', '=', `sentry-2.${chain.id}`).execute();
    await manifest(chain, 'v1.0.1');
    const id = await start(chain, { strategy: 'rolling', node_ids: up.map((node) => node.id) });
    expect(await waitingFor(id)).toEqual(['disruption_budget_reached']);
  });

  it.each([
    ['', { node_type: 'rpc', node_types: ['sentry', 'rpc'] }, ['contradiction']],
    ['', { node_types: ['rpc', 'seed'] }, ['unknown_node_type']],
    ['node_type: validator', { node_type: '*' }, ['node_type_mismatch']],
    [`node_type: validator\n${FORK}`, { node_type: '*' }, []],
    [
      `node_type: validator\n${FORK}\nconfig_edits: [{ path: /a.toml, set: { a: 1 } }]`,
      { node_type: '*' },
      ['node_type_mismatch'],
    ],
  ])('checks its types against the profile and the manifest: %j %o', async (lines, fields, expected) => {
    const chain = await sentryChain();
    await manifest(chain, 'v2.0.0', lines);
    expect(codes(await plan(chain, { strategy: 'all_at_once', ...fields }))).toEqual(expected);
  });
});

describe('a fork', () => {
  it('is armed on every node by a policy, with one manifest and one rollout', async () => {
    const chain = await sentryChain({ forks: {} });
    await chain.announce('governance', { ...PLAN, version: 'v2.0.0', draft: DRAFT });
    await chain.run();
    expect(await chain.rollouts()).toMatchObject([
      { node_types: ['rpc', 'sentry', 'validator'], start_at_height: 500 },
    ]);
    expect(await chain.stageGoals()).toEqual(Array(5).fill('armed'));
    const { manifests = [] } = (await upcoming(chain)) ?? {};
    expect(manifests.map(({ node_type }) => node_type)).toEqual(['rpc', 'sentry', 'validator']);
    expect(new Set(manifests.map(({ upgrade_id }) => upgrade_id)).size).toBe(1);
  });

  it('for one type, or for another plan than the chain has, is pointed out in the plan', async () => {
    const chain = await sentryChain();
    await chain.announce('governance', PLAN);
    await manifest(chain, 'v2.0.0', 'node_type: validator\nfork: { plan: Lamda, height: 500 }');
    const { warnings } = await plan(chain);
    expect(warnings.join()).toMatch(/governance has plan "Lambda" at height 500.*leaves out rpc-1.*sentry-2/);
  });

  it('with a height and no plan keeps its height when it is adopted', async () => {
    const chain = await sentryChain();
    await chain.announce('api', { key: 'v2', status: 'scheduled', version: 'v2.0.0', height: 500, draft: DRAFT });
    const adopted = await api.call<UpcomingUpgradeView>(
      'POST',
      `/upcoming-upgrades/${(await upcoming(chain))?.id}/adopt`,
      {},
    );
    const planned = await plan(chain, { upgrade_id: adopted.body.manifests[0]?.upgrade_id });
    expect(planned).toMatchObject({ fork: { plan: null, height: 500 }, violations: [] });
  });
});

describe("a fork's release", () => {
  const NAMED = { ...PLAN, version: 'v2.0.0', draft: DRAFT };

  it.each([
    ['its version', NAMED, 'v2.0.0', 'e', '', {}],
    ['its checksum', NAMED, 'v1.0.1', 'c', '', {}],
    ['a proposal', { ...NAMED, status: 'proposed', currentPlan: false }, 'v2.0.0', 'e', '', {}],
    ['a plan that names no release', PLAN, 'v2.0.0', 'e', '', {}],
    ['an earlier start height', NAMED, 'v2.0.0', 'e', '', { start_at_height: 200 }],
    ['an earlier halt height', NAMED, 'v2.0.0', 'e', 'fork: { halt_height: 200 }', {}],
  ] as const)('is refused ahead of its height: %s', async (_, announced, version, digit, lines, fields) => {
    const chain = await sentryChain();
    await manifest(chain, version, lines, digit);
    await chain.announce('governance', announced);
    const { status, body: problem } = await create(chain, { strategy: 'all_at_once', ...fields });
    const message = expect.stringContaining('plan "Lambda" at height 500');
    expect([status, problem.errors]).toMatchObject([422, [{ code: 'release_before_fork', message }]]);
  });

  it('is refused in a group and without a manifest, while a patch is not', async () => {
    const chain = await sentryChain();
    await chain.announce('governance', NAMED);
    await manifest(chain, 'v2.0.0');
    const group = await api.call<Problem>('POST', '/rollout-groups', {
      ...{ chain_profile_id: chain.id, failure_policy: 'manual', strategy: 'rolling' },
      ...{ desired_versions: { cometbft: 'v2.0.0' }, component_order: [{ upgrade_id: 'm' }] },
    });
    expect(group.body.errors).toMatchObject([{ code: 'release_before_fork' }]);
    const manual = (target_version: string) => ({
      ...{ upgrade_id: undefined, strategy: 'rolling', binary_name: 'cometbft', source_version: 'v1.0.0' },
      ...{ target_version, target_binary_url: 'https://example.invalid/m', target_binary_checksum: checksumOf('e') },
    });
    expect(codes(await plan(chain, manual('v2.0.0')))).toEqual(['release_before_fork']);
    expect(codes(await plan(chain, manual('v1.0.1')))).toEqual([]);
  });

  it('waits in a rollout that was created before the fork was known, until its node arrives', async () => {
    const chain = await sentryChain();
    await manifest(chain, 'v2.0.0');
    await create(chain, { strategy: 'all_at_once', node_type: 'validator' });
    await chain.announce('governance', NAMED);
    await chain.control('start');
    const offered = async () => {
      await chain.run();
      const [{ id = '' } = {}] = await chain.rollouts();
      const rows = api.database.db.selectFrom('rollout_nodes').select('node_id').where('rollout_id', '=', id);
      return (await rows.where('offered_at', 'is not', null).execute()).map(({ node_id }) => node_id);
    };
    expect(await offered()).toEqual([]);
    const arrived = await chain.moveOneNodeTo(499);
    expect(await offered()).toEqual([arrived]);
  });

  it.each([
    ['has passed', PLAN, ['release_before_fork']],
    ['is only proposed', { ...PLAN, status: 'proposed', currentPlan: false }, []],
  ] as const)('is guessed in an earlier rollout if a plan without a release %s', async (_, announced, held) => {
    const chain = await sentryChain();
    await manifest(chain, 'v2.0.0');
    await create(chain, { strategy: 'rolling' });
    await chain.announce('governance', announced);
    await chain.control('start');
    const [{ id = '' } = {}] = await chain.rollouts();
    expect((await waitingFor(id)).filter((code) => code === 'release_before_fork')).toEqual(held);
  });

  it('is armed on a node that failed it when it was installed early', async () => {
    const chain = await sentryChain();
    const { db } = api.database;
    const early = await insertRollout(db, { chain_profile_id: chain.id, status: 'canceled', target_version: 'v2.0.0' });
    const failed = { status: 'failed', upgrade_outcome: 'failed', upgrade_outcome_at: new Date() } as const;
    await insertRolloutNode(db, early, await chain.moveOneNodeTo(100), { ...failed, previous_version: 'v1.0.0' });
    await manifest(chain, 'v2.0.0');
    expect((await plan(chain, { strategy: 'rolling' })).ineligible).toMatchObject([
      { reason: { code: 'failed_this_version' } },
    ]);
    await manifest(chain, 'v2.0.0', FORK);
    expect((await plan(chain)).ineligible).toEqual([]);
  });

  it('is not armed for an earlier height once the plan is known', async () => {
    const chain = await sentryChain();
    await manifest(chain, 'v2.0.0', 'fork: { halt_height: 200 }');
    await start(chain, {});
    await chain.announce('governance', NAMED);
    expect(await chain.stageGoals()).toEqual(Array(5).fill('staged'));
  });
});
