import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { SavedPlanDetail } from '@hoodcloud/contracts/http/rollout-plans';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { decideNext } from '@hoodcloud/domain/rollout/decide/decide-next';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { sendStageCommands } from '../../staging/send-stage-commands.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';
import { DECISION, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';

const MANIFEST = `upgrade_id: v2
chain_profile_id: testchain
node_type: validator
binary_name: cometbft
target_version: v2.0.0
target_url: https://example.invalid/v2.0.0
target_checksum: ${checksumOf('b')}
`;
const PROFILE = `${TEST_PROFILE}  height_metric: height\nquorum: {}\n`;
const PLAN = 'fork: { plan: V2 Lambda, height: 500 }\n';
const HALT = 'fork: { halt_height: 500 }\n';
const REQUEST = { chain_profile_id: 'testchain', node_type: 'validator', upgrade_id: 'v2' };

let api: ApiFixture;
const nodeIds: string[] = [];
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }\n');
  for (const _ of [1, 2, 3]) nodeIds.push(await insertNode(api.database.db, { labels: '{"voting_power":"10"}' }));
});
beforeEach(async () => {
  await api.writeConfig('testchain/profile.yaml', PROFILE);
  await api.database.pool.query(`truncate active_chains, agent_commands, chain_heights cascade; delete from rollouts;
    update nodes set height = null, last_heartbeat_at = now() + interval '1 hour';
    update node_components set halt_height = null, halt_plan = null, crashed = false`);
});
afterAll(() => api.dispose());

const manifest = (fields: string) => api.writeConfig('upgrades/testchain/v2.yaml', MANIFEST + fields);
const create = (fields: object = {}) =>
  api.call<RolloutDetail & Problem>('POST', '/rollouts', { ...REQUEST, ...fields });
const plan = async (fields: object = {}) =>
  (await api.call<RolloutPlanView>('POST', '/rollouts/plan', { ...REQUEST, ...fields })).body;
const chains = () => new ChainFiles(() => api.configDir);

/** Puts the rollout in the state it has right after its start. */
async function run(id: string): Promise<void> {
  const { db } = api.database;
  await db
    .updateTable('rollouts')
    .set({ status: 'running', targets_resolved_at: new Date() })
    .where('id', '=', id)
    .execute();
  for (const nodeId of nodeIds) await insertRolloutNode(db, id, nodeId, { previous_version: 'v1.0.0' });
}

describe('a manifest with a fork', () => {
  it.each([
    [PLAN, 'plan'],
    [HALT, 'height'],
  ])('implies staging, strategy and activation: %s', async (fork, activation) => {
    await manifest(fork);
    const implied = { strategy: 'all_at_once', stage: true, activation, start_at_height: 500 };
    expect((await plan(implied)).violations).toEqual([]);
    expect(await create()).toMatchObject({ status: 201, body: implied });
  });

  it('arms the agents with the name as written and the height as announced', async () => {
    await manifest(PLAN);
    await run((await create()).body.id);
    const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
    await sendStageCommands(
      api.database.db,
      { chains: chains(), renderConfigs: async () => new Map() },
      log,
      new Date(),
    );
    const { payload } = await api.database.db.selectFrom('agent_commands').select('payload').executeTakeFirstOrThrow();
    const fork = { height: 500n, planName: 'V2 Lambda' };
    expect(decodeUpgradePayload(payload)).toMatchObject({ activation: fork, fork });
  });

  it('has the binary of a Cosmos SDK chain prove that it runs, since no canary will', async () => {
    await api.writeConfig(
      'testchain/profile.yaml',
      'chain_profile_id: testchain\nextends: cosmos-sdk\nbinaries: [{ name: cometbft }]\n',
    );
    await manifest(PLAN);
    await api.database.pool.query(`update nodes set agent_capabilities = '{"probes"}'`);
    await run((await create()).body.id);
    const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
    const sources = { chains: chains(), renderConfigs: async () => new Map() };
    await sendStageCommands(api.database.db, sources, log, new Date());
    const { payload } = await api.database.db.selectFrom('agent_commands').select('payload').executeTakeFirstOrThrow();
    expect(decodeUpgradePayload(payload).dryStart).toMatchObject({ args: ['version'] });
  });

  it('is shown in the list of manifests, in the plan and in a saved plan', async () => {
    await manifest(PLAN);
    const fork = { plan: 'V2 Lambda', height: 500 };
    const { body } = await api.call<{ items: ManifestView[] }>('GET', '/chains/testchain/manifests');
    expect(body.items[0]?.upgrade?.fork).toEqual(fork);
    expect(await plan()).toMatchObject({
      fork,
      warnings: [expect.stringContaining('Nobody is notified'), expect.stringContaining('Signing cannot be read')],
    });
    const saved = await api.call<SavedPlanDetail>('POST', '/rollout-plans', { request: REQUEST });
    expect(saved.body).toMatchObject({ strategy: 'all_at_once', plan: { fork }, differences: [] });
  });

  it.each([{ strategy: 'canary' }, { start_at_height: 499 }, { activation: 'height' }, { max_in_flight: 1 }])(
    'refuses %o, and names the field and the file',
    async (field) => {
      await manifest(PLAN);
      const { status, body } = await create(field);
      const message = expect.stringMatching(/v2\.yaml declares a fork \(plan "V2 Lambda" at height 500\)/);
      expect([status, body.errors]).toEqual([
        422,
        [{ field: Object.keys(field)[0], code: 'contradicts_fork', message }],
      ]);
    },
  );

  it('with a breaking migration needs no canary, and its second person approves the start', async () => {
    await api.writeConfig('testchain/profile.yaml', `${PROFILE}two_person_approval: true\n`);
    await manifest(`${PLAN}state_compatibility: { migration_type: breaking }\n`);
    expect((await plan()).violations.map(({ code }) => code)).toEqual([
      'recovery_plan_missing',
      'state_risk_not_acknowledged',
    ]);
    const { body } = await create({ acknowledge_state_risk: true, recovery_plan: 'Roll out a fix.' });
    await run(body.id);
    expect(await decision(body.id)).toMatchObject({
      reasons: expect.arrayContaining([expect.objectContaining({ code: 'start_approval_needed' })]),
    });
  });

  it('with a halt height warns when nothing removes it, and refuses a config that keeps it', async () => {
    await manifest(HALT);
    expect((await plan()).warnings.join()).toContain('Nothing in the manifest removes the halt height');
    await manifest(`${HALT}config_changes: [{ path: /etc/app.toml, template: app.tmpl }]\n`);
    await api.writeConfig('testchain/templates/app.tmpl', 'halt-height = 500\n');
    expect((await plan()).violations).toMatchObject([{ code: 'halt_height_kept' }]);
    await api.writeConfig('testchain/templates/app.tmpl', 'halt-height = 0\n');
    const fixed = await plan();
    expect(fixed.violations).toEqual([]);
    expect(fixed.warnings.join()).not.toContain('removes the halt height');
  });

  it('with a halt config says that the nodes are restarted for it', async () => {
    await manifest('fork: { halt_height: 500, halt_config: { path: /etc/app.toml } }\n');
    const warnings = (await plan()).warnings.join();
    expect(warnings).toContain('sets halt height 500 in /etc/app.toml and restarts each node');
    expect(warnings).not.toContain('removes the halt height');
  });
});

it('a request without a fork still needs a strategy', async () => {
  await manifest('');
  expect(await create()).toMatchObject({
    status: 400,
    body: { code: 'invalid_request', errors: [{ field: 'body.strategy' }] },
  });
});

it('a plan with a height and batches warns that a halted chain would block the first batch', async () => {
  await manifest('');
  const { warnings } = await plan({ strategy: 'rolling', start_at_height: 500 });
  expect(warnings).toContainEqual(expect.stringContaining('If the chain halts at height 500'));
});

async function decision(id: string) {
  const now = new Date();
  const snapshot = await loadRolloutSnapshot(api.database.db, id, chains(), now, DECISION);
  return snapshot && decideNext(snapshot, now.getTime());
}

describe('after a failed fork', () => {
  beforeEach(async () => {
    const { db, pool } = api.database;
    const failed = await insertRollout(db, {
      status: 'canceled',
      start_at_height: 500,
      activation: 'plan',
      stage: true,
    });
    const row = {
      status: 'failed',
      attempt_count: 1,
      requested_attempt: 1,
      upgrade_outcome: 'failed',
      upgrade_outcome_at: new Date(),
    } as const;
    for (const nodeId of nodeIds) await insertRolloutNode(db, failed, nodeId, { ...row, previous_version: 'v1.0.0' });
    await pool.query(`update nodes set height = 499;
      update node_components set halt_height = 500, halt_plan = 'V2 Lambda', crashed = true;
      insert into chain_heights (chain_profile_id, best_height, grew_at) values ('testchain', 499, now() - interval '1 hour')`);
  });

  it.each([
    ['a fork in its manifest', PLAN, {}],
    ['a height alone', '', { strategy: 'all_at_once', start_at_height: 500 }],
    ['no height at all', '', { strategy: 'all_at_once' }],
  ])('a rebuild of the same version with %s starts on every node at once', async (_, fork, fields) => {
    await manifest(fork);
    expect(await plan(fields)).toMatchObject({ violations: [], ineligible: [] });
    const { body } = await create(fields);
    await run(body.id);
    expect(await decision(body.id)).toMatchObject({ kind: 'run', nodes: { length: 3 } });
  });
});
