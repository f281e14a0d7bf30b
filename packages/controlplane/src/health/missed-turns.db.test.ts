import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { listNodeUpgrades } from '../nodes/node-upgrades.ts';
import { chainHealth, HealthFixture, OLD } from '../testing/health/health-fixture.ts';
import { reportingNode, signs } from '../testing/health/reporting-node.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { missedTurns } from './missed-turns.ts';
import { recordBaselines } from './record-baselines.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

const NOW = sql`clock_timestamp()`;

it('a failed attempt counts the blocks that were missed until the old version signs', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const setRow = (values) =>
    fixture.db.updateTable('rollout_nodes').set(values).where('id', '=', rollout_node_id).execute();
  const missedAfter = async (turns) => {
    await node.report(signs(turns));
    await missedTurns(fixture.services).run(new Date());
    return (await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 })).items[0].missed;
  };
  await node.report(signs('MSS'));
  await setRow({ started_at: NOW });
  await node.report(signs('MSSSMM'));
  await setRow({ status: 'failed', ended_at: NOW });
  expect(await missedAfter('MSSSMMM')).toEqual({ count: 3, unit: 'block', at_least: true });
  expect(await missedAfter('MSSSMMMMSSM')).toEqual({ count: 4, unit: 'block', at_least: false });
});

it('a rollback that has passed its check has its count at once', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  await node.report(signs('SSS'));
  await row.set({ started_at: NOW, attempt_direction: 'rollback' }).execute();
  await node.report(signs('SSSMSS'));
  await row.set({ status: 'rolled_back', ended_at: NOW }).execute();
  await missedTurns(fixture.services).run(new Date());
  const { items } = await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 });
  expect(items[0].missed).toEqual({ count: 1, unit: 'block', at_least: false });
});

it('the count of a fork includes a swap that the agent made before the attempt was started', async () => {
  const node = await aNode();
  const { rollout_id, rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const fork = { activation: 'height', stage: true, start_at_height: 4, strategy: 'all_at_once' };
  await fixture.db.updateTable('rollouts').set(fork).where('id', '=', rollout_id).execute();
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  await node.report({ ...signs('SSS'), runningChecksum: OLD, installedChecksum: OLD });
  await node.report(signs('SSSMMMSS'));
  await row.set({ started_at: NOW, previous_installed_checksum: OLD }).execute();
  await node.report(signs('SSSMMMSSSS'));
  await row.set({ status: 'succeeded', ended_at: NOW }).execute();
  await missedTurns(fixture.services).run(new Date());
  const { items } = await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 });
  expect(items[0].missed).toEqual({ count: 3, unit: 'block', at_least: false });
});

it('a validator that was left stopped is not said to have missed nothing', async () => {
  const node = await aNode();
  const { rollout_node_id } = await fixture.validationRow(await fixture.validation(node.nodeId));
  const row = fixture.db.updateTable('rollout_nodes').where('id', '=', rollout_node_id);
  const missed = async () => {
    await missedTurns(fixture.services).run(new Date());
    return (await listNodeUpgrades(fixture.db, node.nodeId, { limit: 1 })).items[0].missed;
  };
  await node.report(signs('SSS'));
  await row.set({ started_at: NOW }).execute();
  await node.report(signs('SSSS'));
  await row.set({ status: 'succeeded', left_stopped: true, ended_at: NOW }).execute();
  expect(await missed()).toMatchObject({ at_least: true });
  await node.report(signs('SSSSMMSS'));
  await node.report(signs('SSSSMMSSSS'));
  expect(await missed()).toEqual({ count: 2, unit: 'block', at_least: false });
});

it('an attempt soon after another is held to the older baseline, but counts only its own missed blocks', async () => {
  const node = await aNode();
  await node.report(signs('SSS'));
  const upgrade = await fixture.validation(node.nodeId);
  await fixture.resultOf(upgrade, {});
  await fixture.db
    .updateTable('health_validations')
    .set({ status: 'passed', ended_at: NOW })
    .where('id', '=', upgrade)
    .execute();
  const first = await fixture.validationRow(upgrade);
  const rows = fixture.db.updateTable('rollout_nodes');
  await rows.set({ status: 'succeeded' }).where('id', '=', first.rollout_node_id).execute();
  await node.report(signs('SSSMMSS', { keys: { identity: 'BB', count: 1 } }));

  const id = await fixture.validation(node.nodeId);
  const { rollout_id, rollout_node_id } = await fixture.validationRow(id);
  await fixture.db
    .updateTable('agent_commands')
    .set({ rollout_id, rollout_node_id })
    .where('node_id', '=', node.nodeId)
    .execute();
  await rows.set({ started_at: NOW }).where('id', '=', rollout_node_id).execute();
  await fixture.db.updateTable('health_validations').set({ since: NOW }).where('id', '=', id).execute();
  await recordBaselines(fixture.db, new ChainEvaluators(async () => chainHealth({}), fixture.services.log));
  expect((await fixture.validationRow(id)).baseline.signing).toMatchObject({ keys: { identity: 'AA' }, lastTurn: 7 });
});
