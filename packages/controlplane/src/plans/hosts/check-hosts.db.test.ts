import type { MessageInitShape } from '@bufbuild/protobuf';
import type { RollbackPlanView } from '@hoodcloud/contracts/http/rollback-plan';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { DataRestore, Outcome, type Preflight, type PreflightResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { checksumOf, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createApiKey } from '../../auth/api-keys.ts';
import type { Gateway } from '../../gateway/gateway.ts';
import { eventually } from '../../testing/gateway/eventually.ts';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import type { WireAgent } from '../../testing/gateway/wire-agent.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';

const PATH = '/etc/node/config.toml';
const AUTO = { chain_profile_id: 'testchain', node_type: 'validator', upgrade_id: 'v2', strategy: 'rolling' };

let api: ApiFixture;
/** A second api process, which waits only briefly. */
let impatient: ApiFixture;
let fleet: GatewayFixture;
let gateway: Gateway;

beforeAll(async () => {
  // Every host that this one asks answers, so its wait is never used up.
  api = await ApiFixture.create({ hostWaitMs: 100_000 });
  await api.database.db.updateTable('api_keys').set({ name: 'first' }).execute();
  impatient = await ApiFixture.create({ database: api.database, hostWaitMs: 200 });
  await writeChain(impatient, '');
  fleet = GatewayFixture.over(api.database);
  gateway = await fleet.gateway();
});
beforeEach(async () => {
  await api.database.pool.query("update nodes set state = 'terminated', name = id::text");
  await writeChain(api, '');
});
afterAll(async () => {
  await fleet.dispose();
  await impatient.dispose();
  await api.dispose();
});

async function writeChain(to: ApiFixture, manifestFields: string): Promise<void> {
  await to.writeConfig('testchain/profile.yaml', `${TEST_PROFILE}secret_variables: [seed]\n`);
  await to.writeConfig(
    'upgrades/testchain/v2.yaml',
    `upgrade_id: v2
chain_profile_id: testchain
node_type: validator
binary_name: cometbft
target_version: v2.0.0
target_url: https://releases.example/v2
target_checksum: ${checksumOf('b')}
${manifestFields}`,
  );
}

async function host(name: string, { at = gateway, capabilities = AGENT_CAPABILITIES } = {}): Promise<WireAgent> {
  const { credential } = await fleet.joinedNode({ name, variables: JSON.stringify({ seed: 'abandon ability' }) });
  return fleet.agent(at.address, credential, { capabilities: [...capabilities] });
}

type Answer = Omit<MessageInitShape<typeof PreflightResultSchema>, '$typeName'>;

async function answer(agent: WireAgent, result: Answer = {}): Promise<Preflight> {
  const question = await agent.preflight();
  agent.send({ case: 'preflightResult', value: { ...result, preflightId: question.preflightId } });
  return question;
}

async function plan(body: object = AUTO, on = api, headers = {}): Promise<RolloutPlanView> {
  const answered = await on.call<RolloutPlanView>('POST', '/rollouts/plan', body, headers);
  expect(answered.status, JSON.stringify(answered.body)).toBe(200);
  return answered.body;
}

const named = (...names: string[]) => names.map((node_name) => ({ node_name }));
const wasAsked = (agent: WireAgent): boolean => agent.heard.some(({ message }) => message.case === 'preflight');

describe('a plan', () => {
  it('lists the refusals and notes of hosts on any gateway, each once with its nodes', async () => {
    const at = await fleet.gateway();
    const [a, b, c] = [await host('a'), await host('b', { at }), await host('c', { at })];
    const refusals = [{ code: 'no_link', message: '/usr/bin/node is not a link' }];
    const [view] = await Promise.all([
      plan(),
      answer(a, { refusals }),
      answer(b, { refusals, notes: ['signer.service runs the same file\0'] }),
      answer(c),
    ]);
    expect(view.host_checks).toMatchObject({
      passed: 1,
      refusals: [{ ...refusals[0], nodes: named('a', 'b') }],
      notes: [{ message: 'signer.service runs the same file\uFFFD', nodes: named('b') }],
      unchecked: [],
    });
    expect(view.warnings).toContain('The upgrade would fail on 2 nodes before anything is stopped (no_link).');
    const { rows } = await api.database.pool.query(
      'select 1 from preflight_nodes union select 1 from preflight_commands',
    );
    expect(rows).toEqual([]);
  });

  it('says which hosts it could not ask, and does not wait for them', async () => {
    const [old, busy] = [await host('old', { capabilities: [] }), await host('busy')];
    await fleet.joinedNode({ name: 'gone' });
    const [view] = await Promise.all([plan(), answer(busy, { busy: true })]);
    expect(view.host_checks).toMatchObject({
      passed: 0,
      unchecked: [
        { reason: 'busy', nodes: named('busy') },
        { reason: 'offline', nodes: named('gone') },
        { reason: 'agent_outdated', message: expect.stringContaining('Upgrade the agent'), nodes: named('old') },
      ],
    });
    expect(wasAsked(old)).toBe(false);
  });

  it('stops waiting for a silent host', async () => {
    await host('silent');
    const view = await plan(AUTO, impatient);
    expect(view.host_checks?.unchecked).toMatchObject([{ reason: 'no_answer', nodes: named('silent') }]);
  });

  it('takes an answer only from the node that was asked', async () => {
    const [asked, other] = [await host('asked'), await host('other')];
    const { id } = await fleet.db
      .selectFrom('nodes')
      .select('id')
      .where('name', '=', 'asked')
      .executeTakeFirstOrThrow();
    const planned = plan({ ...AUTO, node_ids: [id] });
    const { preflightId } = await asked.preflight();
    other.send({ case: 'preflightResult', value: { preflightId, refusals: [{ code: 'no_link', message: 'no' }] } });
    // Messages of a stream are handled in order, so the answer has been handled once this one is acknowledged.
    other.send({ case: 'commandResult', value: { commandId: preflightId, outcome: Outcome.COMPLETED } });
    await eventually(() => expect(other.acks()).toHaveLength(1));
    await answer(asked);
    expect((await planned).host_checks).toMatchObject({ passed: 1, refusals: [] });
    expect(wasAsked(other)).toBe(false);
  });

  it('keeps the answers to concurrent plans apart', async () => {
    const agent = await host('a');
    const manual = { ...MANUAL, target_version: 'v3.0.0' };
    const plans = Promise.all([plan(), plan(manual)]);
    const questions = () => agent.heard.flatMap(({ message }) => (message.case === 'preflight' ? [message.value] : []));
    await eventually(() => expect(questions()).toHaveLength(2));
    for (const { preflightId, upgrade } of questions()) {
      agent.send({ case: 'preflightResult', value: { preflightId, notes: [upgrade?.targetVersion ?? ''] } });
    }
    expect((await plans).map(({ host_checks }) => host_checks?.notes[0]?.message)).toEqual(['v2.0.0', 'v3.0.0']);
  });

  it('sends no upgrade of its own making for a caller who may only read', async () => {
    const agent = await host('a');
    const { key } = await createApiKey(fleet.db, { name: 'reader', createdBy: 'system:test', scopes: ['read'] });
    const view = await plan(MANUAL, api, { authorization: `Bearer ${key}` });
    expect(view.host_checks?.unchecked).toMatchObject([{ reason: 'not_allowed' }]);
    expect(wasAsked(agent)).toBe(false);
  });

  it('asks nobody about a request without an artifact', async () => {
    await host('a');
    const view = await plan({ ...MANUAL, target_binary_url: undefined });
    expect(view.host_checks?.unchecked).toMatchObject([{ reason: 'invalid_request' }]);
  });
});

const MANUAL = {
  ...AUTO,
  upgrade_id: undefined,
  binary_name: 'cometbft',
  source_version: 'v1.0.0',
  target_version: 'v2.0.0',
  target_binary_url: 'https://releases.example/v2',
  target_binary_checksum: checksumOf('b'),
  manifest_content_hash: checksumOf('c'),
};

describe("a host's config diff", () => {
  it('is shown once for hosts that are alike, with the secret variables masked', async () => {
    await writeChain(api, `config_edits: [{ path: ${PATH}, set: { pex: false } }]\n`);
    const configs = [{ path: PATH, diff: ' words = "abandon ability"\n-pex = true\n+pex = false' }];
    const [a, b] = [await host('a'), await host('b')];
    const [view, question] = await Promise.all([plan(), answer(a, { configs }), answer(b, { configs })]);
    expect(question).toMatchObject({ withDiffs: true, upgrade: { configEdits: [{ path: PATH }] } });
    expect(view.config_paths).toEqual([PATH]);
    expect(view.config_diffs).toMatchObject([
      {
        path: PATH,
        change: 'changed',
        nodes: named('a', 'b'),
        diff: ' words = "<secret seed>"\n-pex = true\n+pex = false',
      },
    ]);
  });

  it("replaces the control plane's, unless the template uses a secret", async () => {
    await api.writeConfig('testchain/templates/plain.tmpl', 'peers = {{ .max_peers }}\n');
    await api.writeConfig('testchain/templates/secret.tmpl', 'hex = {{ printf "%x" .seed }}\n');
    await writeChain(
      api,
      `config_changes: [{ path: ${PATH}, template: plain.tmpl }, { path: /etc/node/key, template: secret.tmpl }]\n`,
    );
    const hex = Buffer.from('abandon ability').toString('hex');
    const configs = [
      { path: PATH, diff: '-peers = 3\n+peers = 10' },
      { path: '/etc/node/key', diff: `+hex = ${hex}` },
    ];
    const agent = await host('a');
    const [view] = await Promise.all([plan(), answer(agent, { configs })]);
    expect(view.config_diffs).toMatchObject([
      { path: '/etc/node/key', change: 'unseen' },
      { path: PATH, diff: configs[0]?.diff },
    ]);
    expect(JSON.stringify(view)).not.toContain(hex);
  });
});

it("a rollback's plan asks each host about the command that it would get", async () => {
  const { db } = api.database;
  const [a, b] = [await host('a'), await host('b'), await host('unrecorded'), await host('old', { capabilities: [] })];
  await fleet.joinedNode({ name: 'gone' });
  const id = await insertRollout(db, { status: 'completed' });
  for (const node of await db.selectFrom('nodes').selectAll().where('state', '<>', 'terminated').execute()) {
    const previous_checksum = node.name === 'unrecorded' ? null : checksumOf('0');
    await insertRolloutNode(db, id, node.id, { status: 'succeeded', attempt_count: 1, previous_checksum });
  }
  const refusals = [{ code: 'backup_gone', message: 'the backup is missing' }];
  const [{ body }, question] = await Promise.all([
    api.call<RollbackPlanView>('GET', `/rollouts/${id}/rollback-plan?keep_data=true`),
    answer(a, { refusals }),
    answer(b),
  ]);
  expect(question.upgrade).toMatchObject({ artifact: { checksum: checksumOf('0') }, restoreData: DataRestore.NEVER });
  const checks = body.components[0]?.host_checks;
  expect(checks?.passed).toBe(1);
  expect(checks?.refusals.map(({ code, nodes }) => `${nodes[0]?.node_name} ${code}`).sort()).toEqual([
    'a backup_gone',
    'unrecorded no_previous_version',
  ]);
  expect(checks?.unchecked.map(({ reason }) => reason).sort()).toEqual(['agent_outdated', 'offline']);
});
