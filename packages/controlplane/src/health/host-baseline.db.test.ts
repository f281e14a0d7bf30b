import { afterAll, beforeAll, expect, it } from 'vitest';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { recordBaselines } from './record-baselines.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.database.dispose());

it('a later component of a host has its baseline from before the first one changed, however long that took', async () => {
  const { db } = fixture;
  const node = await fixture.node();
  const commandedAt = async (seconds: number) => {
    const id = await fixture.validation(node.nodeId);
    await fixture.resultOf(id, {});
    const check = await fixture.validationRow(id);
    await db
      .updateTable('agent_commands')
      .set({ created_at: fixture.at(seconds) })
      .where('attempt_id', '=', check.attempt_id)
      .execute();
    return check;
  };
  const follower = await commandedAt(-10);
  await db.updateTable('rollout_nodes').set({ leader_attempt: 1 }).execute();
  const leader = await commandedAt(-3_000);
  await db.updateTable('health_validations').set({ rollout_id: leader.rollout_id }).execute();
  await db
    .updateTable('rollout_nodes')
    .set({ host_rollout_ids: [leader.rollout_id, follower.rollout_id], started_at: fixture.at(-3_001) })
    .where('id', '=', leader.rollout_node_id)
    .execute();
  await fixture.beats(node, -3_030, -3_005);
  await fixture.beats(node, -40, -15, () => ({ judged: { application_health: 'degraded' } }));
  await recordBaselines(db, { of: async () => null } as unknown as ChainEvaluators);
  expect((await fixture.validationRow(follower.id)).baseline).toMatchObject({ healthy: true });
});
