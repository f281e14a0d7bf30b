import { conditionTexts, stateText } from '@hoodcloud/contracts/http/component-text';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isAmong, loadUnwell } from '../nodes/node-conditions.ts';
import { findNode } from '../nodes/node-read-model.ts';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';
import { conditionMetrics } from './condition-metrics.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

it.each([
  ['degraded (fails its health rule)', { metrics: metricsOf({ height: 0 }) }, 'Healthy', 'false', 'where height is 0'],
  ['degraded (not signing)', signs('SMMMMM'), 'Signing', 'false', 'missed the last 5 blocks'],
  ['degraded (misses often)', signs('MMSSS'.repeat(8)), 'Signing', 'false', '16 of its last 40 blocks'],
  ['healthy', signs(''), 'Signing', 'unknown', 'no block has been read'],
  ['syncing (behind)', { referenceHeight: 55n }, 'Synced', 'false', '50 blocks behind'],
  ['syncing', { metrics: metricsOf({ catching_up: 1 }) }, 'Synced', 'false', 'catching up'],
  ['health unknown (probe failed)', { metrics: [], metricsError: 'timed out' }, 'Healthy', 'unknown', 'timed out'],
  ['down', { active: false, mainPid: 0 }, 'Running', 'false', 'was stopped'],
  ['down (crash loop)', { restarts: 3 }, 'Running', 'false', 'keeps crashing'],
])('the state, the screens and the metrics agree on a node that is %s', async (state, report, type, status, why) => {
  const node = await reportingNode(fixture);
  expect(conditionTexts(await node.report({}))).toEqual([]);
  expect((await loadUnwell(fixture.db, new Date(), isAmong([node.nodeId]))).size).toBe(0);

  const view = await node.report(report);
  expect(stateText(view)).toBe(state);
  expect(conditionTexts(view)).toEqual([expect.stringMatching(`^${type}: ${status}.*${why}`)]);
  const registry = new Registry();
  await conditionMetrics(fixture.db, registry).run(new Date());
  expect(await registry.metrics()).toContain(
    `{chain="${view.chain_profile_id}",condition="${type}",status="${status}"} 1`,
  );
});

it('a lone node that applies old blocks is behind, but not one whose chain stands still', async () => {
  const node = await reportingNode(fixture, { chain: 'lone' });
  const old = signs('', { standing: 'inactive', headDelaySeconds: 90 });
  await node.report({});
  await fixture.db.updateTable('chain_heights').set({ block_interval_ms: 2_000 }).execute();
  expect(conditionTexts(await node.report(old))).toEqual([expect.stringContaining('45 blocks behind')]);
  await node.set({ height_grew_at: new Date(Date.now() - 90_000) });
  expect(conditionTexts(await node.report(old))).toEqual([expect.stringContaining('No new block')]);
});

it('a slow first block does not hide for long how far behind a lone node is', async () => {
  const node = await reportingNode(fixture, { chain: 'young' });
  const chain = fixture.db.updateTable('chain_heights').where('chain_profile_id', '=', 'young');
  await node.report({ metrics: metricsOf({ height: 100 }) });
  for (const [height, seconds] of [
    [101, 10],
    [121, 40],
    [141, 40],
  ]) {
    await chain.set({ grew_at: new Date(Date.now() - seconds * 1000) }).execute();
    await node.report({ metrics: metricsOf({ height }) });
  }
  const old = { ...signs('', { standing: 'inactive', headDelaySeconds: 50 }), metrics: metricsOf({ height: 141 }) };
  expect(conditionTexts(await node.report(old))).toEqual([expect.stringMatching(/\d+ blocks behind/)]);
});

it('no screen calls a silent node healthy while its state is yet to follow', async () => {
  const node = await reportingNode(fixture);
  await node.report({});
  await node.set({ last_heartbeat_at: new Date(Date.now() - 33_000) });
  const view = await findNode(fixture.db, node.nodeId);
  expect([view.state, stateText(view)]).toEqual(['healthy', 'was healthy']);
});
