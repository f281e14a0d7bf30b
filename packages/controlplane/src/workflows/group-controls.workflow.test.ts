import { GroupLab } from '@hoodcloud/testkit/group-lab';
import { longTest } from '@hoodcloud/testkit/long-test';
import { RolloutLab } from '@hoodcloud/testkit/rollout-lab';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { updateGroupProgress } from '../rollout-groups/group-progress.ts';
import { sweep } from '../temporal/temporal-sweep.ts';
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

const ONE_AT_A_TIME = { request: { batch_size: 1 } };

describe('controls', () => {
  it('pause lets the nodes in flight finish and starts nothing; resume continues', async () => {
    const { groupId } = await groups.companionsTurn('manual', () => 'silent', ONE_AT_A_TIME);
    await lab.waitFor('the command', async () => (await groups.upgrades(groupId)).length === 3);
    await groups.order(groupId, 'pause');
    await groups.untilReason(groupId, 'component_pausing');
    lab.script = {};
    expect(await groups.until(groupId, 'paused')).toMatchObject({ status_reason: 'paused_by_operator' });
    expect(await groups.upgrades(groupId)).toHaveLength(3);
    await groups.order(groupId, 'resume');
    await groups.until(groupId, 'completed');
  });

  it('cancel finishes the component and starts no later one', async () => {
    const { groupId, nodes } = await groups.scene(2, ONE_AT_A_TIME);
    lab.script.agent = () => 'silent';
    await groups.order(groupId, 'start');
    await lab.waitFor('the command', async () => (await groups.upgrades(groupId)).length === 1);
    await groups.order(groupId, 'cancel');
    lab.script = {};
    await groups.until(groupId, 'canceled');
    expect(await groups.statuses(groupId)).toEqual(['canceled']);
    await groups.heartbeats(nodes);
  });

  longTest('rollback opens a completed group again, on the same rows', async () => {
    const { groupId } = await groups.companionsTurn('manual', () => ({ outcome: 'completed' }));
    await groups.until(groupId, 'completed');
    await groups.order(groupId, 'rollback');
    await groups.until(groupId, 'rolled_back');
    expect(await groups.upgrades(groupId)).toHaveLength(8);
    expect((await groups.upgrades(groupId)).slice(4, 6)).toEqual(['companion v1.0.0', 'companion v1.0.0']);
  });

  longTest(
    'signals sent directly to the workflow are stored as controls once each, by the next evaluation',
    async () => {
      const { groupId } = await groups.companionsTurn('manual', () => 'silent', ONE_AT_A_TIME);
      const handle = lab.client.workflow.getHandle(groupWorkflowId(groupId));
      await handle.signal('pause');
      await groups.untilReason(groupId, 'component_pausing');
      await handle.signal('resume');
      await groups.untilReason(groupId, 'component_running');
      await handle.signal('skip');
      await groups.untilReason(groupId, 'component_skipping');
      lab.script = {};
      await groups.until(groupId, 'completed');
      const controls = await lab.db
        .selectFrom('rollout_group_controls')
        .select(['kind', 'component_index'])
        .where('group_id', '=', groupId)
        .where('actor', '=', 'signal:temporal')
        .orderBy('seq')
        .execute();
      expect(controls).toEqual([
        { kind: 'pause', component_index: null },
        { kind: 'resume', component_index: null },
        { kind: 'skip', component_index: 1 },
      ]);
    },
  );
});

describe('losses', () => {
  it('a terminated group workflow is restarted by the sweep and continues from the rows', async () => {
    const { groupId } = await groups.companionsTurn('manual', () => 'silent');
    await lab.waitFor('the commands', async () => (await groups.upgrades(groupId)).length === 4);
    await lab.client.workflow.getHandle(groupWorkflowId(groupId)).terminate('lost');
    lab.script = {};
    await groups.untilComponent(groupId, 1, 'completed');
    await sweep(lab.db, 600_000);
    await groups.until(groupId, 'completed');
    expect(await groups.upgrades(groupId)).toHaveLength(4);
  });

  longTest('a component still starts when the activity result that starts it is lost with its worker', async () => {
    const { groupId, nodes } = await groups.scene(1);
    await groups.order(groupId, 'start');
    await groups.untilReason(groupId, 'component_gate');
    await lab.stopWorker();
    await groups.heartbeats(nodes);
    expect(await updateGroupProgress(lab.db, lab.sources(), groupId, [])).toMatchObject({ kind: 'start_component' });
    await lab.startWorker();
    await lab.db.updateTable('engine_messages').set({ next_attempt_at: new Date() }).execute(); // its time has passed
    await groups.until(groupId, 'completed');
    expect(await groups.upgrades(groupId)).toEqual(['execution v2.0.0', 'companion v2.0.0']);
  });

  longTest('a worker that restarts at the gate forgets nothing', async () => {
    const { groupId, nodes } = await groups.scene(2);
    await groups.order(groupId, 'start');
    await groups.untilReason(groupId, 'component_gate');
    await lab.stopWorker();
    await groups.heartbeats(nodes);
    await lab.startWorker();
    await groups.until(groupId, 'completed');
    expect(await groups.upgrades(groupId)).toHaveLength(4);
  });
});

it('Temporal gives a starved worker a minute for a task of each workflow that takes controls', async () => {
  const alone = await lab.scene(1);
  await lab.start(alone.rolloutId);
  await lab.until(alone.rolloutId, 'completed');
  const { groupId } = await groups.companionsTurn('manual', () => ({ outcome: 'completed' }));
  await groups.until(groupId, 'completed');
  const [child] = await groups.rollouts(groupId);
  for (const id of [rolloutWorkflowId(alone.rolloutId), groupWorkflowId(groupId), rolloutWorkflowId(child.id)]) {
    const { raw } = await lab.client.workflow.getHandle(id).describe();
    expect.soft(Number(raw.executionConfig.defaultWorkflowTaskTimeout.seconds), id).toBe(60);
  }
});
