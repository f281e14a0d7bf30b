import type { Signing } from '@hoodcloud/domain/signing/signing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { chainHealth, HealthFixture, NEW, OLD } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { recordBaselines } from './record-baselines.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const keys = { identity: 'AA', count: 1 };
const SIGNS: Signing = {
  unit: 'block',
  turns: 'SSS',
  lastTurn: 9,
  currentTurn: 10,
  keys,
  signedAs: keys,
  standing: 'active',
  status: 'signing',
  missableBlocks: null,
  error: null,
  cause: null,
};
const OTHER_KEY: Signing = { ...SIGNS, keys: { identity: 'BB', count: 1 }, standing: 'inactive', status: 'inactive' };

it.each([
  ['has not reported since', []],
  ['runs the new release', [NEW, NEW]],
  ['has restarted on the new release', [NEW, '', NEW]],
])('a node that crossed a fork in a long outage and %s is compared with its old release', async (_, checksums) => {
  const node = await fixture.node();
  await fixture.beats(node, -7_220, -7_200, () => ({
    component: { runningChecksum: OLD },
    judged: { signing: SIGNS },
  }));
  for (const [index, runningChecksum] of checksums.entries()) {
    await fixture.beat(node, { at: index - 20, component: { runningChecksum }, judged: { signing: OTHER_KEY } });
  }
  const id = await fixture.validation(node.nodeId);
  await fixture.db
    .updateTable('rollouts')
    .set({ activation: 'height', stage: true, start_at_height: 500, strategy: 'all_at_once' })
    .execute();
  await recordBaselines(fixture.db, new ChainEvaluators(async () => chainHealth(), fixture.services.log));
  expect((await fixture.validationRow(id)).baseline).toMatchObject({
    healthy: true,
    signing: { keys, mustSign: true },
  });
});

it.each([
  ['has taken over, if it did so before the swap', OLD, keys],
  ['has gained a key, if it did so with the new release', NEW, OTHER_KEY.keys],
])('a standby that signs after its baseline %s', async (_, runningChecksum, expected) => {
  const node = await fixture.node();
  await fixture.beats(node, -320, -305, () => ({ judged: { signing: { ...OTHER_KEY, signedAs: null } } }));
  await fixture.beat(node, { at: -20, component: { runningChecksum }, judged: { signing: SIGNS } });
  const id = await fixture.validation(node.nodeId);
  await fixture.resultOf(id, {});
  await fixture.db
    .updateTable('agent_commands')
    .set({ created_at: fixture.at(-300) })
    .execute();
  await recordBaselines(fixture.db, new ChainEvaluators(async () => chainHealth(), fixture.services.log));
  expect((await fixture.validationRow(id)).baseline.signing.keys).toEqual(expected);
});
