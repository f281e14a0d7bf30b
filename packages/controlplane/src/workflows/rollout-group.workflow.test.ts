import { GroupLab } from '@hoodcloud/testkit/group-lab';
import { longTest } from '@hoodcloud/testkit/long-test';
import { RolloutLab, type ScriptedAnswer } from '@hoodcloud/testkit/rollout-lab';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { groupWorkflowId, rolloutWorkflowId } from './workflow-ids.ts';

let lab: RolloutLab;
let groups: GroupLab;
beforeAll(async () => {
  lab = await RolloutLab.open();
  groups = new GroupLab(lab);
});
afterAll(() => lab.close());
beforeEach(() => {
  lab.script = {};
});

const FAILS: ScriptedAnswer = { outcome: 'rolled_back', error: 'panic: unknown engine API' };
const fails = () => FAILS;
/** The first companion is upgraded, the others are not. */
const secondFails = (earlier: number): ScriptedAnswer => (earlier === 0 ? { outcome: 'completed' } : FAILS);
const ONE_AT_A_TIME = { request: { batch_size: 1 } };

it('upgrades its components in order, and starts the second only when the nodes of the first are healthy', async () => {
  const { groupId, nodes } = await groups.scene(2);
  await groups.order(groupId, 'start');
  await groups.untilReason(groupId, 'component_gate');
  const [one = '', two = ''] = nodes;
  await groups.heartbeat(one);
  expect(await groups.statuses(groupId)).toEqual(['completed']);
  await groups.heartbeat(two);
  await groups.until(groupId, 'completed');
  expect(await groups.statuses(groupId)).toEqual(['completed', 'completed']);
  expect(await groups.upgrades(groupId)).toEqual([
    ...Array<string>(2).fill('execution v2.0.0'),
    ...Array<string>(2).fill('companion v2.0.0'),
  ]);
  const owners = await lab.db.selectFrom('active_chains').select('owner_id').where('owner_id', '=', groupId).execute();
  expect(owners).toEqual([]);
});

it('its rollouts are children of its workflow, found by the search attribute GroupID (spec)', async () => {
  const { groupId } = await groups.companionsTurn('manual', () => 'silent');
  const [first] = await groups.rollouts(groupId);
  const { raw } = await lab.client.workflow.getHandle(rolloutWorkflowId(first?.id ?? '')).describe();
  expect(raw.workflowExecutionInfo?.parentExecution?.workflowId).toBe(groupWorkflowId(groupId));
  await lab.waitFor('both rollouts and the group', async () => {
    const found = new Set<string>();
    for await (const { type } of lab.client.workflow.list({ query: `GroupID = '${groupId}'` })) found.add(type);
    return found.has('RolloutGroupWorkflow') && found.has('RolloutWorkflow');
  });
  await groups.order(groupId, 'cancel');
  lab.script = {};
  await groups.until(groupId, 'canceled');
});

longTest(
  'rolls back every component on the other nodes while one host is offline, and leaves that host consistent',
  async () => {
    const { groupId, nodes } = await groups.companionsTurn('manual', () => ({ outcome: 'completed' }));
    const [offline = '', other = ''] = nodes;
    await groups.until(groupId, 'completed');
    const [execution = '', companion = ''] = (await groups.rollouts(groupId)).map(({ id }) => id);
    const statusesOf = (nodeId: string) =>
      Promise.all([execution, companion].map(async (id) => (await lab.row(id, nodeId)).status));
    await lab.setSilent(offline, true);
    await groups.order(groupId, 'rollback');
    expect(await groups.until(groupId, 'failed')).toMatchObject({ status_reason: 'group_rollback_incomplete' });
    expect(await statusesOf(other)).toEqual(['rolled_back', 'rolled_back']);
    expect(await statusesOf(offline)).toEqual(['succeeded', 'failed']);

    await lab.setSilent(offline, false);
    await lab.retry(companion, offline);
    await lab.waitFor('its companion', async () => (await lab.row(companion, offline)).status === 'rolled_back');
    await groups.order(groupId, 'rollback');
    await groups.until(groupId, 'rolled_back');
    expect(await statusesOf(offline)).toEqual(['rolled_back', 'rolled_back']);
  },
);

it('keeps the earlier component on a host whose later one has failed without an undo', async () => {
  const { groupId, nodes } = await groups.companionsTurn('manual', () => ({ outcome: 'completed' }));
  await groups.until(groupId, 'completed');
  const [execution, companion] = (await groups.rollouts(groupId)).map(({ id }) => id);
  await lab.db
    .updateTable('rollout_nodes')
    .set({ status: 'failed', status_reason: 'health_check_abandoned' })
    .where((eb) => eb.and({ rollout_id: companion, node_id: nodes[0] }))
    .execute();
  await groups.order(groupId, 'rollback');
  expect(await groups.until(groupId, 'failed')).toMatchObject({ status_reason: 'group_rollback_incomplete' });
  const rows = await Promise.all(nodes.map((nodeId) => lab.row(execution, nodeId)));
  expect(rows.map(({ status }) => status)).toEqual(['succeeded', 'rolled_back']);
});

longTest('says which skipped nodes still need a component', async () => {
  const { groupId, nodes } = await groups.scene(2);
  const [offline = '', other = ''] = nodes;
  await lab.setSilent(offline, true);
  await groups.order(groupId, 'start');
  await groups.untilReason(groupId, 'component_gate');
  await groups.heartbeat(other);
  expect((await groups.until(groupId, 'completed')).status_reason_params).toMatchObject({
    detail: expect.stringMatching(/^execution: 1 skipped node still needs .* companion: 1 skipped node/),
  });
});

describe('failure_policy partial_ok', () => {
  it('a second component that fails leaves the first one upgraded and the group partial', async () => {
    const { groupId } = await groups.companionsTurn('partial_ok', fails);
    const group = await groups.until(groupId, 'partial', 'completed', 'failed', 'paused');
    expect(group).toMatchObject({ status: 'partial', status_reason: 'component_failed' });
    expect(await groups.statuses(groupId)).toEqual(['completed', 'failed']);
  });

  it('a first component that fails, however quickly, prevents later ones from starting', async () => {
    const { groupId } = await groups.scene(2, { failure_policy: 'partial_ok' });
    lab.script.agent = () => FAILS;
    await groups.order(groupId, 'start');
    expect(await groups.until(groupId, 'partial', 'failed', 'completed')).toMatchObject({ status: 'failed' });
    expect(await groups.statuses(groupId)).toEqual(['failed']);
  });
});

describe('failure_policy rollback_all', () => {
  it('rolls back the failed component first, then the component before it', async () => {
    const { groupId } = await groups.companionsTurn('rollback_all', secondFails, ONE_AT_A_TIME);
    const before = await groups.rollouts(groupId);
    expect(await groups.until(groupId, 'rolled_back', 'failed')).toMatchObject({ status: 'rolled_back' });
    const after = await groups.rollouts(groupId);
    expect(after.map(({ status }) => status)).toEqual(['rolled_back', 'rolled_back']);
    expect(after.map(({ id }) => id)).toEqual(before.map(({ id }) => id)); // the same rows
    expect((await groups.upgrades(groupId)).slice(4)).toEqual([
      'companion v1.0.0',
      'execution v1.0.0',
      'execution v1.0.0',
    ]);
  });

  longTest('stops at a component that cannot be rolled back, and leaves the earlier ones as they are', async () => {
    const { groupId } = await groups.companionsTurn('rollback_all', secondFails, {
      ...ONE_AT_A_TIME,
      rollbackPath: () => FAILS,
    });
    const group = await groups.until(groupId, 'rolled_back', 'failed');
    expect(group).toMatchObject({ status: 'failed', status_reason: 'group_rollback_incomplete' });
    expect(await groups.statuses(groupId)).toEqual(['completed', 'failed']);
  });
});

describe('failure_policy manual', () => {
  it('pauses the group with its component, and skip continues without it', async () => {
    const { groupId } = await groups.companionsTurn('manual', fails);
    expect(await groups.until(groupId, 'paused', 'partial', 'failed')).toMatchObject({
      status: 'paused',
      status_reason: 'component_paused',
    });
    expect(await groups.statuses(groupId)).toEqual(['completed', 'paused']);
    await groups.order(groupId, 'skip');
    expect(await groups.until(groupId, 'completed', 'failed', 'canceled')).toMatchObject({ status: 'completed' });
    expect(await groups.statuses(groupId)).toEqual(['completed', 'canceled']);
  });

  longTest('resume resumes the component and acknowledges its failures so far', async () => {
    const { groupId } = await groups.companionsTurn('manual', secondFails, ONE_AT_A_TIME);
    await groups.until(groupId, 'paused');
    await groups.order(groupId, 'resume');
    await groups.until(groupId, 'completed');
    expect((await groups.rollouts(groupId))[1]).toMatchObject({ succeeded_nodes: 1, failed_nodes: 1 });
  });

  longTest('rollback rolls back the whole group', async () => {
    const { groupId } = await groups.companionsTurn('manual', secondFails, ONE_AT_A_TIME);
    await groups.until(groupId, 'paused');
    await groups.order(groupId, 'rollback');
    await groups.until(groupId, 'rolled_back');
    expect(await groups.statuses(groupId)).toEqual(['rolled_back', 'rolled_back']);
  });
});

describe('the gate', () => {
  it('that does not open in time fails the component, and the failure policy applies', async () => {
    const { groupId, nodes } = await groups.scene(1, { failure_policy: 'manual', gate_timeout_ms: 300 });
    await groups.order(groupId, 'start');
    const paused = await groups.until(groupId, 'paused');
    expect(paused.status_reason).toBe('component_unhealthy');
    await groups.heartbeats(nodes);
    await groups.order(groupId, 'resume');
    await groups.until(groupId, 'completed');
  });

  longTest('is not checked for a component that an operator skipped', async () => {
    const { groupId } = await groups.scene(1);
    await groups.order(groupId, 'start');
    await groups.untilReason(groupId, 'component_gate');
    await groups.order(groupId, 'skip');
    await groups.until(groupId, 'completed');
    expect(await groups.statuses(groupId)).toEqual(['completed', 'completed']);
  });
});
