import type { EventPage } from '@hoodcloud/contracts/http/events';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import {
  type CreateRolloutGroupInput,
  createRolloutGroupSchema,
  type RolloutGroupDetail,
  type RolloutGroupPlanView,
  type RolloutGroupStatusView,
} from '@hoodcloud/contracts/http/rollout-groups';
import { createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { insertGroupComponents } from '@hoodcloud/testkit/group-rows';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createApiKey } from '../auth/api-keys.ts';
import { appendEvent } from '../events/append-event.ts';
import { publishEvents } from '../events/event-relay.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { updateRolloutProgress } from '../rollouts/progress/rollout-progress.ts';
import { sendStageCommands } from '../staging/send-stage-commands.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

const PROFILE = `chain_profile_id: twochain
node_types: [validator]
binaries:
  - name: execution
  - name: companion
health:
  healthy_expression: metrics.up == 1
  synced_expression: metrics.syncing == 0
  health_wait_seconds: 7
`;

const manifest = (binary: string) => `upgrade_id: ${binary}-v2
chain_profile_id: twochain
node_type: validator
binary_name: ${binary}
target_version: v2.0.0
target_url: https://example.org/${binary}
target_checksum: ${checksumOf('b')}
`;

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('twochain/profile.yaml', PROFILE);
  for (const binary of ['execution', 'companion']) {
    await api.writeConfig(`upgrades/twochain/${binary}-v2.yaml`, manifest(binary));
  }
  await insertGroupComponents(
    api.database.db,
    await insertNode(api.database.db, { chain_profile_id: 'twochain', runningChecksum: null }),
  );
});
afterAll(() => api.dispose());
beforeEach(async () => {
  const { db } = api.database;
  await db.updateTable('nodes').set({ last_heartbeat_at: new Date() }).execute();
  await db.deleteFrom('active_chains').execute();
  await db.deleteFrom('agent_commands').execute();
  await db.deleteFrom('rollouts').execute();
  await db.deleteFrom('rollout_groups').execute();
  await db.deleteFrom('engine_messages').execute();
});

const GROUP: CreateRolloutGroupInput = {
  chain_profile_id: 'twochain',
  node_type: 'validator',
  failure_policy: 'manual',
  strategy: 'rolling',
  batch_size: 3,
  desired_versions: { execution: 'v2.0.0', companion: 'v2.0.0' },
  component_order: [
    { binary_name: 'execution', upgrade_id: 'execution-v2' },
    { binary_name: 'companion', upgrade_id: 'companion-v2', batch_size: 1 },
  ],
};

type GroupAnswer = RolloutGroupDetail & Pick<Problem, 'errors' | 'code' | 'details'>;

const create = (differs: Partial<CreateRolloutGroupInput> = {}, headers: Record<string, string> = {}) =>
  api.call<GroupAnswer>('POST', '/rollout-groups', { ...GROUP, ...differs }, headers);
const codes = ({ body }: { body: Pick<Problem, 'errors'> }) => (body.errors ?? []).map(({ code }) => code);

describe('schedule, order and staging', () => {
  const plan = async (differs: Partial<CreateRolloutGroupInput>) =>
    (await api.call<RolloutGroupPlanView>('POST', '/rollout-groups?dry_run=true', { ...GROUP, ...differs })).body;
  const start_at = '2099-01-05T10:00:00.000Z'; // a Monday
  const windows = [{ time_zone: 'UTC', weekly: [{ days: ['wed' as const], from: '02:00', to: '04:00' }] }];

  it('a group or its components take every field of a rollout, except for its name, version and list of types', () => {
    const { shape } = createRolloutGroupSchema;
    const taken = { ...shape, ...shape.component_order.element.shape };
    expect(Object.keys(createRolloutSchema.shape).filter((field) => !(field in taken))).toEqual([
      'name',
      'node_types',
      'target_version',
    ]);
  });

  it('the plan skips a node for the second component if it skips it for the first', async () => {
    const execution = api.database.db.updateTable('node_components').where('binary_name', '=', 'execution');
    await execution.set({ runtime_type: 'docker', artifact_kind: 'image' }).execute();
    onTestFinished(
      async () => void (await execution.set({ runtime_type: 'process', artifact_kind: 'file' }).execute()),
    );
    const second = (await plan({})).components[1]?.plan;
    expect(second?.batches).toEqual([]);
    expect(JSON.stringify(second)).toContain('earlier_component_skipped');
  });

  it('components inherit schedule and order, unless their own settings replace them', async () => {
    const ordered = { strategy: 'canary', canary_selector: { node_types: ['validator'] }, ramp: { start: 2 } } as const;
    const component_order = [
      { upgrade_id: 'execution-v2' },
      { upgrade_id: 'companion-v2', strategy: 'rolling' as const, batch_size: 5 },
    ];
    const { body } = await create({ ...ordered, batch_size: 1, component_order, start_at, windows, stage: true });
    expect(body.legal_controls).toEqual(['start', 'cancel', 'stage']);
    const staged = await api.call<GroupAnswer>('POST', `/rollout-groups/${body.id}/stage`, {});
    expect(staged.body).toMatchObject({ status: 'pending', legal_controls: ['start', 'cancel'] });
    const each = { status: 'pending', stage: true, start_at, windows, total_nodes: 1 };
    expect(staged.body.rollouts).toMatchObject([
      { ...each, batch_order: { canary_selector: ordered.canary_selector, ramp: { start: 2 } } },
      { ...each, batch_order: null, batch_size: 5 },
    ]);
    const node = await api.database.db.selectFrom('rollout_nodes').select('node_id').executeTakeFirstOrThrow();
    const { why } = (await api.call<{ why: object[] }>('GET', `/nodes/${node.node_id}`)).body;
    expect(why).toMatchObject([{ code: 'component_queued' }]);
  });

  it('a component that needs a second person is staged only after their approval, ahead of its turn', async () => {
    const { db } = api.database;
    await api.writeConfig('twochain/profile.yaml', `${PROFILE}trust: { approvals: two_persons }\n`);
    onTestFinished(() => api.writeConfig('twochain/profile.yaml', PROFILE));
    const sources = { chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() };
    const stagedCount = () => sendStageCommands(db, sources, api.app.log, new Date());
    const { id } = (await create({ stage: true })).body;
    const { rollouts } = (await api.call<GroupAnswer>('POST', `/rollout-groups/${id}/stage`, {})).body;
    const later = rollouts[1]?.id ?? '';
    await updateRolloutProgress(db, sources, later, []);
    expect(await stagedCount()).toBe(0);
    const { components } = (await api.call<RolloutGroupStatusView>('GET', `/rollout-groups/${id}/status`)).body;
    expect(components[1]?.blocked_by).toMatchObject([{ code: 'start_approval_needed' }]);
    const { items } = (await api.call<{ items: object[] }>('GET', '/approvals')).body;
    expect(items).toContainEqual(expect.objectContaining({ subject_id: later, needs: 'approve' }));

    const approve = (headers = {}) => api.call('POST', `/rollouts/${later}/approve`, {}, headers);
    const { key } = await createApiKey(db, { name: 'bob', createdBy: 'system:command-line', scopes: ['operate'] });
    expect((await approve()).status).toBe(409);
    expect((await approve({ authorization: `Bearer ${key}` })).status).toBe(200);
    expect(await stagedCount()).toBe(1);
  });

  it('a group that was created without stage cannot be staged', async () => {
    const { body } = await create();
    const refused = await api.call<Problem>('POST', `/rollout-groups/${body.id}/stage`, {});
    expect(refused).toMatchObject({ status: 409, body: { detail: expect.stringContaining('created without stage') } });
  });

  it('the plan warns when no window opens before the deadline, and a start after it is refused', async () => {
    expect((await plan({ start_at, windows, deadline: '2099-01-08T00:00:00Z' })).warnings).toEqual([]);
    expect((await plan({ start_at, windows, deadline: '2099-01-06T00:00:00Z' })).warnings).toEqual([
      expect.stringContaining('keep execution from starting before the deadline'),
    ]);
    const late = await create({ start_at, deadline: start_at });
    expect(late.body.errors?.[0]).toMatchObject({ code: 'start_after_deadline', field: 'component_order.0.start_at' });
  });
});

describe('creation', () => {
  it('takes the node type and the components from the manifests', async () => {
    const component_order = [{ upgrade_id: 'execution-v2' }, { upgrade_id: 'companion-v2', health_wait_ms: 5 }];
    const { status, body } = await create({ node_type: undefined, component_order, health_wait_duration: '2m' });
    expect([status, body.node_type]).toEqual([201, 'validator']);
    expect(body.component_order).toMatchObject([{ binary_name: 'execution' }, { binary_name: 'companion' }]);
    const stored = await api.database.db.selectFrom('rollout_groups').selectAll().executeTakeFirstOrThrow();
    expect(stored.component_order.map(({ draft }) => draft.healthWaitMs)).toEqual([120_000, 5]);
  });

  it('refuses an entry that names neither a component nor a manifest', async () => {
    const { status, body } = await create({ component_order: [{}] });
    expect([status, body.errors?.[0]?.field]).toEqual([422, 'component_order.0.binary_name']);
  });

  it('stores the draft of each component, and starts nothing', async () => {
    const { status, body } = await create();
    expect(status).toBe(201);
    expect(body).toMatchObject({ status: 'pending', rollouts: [], legal_controls: ['start', 'cancel'] });
    expect(body.component_order).toMatchObject([
      { component_index: 0, binary_name: 'execution', upgrade_id: 'execution-v2', target_version: 'v2.0.0' },
      { component_index: 1, binary_name: 'companion', upgrade_id: 'companion-v2', target_version: 'v2.0.0' },
    ]);
  });

  it('rule 8: an order that contradicts component_index is refused', async () => {
    const [execution, companion] = GROUP.component_order;
    const component_order = [
      { ...execution, component_index: 1 },
      { ...companion, component_index: 1 },
    ] as CreateRolloutGroupInput['component_order'];
    const answer = await create({ component_order });
    expect(answer.status).toBe(422);
    expect(codes(answer)).toEqual(['component_order_mismatch', 'component_index_duplicate']);
  });

  it('rule 9: policy, versions and order are required, and all are reported at once', async () => {
    const { failure_policy: _, ...without } = GROUP;
    const answer = await api.call<Problem>('POST', '/rollout-groups', { ...without, desired_versions: {} });
    expect(answer.status).toBe(422);
    expect(codes(answer)).toEqual(expect.arrayContaining(['failure_policy_missing', 'desired_versions_empty']));
    const incomplete = await create({ component_order: GROUP.component_order.slice(0, 1) });
    expect(codes(incomplete)).toEqual(['component_order_incomplete']);
  });

  it('rule 9: a manifest whose version differs from the desired one is rejected', async () => {
    const answer = await create({ desired_versions: { execution: 'v3.0.0', companion: 'v2.0.0' } });
    expect(answer.body.errors).toMatchObject([
      { code: 'desired_version_mismatch', field: 'component_order.0.upgrade_id', rule: 9 },
    ]);
  });

  it('a group and a standalone rollout exclude each other on a chain', async () => {
    await insertRollout(api.database.db, { chain_profile_id: 'twochain', binary_name: 'execution' });
    expect(await create()).toMatchObject({ status: 409, body: { code: 'rollout_active' } });
    await api.database.db.deleteFrom('active_chains').execute();
    await api.database.db.deleteFrom('rollouts').execute();
    expect((await create()).status).toBe(201);
    const rollout = {
      chain_profile_id: 'twochain',
      node_type: 'validator',
      upgrade_id: 'execution-v2',
      strategy: 'rolling',
    };
    expect(await api.call('POST', '/rollouts', rollout)).toMatchObject({
      status: 409,
      body: { code: 'rollout_active' },
    });
    expect((await create()).status).toBe(409);
  });

  it('dry_run plans every component and creates nothing', async () => {
    const answer = await api.call<RolloutGroupPlanView>('POST', '/rollout-groups?dry_run=true', GROUP);
    expect(answer.status).toBe(200);
    expect(answer.body.violations).toEqual([]);
    expect(answer.body.components.map(({ plan }) => plan.batches.length)).toEqual([1, 1]);
    expect((await api.call<{ items: unknown[] }>('GET', '/rollout-groups')).body.items).toEqual([]);
  });

  it('the same Idempotency-Key creates it once', async () => {
    const first = await create({}, { 'idempotency-key': 'group-1' });
    const second = await create({}, { 'idempotency-key': 'group-1' });
    expect(second.body.id).toBe(first.body.id);
    expect(second.headers['idempotency-replayed']).toBe('true');
  });
});

describe('controls', () => {
  it('a rollback has a plan, and needs an acknowledgement if any component is breaking', async () => {
    const { db } = api.database;
    const { body: group } = await create();
    const path = `/rollout-groups/${group.id}`;
    await api.call('POST', `${path}/start`, {});
    const node = await db.selectFrom('nodes').select('id').executeTakeFirstOrThrow();
    for (const { component_index, binary_name } of group.component_order) {
      const migration_type = component_index === 0 ? 'breaking' : 'none';
      const id = await insertRollout(db, {
        group_id: group.id,
        component_index,
        binary_name,
        migration_type,
        status: 'completed',
        succeeded_nodes: 1,
      });
      await insertRolloutNode(db, id, node.id, { status: 'succeeded', attempt_count: 1 });
    }
    expect((await api.call('GET', `${path}/rollback-plan`)).body).toMatchObject({
      needs_acknowledgement: true,
      components: [{ binary_name: 'companion' }, { binary_name: 'execution', nodes: [{ data_risk: 'unreadable' }] }],
    });
    expect((await api.call('POST', `${path}/rollback`, {})).body).toMatchObject({
      details: { reason: 'state_risk_not_acknowledged' },
    });
    expect((await api.call('POST', `${path}/rollback`, { acknowledge_state_risk: true })).status).toBe(200);
  });

  it('start runs the group and notifies Temporal; a control that is not allowed gets a 409 with the reason', async () => {
    const { body: group } = await create();
    const order = (control: string, body: object = {}) =>
      api.call<GroupAnswer>('POST', `/rollout-groups/${group.id}/${control}`, body);
    expect(await order('resume')).toMatchObject({ status: 409, body: { code: 'control_refused' } });
    expect(await order('start?dry_run=true')).toMatchObject({ status: 200, body: { status: 'running' } });
    expect((await api.call<GroupAnswer>('GET', `/rollout-groups/${group.id}`)).body.status).toBe('pending');
    expect(await order('start')).toMatchObject({ status: 200, body: { status: 'running' } });
    expect(await order('rollback')).toMatchObject({
      status: 409,
      body: { details: { reason: 'nothing_to_roll_back' } },
    });
    expect(await order('skip', { component_index: 7 })).toMatchObject({ status: 409 });
    expect((await order('skip', { component_index: 1, reason: 'not today' })).status).toBe(200);
    const reported = await api.database.db
      .selectFrom('engine_messages')
      .select(['workflow_id', 'signal'])
      .where('workflow_type', '=', 'RolloutGroupWorkflow')
      .orderBy('id')
      .execute();
    const workflow_id = `rollout-group-${group.id}`;
    expect(reported).toEqual([
      { workflow_id, signal: 'wake' },
      { workflow_id, signal: 'skip' },
    ]);
    const status = await api.call<RolloutGroupStatusView>('GET', `/rollout-groups/${group.id}/status`);
    expect(status.body.components).toMatchObject([
      { binary_name: 'execution', status: null, skipped: false },
      { binary_name: 'companion', status: null, skipped: true },
    ]);
  });

  it('its events are its own and those of its components, and no others', async () => {
    const { db } = api.database;
    const { body: group } = await create();
    const of = { chain_profile_id: 'twochain', group_id: group.id, component_index: 0 };
    const component = await insertRollout(db, { ...of, status: 'completed' });
    const stranger = await insertRollout(db, { chain_profile_id: 'twochain', status: 'completed' });
    for (const rolloutId of [component, stranger]) {
      const subject = { subjectType: 'rollout', subjectId: rolloutId, rolloutId } as const;
      await appendEvent(db, { kind: 'rollout_paused', ...subject, actor: 'key:test' });
    }
    await publishEvents(db);
    const { body } = await api.call<EventPage>('GET', `/rollout-groups/${group.id}/events`);
    expect(body.items.map(({ kind, subject_id }) => [kind, subject_id])).toEqual([
      ['group_created', group.id],
      ['rollout_paused', component],
    ]);
  });

  it('start of a group for a chain without nodes is refused at once', async () => {
    const { db } = api.database;
    const { body: group } = await create();
    await db.updateTable('nodes').set({ state: 'terminated' }).execute();
    const refused = await api.call<GroupAnswer>('POST', `/rollout-groups/${group.id}/start`, {});
    await db.updateTable('nodes').set({ state: 'healthy' }).execute();
    expect(refused).toMatchObject({ status: 422, body: { code: 'no_eligible_targets' } });
  });

  it('an unknown group is a 404 everywhere', async () => {
    const id = '5f0c8d1e-4f7b-4c56-9a68-0b5c0f8a9d11';
    for (const path of ['', '/status', '/events'].map((end) => `/rollout-groups/${id}${end}`)) {
      expect(await api.call('GET', path)).toMatchObject({ status: 404, body: { code: 'rollout_group_not_found' } });
    }
    expect((await api.call('POST', `/rollout-groups/${id}/cancel`, {})).status).toBe(404);
  });
});

describe('where two operators may collide', () => {
  it('the second of two operators is rejected when the group changed since they read it (If-Match)', async () => {
    const { body: group } = await create();
    const path = `/rollout-groups/${group.id}`;
    const match = { 'if-match': String((await api.call('GET', path)).headers.etag) };
    const first = await api.call('POST', `${path}/start`, {}, match);
    expect(first.status).toBe(200);
    const second = await api.call<GroupAnswer>('POST', `${path}/cancel`, {}, match);
    expect(second).toMatchObject({
      status: 412,
      body: { code: 'changed_meanwhile', details: { etag: first.headers.etag } },
    });
    expect((await api.call('POST', `${path}/pause`, {}, { 'if-match': String(first.headers.etag) })).status).toBe(200);
  });
});

describe('host by host', () => {
  const TOGETHER = {
    ...GROUP,
    host_by_host: true,
    component_order: [{ upgrade_id: 'execution-v2' }, { upgrade_id: 'companion-v2' }],
  };

  it('refuses a batch size for one component', async () => {
    const { status, body } = await api.call<Problem>('POST', '/rollout-groups', { ...GROUP, host_by_host: true });
    expect(status).toBe(422);
    expect(body.errors).toMatchObject([{ code: 'not_host_by_host', field: 'component_order.1.batch_size' }]);
  });

  it('is staged by default, has no component to skip, and sends controls to the first rollout', async () => {
    const { body: created } = await api.call<RolloutGroupDetail>('POST', '/rollout-groups', TOGETHER);
    const { body } = await api.call<RolloutGroupDetail>('POST', `/rollout-groups/${created.id}/start`, {});
    expect(body).toMatchObject({ host_by_host: true, stage: true, legal_controls: ['pause', 'cancel'] });
    const [leader, follower] = body.rollouts;
    const refused = await api.call<Problem>('POST', `/rollouts/${follower?.id}/force`, { reason: 'a test' });
    expect(refused).toMatchObject({ status: 409, body: { detail: expect.stringContaining(`rollout ${leader?.id}`) } });
  });

  it('plans no component for a host that one of them may not change', async () => {
    const { db } = api.database;
    const { id } = await db
      .selectFrom('nodes')
      .select('id')
      .where('chain_profile_id', '=', 'twochain')
      .executeTakeFirstOrThrow();
    const earlier = await insertRollout(db, { binary_name: 'companion', target_version: 'v2.0.0', status: 'failed' });
    await insertRolloutNode(db, earlier, id, {
      status: 'failed',
      upgrade_outcome: 'failed',
      upgrade_outcome_at: new Date(),
    });
    const { body } = await api.call<RolloutGroupPlanView>('POST', '/rollout-groups?dry_run=true', {
      ...TOGETHER,
      node_ids: [id],
    });
    const skipped = { plan: { batches: [], ineligible: [{ reason: { code: 'failed_this_version' } }] } };
    expect(body.components).toMatchObject([skipped, skipped]);
  });
});
