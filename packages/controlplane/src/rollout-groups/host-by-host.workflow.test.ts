import { reason } from '@hoodcloud/domain/reasons/reasons';
import { byRun } from '@hoodcloud/testkit/full-run';
import { GroupLab } from '@hoodcloud/testkit/group-lab';
import type { GroupRowParts } from '@hoodcloud/testkit/group-rows';
import { longTest } from '@hoodcloud/testkit/long-test';
import { type LabCommand, RolloutLab, type ScriptedAnswer } from '@hoodcloud/testkit/rollout-lab';
import { checksumOf, insertPolicy } from '@hoodcloud/testkit/rows';
import { sql } from 'kysely';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { json } from '../db/database.ts';
import { startNodeUpgrade } from '../temporal/temporal-outbox.ts';
import { nodeWorkflowId } from '../workflows/workflow-ids.ts';
import { findGroupStatus } from './group-read-model.ts';

let lab: RolloutLab;
let groups: GroupLab;
beforeAll(async () => {
  lab = await RolloutLab.open();
  groups = new GroupLab(lab);
});
afterAll(() => lab.close());
beforeEach(() => {
  lab.script = { health: healthyAsAPair };
});

const UNHEALTHY = [reason('sync_stalled', { height: 7 })];
const UP = ['execution v2.0.0', 'companion v2.0.0'];
const DOWN = ['execution v1.0.0', 'companion v1.0.0'];
const UNDO = ['execution undone', 'companion undone'];

const textOf = ({ operation, payload }: LabCommand) =>
  `${payload.binaryName} ${operation === 'COMPENSATE' ? 'undone' : payload.targetVersion}`;
const isChange = ({ operation }: LabCommand) => operation === 'UPGRADE' || operation === 'COMPENSATE';

/** What changed on the nodes, with a new list whenever the host is another one. */
function changes(nodes: readonly string[]): string[][] {
  const ours = lab.commands.filter((command) => isChange(command) && nodes.includes(command.nodeId));
  const visits: string[][] = [];
  for (const [index, command] of ours.entries()) {
    if (command.nodeId !== ours[index - 1]?.nodeId) visits.push([]);
    visits.at(-1)?.push(textOf(command));
  }
  return visits;
}

function healthyAsAPair(nodeId: string) {
  return changes([nodeId]).flat().at(-1)?.startsWith('companion') ? [] : UNHEALTHY;
}

function answer(change: string, result: ScriptedAnswer): void {
  lab.script.agent = (command) => (isChange(command) && textOf(command) === change ? result : { outcome: 'completed' });
}

async function start(
  size: number,
  parts: Partial<GroupRowParts> = {},
  before = async (_: string[]): Promise<unknown> => null,
) {
  const scene = await groups.scene(size, {
    host_by_host: true,
    ...parts,
    request: { batch_size: 1, ...parts.request },
  });
  await before(scene.nodes);
  await groups.order(scene.groupId, 'start');
  const [leader = '', follower = ''] = (await groups.rollouts(scene.groupId)).map(({ id }) => id);
  return { ...scene, leader, follower, node: scene.nodes[0] ?? '' };
}

const untilChanges = (nodes: string[], count: number) =>
  lab.waitFor(`${count} changes`, async () => changes(nodes).flat().length >= count);
const rowsOf = async (rolloutId: string) =>
  (await lab.rows(rolloutId)).map((row) => `${row.status} ${row.status_reason}`);

it('stages, changes and checks both components of a host before the next, and rolls back host by host', async () => {
  const { groupId, nodes, follower } = await start(2, { stage: true, request: { strategy: 'canary' } });
  expect((await groups.until(groupId, 'completed')).status_reason_params).toEqual({ completed: 2, of: 2, skipped: 0 });
  expect(changes(nodes)).toEqual([UP, UP]);
  const operations = lab.commands.filter(({ nodeId }) => nodes.includes(nodeId)).map(({ operation }) => operation);
  expect(operations.slice(0, 4)).toEqual(['STAGE', 'STAGE', 'STAGE', 'STAGE']);
  expect(await rowsOf(follower)).toEqual(['succeeded health_passed', 'succeeded health_passed']);
  expect(await lab.rollout(follower)).toMatchObject({ status: 'completed', succeeded_nodes: 2 });

  lab.commands.length = 0;
  await groups.order(groupId, 'rollback');
  await groups.until(groupId, 'rolled_back');
  expect(changes(nodes)).toEqual([DOWN, DOWN]);
  expect(await groups.statuses(groupId)).toEqual(['rolled_back', 'rolled_back']);
});

it('without the option the pair fails, and the message names the option', async () => {
  const { groupId } = await start(1, { host_by_host: false, failure_policy: 'rollback_all' });
  await groups.until(groupId, 'rolled_back');
  expect((await findGroupStatus(lab.db, groupId))?.status_reason?.sentence).toContain('with host_by_host');
});

it.each([
  ['rollback_all', 'execution', 'rolled_back', [DOWN]],
  ['partial_ok', 'companion', 'partial', []],
] as const)(
  '%s: a failed check of the %s undoes its whole host at once',
  async (failure_policy, bad, status, after) => {
    let first: string | undefined;
    lab.script.health = (nodeId, binary) => {
      first ??= nodeId;
      if (nodeId === first) return [];
      return binary === bad ? UNHEALTHY : null;
    };
    const { groupId, nodes } = await start(3, { failure_policy });
    await groups.until(groupId, status);
    expect(changes(nodes)).toEqual([UP, [...UP, ...UNDO], ...after]);
    for (const { id, binary_name, failed_nodes, skipped_nodes } of await groups.rollouts(groupId)) {
      expect((await rowsOf(id))[1]).toBe(
        binary_name === bad ? 'failed health_failed' : 'rolled_back other_component_failed',
      );
      expect([failed_nodes, skipped_nodes]).toEqual([1, 1]);
    }
  },
);

it('manual: a refused second component undoes the first, and a retry changes both', async () => {
  answer('companion v2.0.0', { outcome: 'refused', error: 'the disk is full' });
  const { groupId, nodes, node, leader, follower } = await start(1);
  await groups.until(groupId, 'paused');
  expect((await lab.row(leader, node)).error_message).toMatch(/^companion failed on this host.*the disk is full/);
  expect((await lab.nodeState(node)).state).toBe('healthy');
  lab.script = {};
  await lab.retry(leader, node);
  await lab.waitFor('the retry', async () => (await lab.row(follower, node)).status === 'succeeded');
  await groups.order(groupId, 'resume');
  await groups.until(groupId, 'completed');
  expect(changes(nodes)).toEqual([[...UP, 'execution undone', ...UP]]);
});

it.each([
  ['pause', 'paused'],
  ['cancel', 'canceled'],
] as const)('a %s and a freeze after the first component let the host finish', async (control, status) => {
  answer('execution v2.0.0', 'silent');
  const { groupId, nodes, leader } = await start(2);
  await untilChanges(nodes, 1);
  await insertPolicy(lab.db, 'freeze', 'all', {
    scope: {},
    from: '2020-01-01T00:00:00Z',
    to: '2100-01-01T00:00:00Z',
    reason: 'a test',
  });
  onTestFinished(async () => void (await lab.db.deleteFrom('policies').execute()));
  await groups.order(groupId, control);
  await lab.waitFor('the control', async () =>
    /pausing|canceling/.test(JSON.stringify((await lab.rollout(leader)).last_decision)),
  );
  lab.script = {};
  await groups.until(groupId, status);
  expect(changes(nodes)).toEqual([UP]);
  expect(await groups.statuses(groupId)).toEqual([status, status]);
});

it.each(byRun({ sample: [0], full: [0, 1] }))(
  'component %i is not restarted where it already runs the target',
  async (index) => {
    lab.script = {};
    const { groupId, nodes } = await start(1, { stage: true }, (ids) =>
      lab.db
        .updateTable('node_components')
        .set({ running_checksum: checksumOf('b') })
        .where('node_id', 'in', ids)
        .where('binary_name', '=', index === 0 ? 'execution' : 'companion')
        .execute(),
    );
    await groups.until(groupId, 'completed');
    await groups.order(groupId, 'rollback');
    await groups.until(groupId, 'rolled_back');
    expect(changes(nodes)).toEqual([[UP[1 - index], DOWN[1 - index]]]);
  },
);

longTest('a host whose second component cannot be rolled back returns to the new pair, until a retry', async () => {
  answer('companion v1.0.0', { outcome: 'refused', error: 'the backup is gone' });
  const { groupId, nodes, node, leader, follower } = await start(1);
  await groups.until(groupId, 'completed');
  await groups.order(groupId, 'rollback');
  expect((await groups.until(groupId, 'failed')).status_reason).toBe('hosts_not_rolled_back');
  lab.script = {};
  await lab.retry(leader, node);
  await lab.waitFor('the retry', async () => (await lab.row(follower, node)).status === 'rolled_back');
  expect(changes(nodes)).toEqual([[...UP, ...DOWN, 'execution undone', ...DOWN]]);
});

it('a group does not call itself rolled back while an undo has failed', async () => {
  lab.script.health = (_, binary) => (binary === 'execution' ? UNHEALTHY : []);
  answer('companion undone', { outcome: 'failed_rollback', error: 'it does not start' });
  const { groupId, node } = await start(1, { failure_policy: 'rollback_all' });
  expect((await groups.until(groupId, 'failed')).status_reason).toBe('hosts_not_rolled_back');
  expect((await lab.nodeState(node)).state).toBe('degraded');
  const incidents = await lab.db.selectFrom('incidents').select('category').where('node_id', '=', node).execute();
  expect(incidents).toEqual([{ category: 'upgrade_failed' }]);
});

longTest('a cancel does not wait for an offline host, which is judged as a whole when it returns', async () => {
  lab.script.health = () => null;
  const { groupId, nodes, node, follower } = await start(1);
  await lab.waitFor('the checks', async () => (await lab.row(follower, node)).status === 'validating');
  await lab.setSilent(node, true);
  await groups.order(groupId, 'cancel');
  await groups.until(groupId, 'canceled');
  expect(await rowsOf(follower)).toEqual(['skipped outcome_unknown']);
  lab.script.health = (_, binary) => (binary === 'companion' ? UNHEALTHY : []);
  await lab.setSilent(node, false);
  await lab.waitFor('the undo', async () => (await lab.row(follower, node)).status === 'failed');
  expect(changes(nodes)).toEqual([[...UP, ...UNDO]]);
});

longTest('a half-changed host is finished after its workflow is lost and its worker is restarted', async () => {
  answer('execution v2.0.0', 'silent');
  const { groupId, nodes, node, leader } = await start(1);
  await untilChanges(nodes, 1);
  await lab.client.workflow.getHandle(nodeWorkflowId(leader, node)).terminate();
  answer('companion v2.0.0', 'silent');
  await startNodeUpgrade(lab.db, leader, node);
  await untilChanges(nodes, 2);
  await lab.stopWorker();
  lab.script = {};
  await lab.startWorker();
  await groups.until(groupId, 'completed');
  expect(changes(nodes)).toEqual([UP]);
});

it.each(byRun({ sample: [true], full: [true, false] }))(
  'a node that regresses after its check pauses the group (host by host: %s)',
  async (host_by_host) => {
    let first: string | undefined;
    // Holds the second host, or the first host of the second component.
    lab.script.health = (nodeId, binary) => {
      first ??= nodeId;
      return (host_by_host ? nodeId !== first : binary === 'companion') ? null : [];
    };
    const { groupId, nodes } = await start(host_by_host ? 3 : 2, { host_by_host, failure_policy: 'rollback_all' });
    if (!host_by_host) await groups.untilReason(groupId, 'component_gate').then(() => groups.heartbeats(nodes));
    await untilChanges(nodes, 3);
    await lab.db
      .updateTable('health_validations')
      .set({ watch_reason: json(UNHEALTHY[0]), regressed_at: new Date() })
      .where('node_id', '=', first ?? '')
      .where('binary_name', '=', host_by_host ? 'companion' : 'execution')
      .execute();
    lab.script = {};
    await groups.until(groupId, 'paused');
    expect((await groups.rollouts(groupId))[1]?.status_reason).toBe('upgrade_regressed');
    expect(changes(nodes).flat()).toHaveLength(host_by_host ? 4 : 3);
  },
);

longTest(
  "a disruption budget counts hosts, and a later component's breaking migration needs the canary's approval",
  async () => {
    await insertPolicy(lab.db, 'disruption_budget', 'one', { scope: { labels: { pool: 'a' } }, max_unavailable: 1 });
    const { groupId, nodes, leader } = await start(
      3,
      { request: { strategy: 'canary', batch_size: 2 } },
      async (ids) => {
        await lab.db
          .updateTable('nodes')
          .set({ labels: json({ pool: 'a' }) })
          .where('id', 'in', ids)
          .execute();
        const component_order = sql`jsonb_set(component_order, '{1,draft,upgrade,migration_type}', '"breaking"')`;
        await lab.db.updateTable('rollout_groups').set({ component_order }).where('status', '=', 'pending').execute();
      },
    );
    await lab.waitFor('the approval to be due', async () =>
      (await findGroupStatus(lab.db, groupId))?.components[0]?.blocked_by.some(
        ({ code }) => code === 'waiting_for_approval',
      ),
    );
    expect(changes(nodes)).toEqual([UP]);
    await groups.heartbeats(nodes);
    await lab.order(leader, 'approve_canary');
    await lab.waitFor('the second host', async () => (await lab.rollout(leader)).succeeded_nodes === 2);
    expect(changes(nodes)).toEqual([UP, UP]);
    expect(JSON.stringify((await lab.rollout(leader)).last_decision)).toContain('disruption_budget_reached');
  },
);
