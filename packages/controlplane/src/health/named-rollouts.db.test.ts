import { randomUUID } from 'node:crypto';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const FORK = { activation: 'height', stage: true, start_at_height: 402, strategy: 'all_at_once' };

async function upgraded(chain, node, secondsAgo, more = {}) {
  const rollout = await insertRollout(fixture.db, { chain_profile_id: chain, status: 'completed', ...more });
  const ended_at = new Date(Date.now() - secondsAgo * 1000);
  await insertRolloutNode(fixture.db, rollout, node.nodeId, { status: 'succeeded', attempt_count: 1, ended_at });
  return rollout;
}

/** It was last seen at `height`, and keeps exiting while its chain is at 410. */
async function crashLoop({ height, halts, isArmed = false, rolloutIs = {} }) {
  const chain = randomUUID();
  const [node, ...others] = await Promise.all([1, 2, 3].map(() => reportingNode(fixture, { chain })));
  await node.report({ metrics: metricsOf({ height }) });
  for (const other of others) await other.report({ metrics: metricsOf({ height: 410 }) });
  const rollout = await upgraded(chain, node, 600, rolloutIs);
  if (isArmed) {
    const fork = await insertRollout(fixture.db, { chain_profile_id: chain, status: 'running', ...FORK });
    await insertRolloutNode(fixture.db, fork, node.nodeId, { stage_goal: 'armed', stage_state: 'armed' });
  }
  await node.report({ restarts: 3, metrics: [], ...(halts && { haltNotice: { height: 402n, planName: 'v2' } }) });
  return { rollout, incident: (await node.incidents()).find(({ category }) => category === 'crash_loop') };
}

it.each([
  [401, false, 'warning'],
  [397, true, 'warning'],
  [100, true, 'warning'],
  [397, false, 'critical'],
])('a halt for a fork blames no patch (last seen at %i, armed: %s, %s)', async (height, isArmed, severity) => {
  const { incident, rollout } = await crashLoop({ height, isArmed, halts: true });
  expect(incident).toMatchObject({ severity, summary: expect.stringContaining('at the height of a fork') });
  expect(incident.summary).not.toContain(rollout);
});

it("a crash loop at a fork names the fork's own rollout", async () => {
  const { incident, rollout } = await crashLoop({ height: 401, halts: true, rolloutIs: FORK });
  expect(incident.summary).toContain(rollout);
});

it('any other crash loop pages, and names the patch', async () => {
  const { incident, rollout } = await crashLoop({ height: 397, halts: false });
  expect(incident).toMatchObject({ severity: 'critical', summary: expect.stringContaining(rollout) });
});

it.each([
  ['runs with another key', signs('--', { keys: { identity: 'BB', count: 1 }, standing: 'inactive' }), 'own'],
  ['is stopped', { active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) }, 'own'],
  ['misses its blocks', signs('SSMMMMMM'), 'sentry'],
])(
  "the page for a validator that %s names a sentry's rollout only if that could be the cause",
  async (_, now, whose) => {
    const chain = randomUUID();
    const [node, sentry] = [await reportingNode(fixture, { chain }), await reportingNode(fixture, { chain })];
    await sentry.set({ node_type: 'sentry' });
    const rollouts = { own: await upgraded(chain, node, 600), sentry: await upgraded(chain, sentry, 300) };
    await node.report(signs('SS'));
    await node.report(now);
    const page = (await node.incidents()).find(({ category }) => category === 'validator_not_signing');
    expect(page.summary).toContain(rollouts[whose]);
  },
);

it.each([
  ['names no upgrade that had left it running', null, false],
  ['names the upgrade that has left it stopped', 'left_stopped', true],
])('the page for a validator that somebody has stopped %s', async (_, status_reason, isNamed) => {
  const chain = randomUUID();
  const node = await reportingNode(fixture, { chain });
  const rollout = await upgraded(chain, node, 600);
  await fixture.db.updateTable('rollout_nodes').set({ status_reason }).where('rollout_id', '=', rollout).execute();
  await node.report(signs('SS'));
  await node.report({ active: false, mainPid: 0, stopped: true, ...signs('SS', { currentTurn: undefined }) });
  const [page] = await node.incidents();
  expect(page.summary.includes(rollout)).toBe(isNamed);
});
