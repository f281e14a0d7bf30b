import type { EventView } from '@hoodcloud/contracts/http/events';
import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import type { NotificationMessage } from '@hoodcloud/controlplane/notifications/message/notification-message';
import { notificationText } from '@hoodcloud/controlplane/notifications/message/notification-text';
import { wakeRollout } from '@hoodcloud/controlplane/temporal/temporal-outbox';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { longTest } from '@hoodcloud/testkit/long-test';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import {
  api,
  closeControlPlane,
  complete,
  gateways,
  health,
  lab,
  openControlPlane,
  scene,
  silentInUpgrade,
  wired,
} from './silent-host-scene.ts';

beforeAll(openControlPlane);
afterAll(closeControlPlane);

describe.concurrent('a host that goes offline during its attempt', () => {
  it('does not block a cancel, and its upgrade is checked and recorded when it returns', async () => {
    const run = await scene();
    const agent = await run.connect();
    await run.order('start');
    await agent.command();
    await run.untilOthers('succeeded');
    await run.order('cancel');
    await lab.waitFor('the cancel to wait', async () => (await run.shown()).waiting?.reasons[0]?.code === 'canceling');
    await run.cut(agent);
    await lab.until(run.id, 'canceled');
    await run.untilSaid(new RegExp(`Outcome unknown, agent unreachable: ${run.name}`));

    const back = await run.connect();
    const asked = await back.command();
    expect(asked.expiresInMs).toBe(0);
    complete(back, asked);
    expect(await run.untilRow('succeeded', 'health_passed')).toMatchObject({ attempt_count: 1 });
    await run.untilSaid(/: test$/);
    await lab.waitFor('three to be counted', async () => (await run.shown()).succeeded_nodes === 3);
    expect(await run.shown()).toMatchObject({ status: 'canceled', skipped_nodes: 0 });
  });

  longTest('can be skipped, and is retried only once it has said that it never started', async () => {
    const run = await silentInUpgrade();
    expect((await run.shown()).legal_controls).toContain('skip');
    expect(await run.ofNode('skip')).toBe(200);
    await lab.until(run.id, 'completed');
    expect(await run.ofNode('retry')).toBe(409);

    const back = await run.connect();
    back.result(await back.command(), { outcome: Outcome.REFUSED, errorCode: 'expired' });
    await run.untilRow('skipped', 'attempt_not_started');
    wired.delete(run.nodeId);
    expect(await run.ofNode('retry')).toBe(200);
    expect(await run.untilRow('succeeded')).toMatchObject({ attempt_count: 2 });
  });

  it('keeps another rollout off the node until it has reported', async () => {
    const run = await silentInUpgrade();
    await run.order('cancel');
    await lab.until(run.id, 'canceled');
    const back = await run.connect();
    const asked = await back.command();
    const { chain_profile_id } = await lab.rollout(run.id);
    const next = await insertRollout(lab.db, { chain_profile_id, node_ids: [run.nodeId], retry_failed: true });
    await lab.start(next);
    await lab.waitFor('it to wait', async () =>
      JSON.stringify((await lab.rollout(next)).last_decision).includes('node_busy'),
    );
    back.result(asked, { outcome: Outcome.ROLLED_BACK, errorMessage: 'it did not start' });
    await run.untilRow('rolled_back', 'upgrade_rolled_back');
    wired.delete(run.nodeId);
    await wakeRollout(lab.db, next); // as the sweep does every minute
    await lab.until(next, 'completed');
  });

  it('does not block the rollback of the others, is named, and is rolled back by the next request', async () => {
    const run = await silentInUpgrade();
    await run.order('rollback');
    await lab.until(run.id, 'failed');
    expect(await run.others()).toEqual(['rolled_back', 'rolled_back']);
    await run.untilSaid(new RegExp(`May be on the new version: ${run.name}`));

    const back = await run.connect();
    complete(back, await back.command());
    await run.untilSaid(new RegExp(`Still on the new version: ${run.name}`));
    wired.delete(run.nodeId);
    await run.order('rollback');
    await lab.until(run.id, 'rolled_back');
    await run.untilRow('rolled_back');
  });

  it('never gets a command that had not been sent before the cancel', async () => {
    const run = await scene();
    wired.add(run.nodeId);
    await run.order('start');
    await lab.waitFor('its command', async () => lab.commands.some(({ nodeId }) => nodeId === run.nodeId));
    await run.cut();
    await run.order('cancel');
    await lab.until(run.id, 'canceled');
    await run.untilRow('skipped', 'attempt_not_started');
    const commands = await lab.db.selectFrom('agent_commands').selectAll().where('node_id', '=', run.nodeId).execute();
    expect(commands).toMatchObject([{ status: 'expired', deliveries: 0 }]);
  });

  it('may have swapped without that command, if it never answered its arming', async () => {
    const run = await scene();
    wired.add(run.nodeId);
    await run.order('start');
    await lab.waitFor('its command', async () => lab.commands.some(({ nodeId }) => nodeId === run.nodeId));
    const arming = { stage_goal: 'armed', stage_state: 'staging' };
    await lab.db.updateTable('rollout_nodes').set(arming).where('node_id', '=', run.nodeId).execute();
    await run.cut();
    await run.order('cancel');
    await lab.until(run.id, 'canceled');
    await run.untilRow('skipped', 'outcome_unknown');
  });

  longTest('is not rolled back for a health check that was cut short: the check starts again', async () => {
    const run = await scene();
    health.set(run.nodeId, null);
    await run.order('start');
    await run.untilRow('validating');
    await run.cut();
    await run.order('cancel');
    await lab.until(run.id, 'canceled');
    await run.untilRow('skipped', 'outcome_unknown');
    health.delete(run.nodeId);
    await lab.setSilent(run.nodeId, false);
    await run.untilRow('succeeded', 'health_passed');
    expect(lab.commandsOf(run.id, 'COMPENSATE')).toEqual([]);
  });

  it('still gets the rollback command that it had missed', async () => {
    const run = await scene({ failure_threshold: 1 });
    health.set(run.nodeId, null);
    await run.order('start');
    await run.untilRow('validating');
    wired.add(run.nodeId);
    health.set(run.nodeId, [reason('crash_loop', { restarts: 4 })]);
    await lab.waitFor('the undo', async () => lab.commandsOf(run.id, 'COMPENSATE').length > 0);
    await run.cut();
    expect(await run.ofNode('skip')).toBe(200);
    await lab.until(run.id, 'completed');

    const back = await run.connect();
    const undo = await back.command();
    expect(undo.upgrade?.operation).toBe(Operation.COMPENSATE);
    expect(undo.expiresInMs).toBeGreaterThan(60_000);
    back.result(undo, { outcome: Outcome.ROLLED_BACK });
    expect(await run.untilRow('failed', 'health_failed')).toMatchObject({ upgrade_phase: 'ROLLED_BACK' });
  });
});

describe.concurrent('a succeeded host that is offline when its rollback is due', () => {
  async function rolledBackWithout(offline_policy: 'skip' | 'wait') {
    const run = await scene({ batch_size: 1, offline_policy });
    await run.order('start');
    await lab.until(run.id, 'completed');
    await run.cut();
    await run.order('rollback');
    await run.untilOthers('rolled_back');
    return run;
  }

  it('is named, and is rolled back by a retry', async () => {
    const run = await rolledBackWithout('skip');
    await lab.until(run.id, 'failed');
    await run.untilSaid(new RegExp(`Still on the new version: ${run.name}`));
    const incidents = await lab.db
      .selectFrom('incidents')
      .select('category')
      .where('node_id', '=', run.nodeId)
      .execute();
    expect(incidents).toEqual([{ category: 'upgrade_rollback_failed' }]);
    await lab.setSilent(run.nodeId, false);
    expect(await run.ofNode('retry')).toBe(200);
    await run.untilRow('rolled_back');
    await lab.until(run.id, 'rolled_back');
  });

  longTest('can be skipped where the rollout waits for offline nodes', async () => {
    const run = await rolledBackWithout('wait');
    expect(await run.shown()).toMatchObject({ status: 'running', legal_controls: expect.arrayContaining(['skip']) });
    expect(await run.ofNode('skip')).toBe(200);
    await lab.until(run.id, 'failed');
    await run.untilSaid(new RegExp(`Still on the new version: ${run.name}`));
  });
});

describe.concurrent('a node that was skipped as offline', () => {
  async function completedWithout() {
    const run = await scene();
    await run.cut();
    await run.order('start');
    await lab.until(run.id, 'completed');
    return run;
  }

  longTest('is in the status line and the notification until a retry has upgraded it', async () => {
    const run = await completedWithout();
    const left = `1 skipped node still needs the upgrade: 1 offline (${run.name}).`;
    expect((await run.shown()).status_reason?.sentence).toContain(left);
    await publishEvents(lab.db);
    const events = await api.call<{ items: EventView[] }>(
      'GET',
      `/audit?by=system&rollout_id=${run.id}&kind=rollout_completed`,
    );
    const [event] = events.body.items;
    expect(event?.severity).toBe('warning');
    expect(event && notificationText({ kind: 'event', event } as NotificationMessage)).toEqual({
      subject: expect.stringContaining('rollout completed, 1 skipped and not upgraded'),
      body: expect.stringContaining(left),
    });

    expect(await run.ofNode('retry')).toBe(200);
    await run.untilRow('skipped', 'agent_offline');
    await lab.setSilent(run.nodeId, false);
    expect((await run.shown()).legal_controls).toContain('retry');
    expect(await run.ofNode('retry')).toBe(200);
    await run.untilSaid(/^All nodes have finished: 3 succeeded\.$/);
    expect(await run.shown()).toMatchObject({ status: 'completed', succeeded_nodes: 3 });
  });

  it('is refused a retry, with the reason, when it is not eligible any more', async () => {
    const run = await completedWithout();
    await lab.db.updateTable('nodes').set({ node_type: 'archive' }).where('id', '=', run.nodeId).execute();
    const { status, body } = await api.call('POST', `/rollouts/${run.id}/nodes/${run.nodeId}/retry`, {});
    expect([status, body]).toMatchObject([409, { detail: expect.stringContaining('of type archive') }]);
  });
});

it('waits for an agent that is still reconnecting after an outage, and upgrades it', async () => {
  const run = await scene();
  await run.cut();
  await gateways.gateway();
  await run.order('start');
  await run.untilOthers('succeeded');
  expect((await run.shown()).why.map(({ code }) => code)).toContain('agent_reconnecting');
  await lab.setSilent(run.nodeId, false);
  expect(await lab.until(run.id, 'completed')).toMatchObject({ succeeded_nodes: 3, skipped_nodes: 0 });
});
