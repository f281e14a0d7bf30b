import { GroupLab } from '@hoodcloud/testkit/group-lab';
import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { findGroupStatus } from './group-read-model.ts';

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

async function components(groupId: string) {
  return (await findGroupStatus(lab.db, groupId))?.components ?? [];
}

/** How many commands of an operation each component's agents received. */
async function received(groupId: string, operation: 'STAGE' | 'UNSTAGE'): Promise<number[]> {
  return (await groups.rollouts(groupId)).map(({ id }) => lab.commandsOf(id, operation).length);
}

it('stage prepares every component and stops nothing; start then upgrades them in order', async () => {
  const { groupId, nodes } = await groups.scene(2, { stage: true });
  lab.script.agent = ({ nodeId, operation, payload }) =>
    operation === 'STAGE' && payload.binaryName === 'companion' && nodeId === nodes[0]
      ? { outcome: 'refused', error: 'the disk is full' }
      : { outcome: 'completed' };
  await groups.order(groupId, 'stage');
  await expect
    .poll(async () => (await components(groupId)).map(({ status, staging }) => [status, staging]), { timeout: 60_000 })
    .toEqual([
      ['pending', { nodes: 2, staged: 2, not_ready: 0 }],
      ['pending', { nodes: 2, staged: 1, not_ready: 1 }],
    ]);
  expect(await groups.upgrades(groupId)).toEqual([]);

  await groups.order(groupId, 'start');
  await groups.untilReason(groupId, 'component_gate');
  expect(await groups.statuses(groupId)).toEqual(['completed', 'pending']);
  await groups.heartbeats(nodes);
  await groups.until(groupId, 'completed');
  const [first, second] = ['execution v2.0.0', 'companion v2.0.0'];
  expect(await groups.upgrades(groupId)).toEqual([first, first, second, second]);
  expect(await received(groupId, 'STAGE')).toEqual([2, 2]);
});

it('the first component waits for the downloads of the later one, which a rollback removes again', async () => {
  const { groupId } = await groups.scene(1, { stage: true, failure_policy: 'rollback_all' });
  lab.script.agent = ({ payload }) => (payload.binaryName === 'companion' ? 'silent' : { outcome: 'completed' });
  await groups.order(groupId, 'start');
  await lab.waitFor('the first to be staged and still blocked', async () => {
    const [first] = await components(groupId);
    const decidedAt = (await groups.rollouts(groupId))[0]?.updated_at ?? 0;
    const [row] = await lab.rows(first?.rollout_id ?? '');
    const isCurrent = row?.stage_state === 'staged' && decidedAt > (row.stage_changed_at ?? 0);
    return isCurrent && first?.blocked_by.some(({ code }) => code === 'staging_nodes');
  });
  expect(await groups.upgrades(groupId)).toEqual([]);

  lab.script.agent = ({ operation }) =>
    operation === 'UPGRADE' ? { outcome: 'refused', error: 'it is broken' } : { outcome: 'completed' };
  await groups.until(groupId, 'rolled_back');
  await lab.waitFor('the companion to be unstaged', async () => (await received(groupId, 'UNSTAGE'))[1] === 1);
  expect(await groups.statuses(groupId)).toEqual(['failed', 'canceled']);
  expect(await groups.upgrades(groupId)).toEqual(['execution v2.0.0']);
});

it('a scheduled group says what it waits for; a skip or a cancel unstages the components that will not run', async () => {
  const start_at = new Date(Date.now() + 3_600_000).toISOString();
  const { groupId } = await groups.scene(1, { stage: true, request: { start_at } });
  await groups.order(groupId, 'start');
  await lab.waitFor('both to be staged', async () =>
    (await components(groupId)).every(({ staging }) => staging?.staged === 1),
  );
  await expect
    .poll(async () => (await components(groupId))[0]?.blocked_by, { timeout: 60_000 })
    .toContainEqual(expect.objectContaining({ code: 'waiting_for_start_time' }));
  await groups.order(groupId, 'skip', 1);
  await groups.untilComponent(groupId, 1, 'canceled');
  expect((await groups.group(groupId)).status).toBe('running');
  await groups.order(groupId, 'cancel');
  await groups.until(groupId, 'canceled');
  await expect.poll(() => received(groupId, 'UNSTAGE'), { timeout: 60_000 }).toEqual([1, 1]);
  expect(await groups.upgrades(groupId)).toEqual([]);
});
