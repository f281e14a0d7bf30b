import { randomUUID } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { chainHealth, HealthFixture } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { healthValidation } from './health-validation.ts';

const fixture = await HealthFixture.create();
afterAll(() => fixture.dispose());

it.each([
  ['has not come back to it', [2, 1], 'healthy', 'validator_lost_peer'],
  ['has come back', [2, 2], 'healthy', 'health_passed'],
  ['did not use it before', [1, 1], 'healthy', 'health_passed'],
  ['has lost the other sentry, which is down', [2, 1], 'down', 'health_passed'],
  ['has public peers, which come and go', [9, 1], 'healthy', 'health_passed'],
])('the check of one of two sentries, whose validator %s', async (_, [before, after], state, code) => {
  const { db, services } = fixture;
  const chain = { chain_profile_id: randomUUID() };
  const aNode = (row) => fixture.node({ ...chain, state: 'healthy', last_heartbeat_at: fixture.at(60), ...row });
  const sentry = await aNode({ node_type: 'sentry' });
  await aNode({ node_type: 'sentry', state });
  const validator = await aNode({ signing: JSON.stringify({ standing: 'active' }) });
  const { id, rollout_id, rollout_node_id } = await fixture.validationRow(await fixture.validation(sentry.nodeId));
  await db
    .updateTable('rollouts')
    .set({ ...chain, status: 'running', ended_at: null })
    .where('id', '=', rollout_id)
    .execute();
  await db
    .updateTable('rollout_nodes')
    .set({ started_at: fixture.at(1) })
    .where('id', '=', rollout_node_id)
    .execute();
  await fixture.beats(sentry, 5, 60, (height) => ({ judged: { height } }));
  await fixture.beats(validator, -30, 60, (at) => ({
    component: { metrics: [{ name: 'comet_peers', value: at < 1 ? before : after }] },
  }));
  await healthValidation(services, new ChainEvaluators(async () => chainHealth(), services.log)).run(fixture.at(61));
  const { codes, stalled_at } = await fixture.validationRow(id);
  expect([codes, stalled_at !== null]).toEqual([[code], code !== 'health_passed']);
});
