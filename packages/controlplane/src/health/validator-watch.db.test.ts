import { randomUUID } from 'node:crypto';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { judgeSync } from '@hoodcloud/domain/node/rotation';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { resolveIncident } from '../incidents/incident-service.ts';
import { findNode } from '../nodes/node-read-model.ts';
import { acceptKeyLoss } from '../nodes/node-readings.ts';
import { loadSyncFacts } from '../nodes/node-rotations.ts';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { metricsOf, reportingNode, signs } from '../testing/health/reporting-node.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

it('a validator that stops signing is degraded and has a critical incident until it signs again', async () => {
  const node = await aNode();
  expect(await node.report(signs('SSSMMMM'))).toMatchObject({ state: 'healthy', signing: { status: 'signing' } });
  expect(await node.report(signs('SSSMMMMM', { missableBlocks: 45n }))).toMatchObject({
    state: 'degraded',
    signing: { summary: 'Not signing: it missed the last 5 blocks.' },
  });
  expect(await node.incidents(1)).toEqual([]);
  expect(await node.incidents()).toMatchObject([
    {
      category: 'validator_not_signing',
      severity: 'critical',
      summary: expect.stringContaining('45 blocks from being jailed'),
    },
  ]);
  await node.report(signs('SSSMMMMMS'));
  expect(await node.incidents()).toEqual([]);
});

it.each([
  ['is jailed', signs('SS--', { standing: 'jailed' }), 'jailed', ['validator_jailed']],
  ['loses its stake', signs('SS--', { standing: 'inactive' }), 'inactive', []],
  [
    'is stopped',
    { ...signs('SS', { standing: '', keys: undefined }), active: false },
    'not_signing',
    ['validator_not_signing'],
  ],
  ['is no longer reported', {}, 'unknown', ['validator_not_signing']],
  ['has only old signatures', signs('SS', { currentTurn: 90n }), 'unknown', ['validator_not_signing']],
])('a validator that %s', async (_, report, status, categories) => {
  const node = await aNode();
  await node.report(signs('SS'));
  expect((await node.report(report)).signing.status).toBe(status);
  expect((await node.incidents(130)).map(({ category }) => category)).toEqual(categories);
});

it('a validator that loses some keys has an incident until they return or the loss is accepted', async () => {
  const node = await aNode();
  const withKeys = (count) => signs('SS', { unit: 'epoch', keys: { identity: `K${count}`, count } });
  await node.report(withKeys(4));
  await node.report(withKeys(2));
  expect(await node.incidents(20)).toEqual([]);
  expect(await node.incidents(130)).toMatchObject([
    { category: 'validator_not_signing', summary: expect.stringContaining('has lost 2 of its 4 keys.') },
  ]);
  await node.report(withKeys(4));
  expect(await node.incidents(130)).toEqual([]);

  await node.report(withKeys(3));
  const [{ id }] = await node.incidents(130);
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await node.incidents(130)).toEqual([]);
  expect((await node.report(withKeys(3))).signing.summary).toBe('Signing.');
  await node.report(withKeys(1));
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('2 of its 3 keys') }]);
});

it('accepting a loss of keys does not accept a further one that has been stored since', async () => {
  const node = await aNode();
  for (const count of [4, 3, 2])
    await node.report(signs('SS', { unit: 'epoch', keys: { identity: `K${count}`, count } }));
  await acceptKeyLoss(fixture.db, node.nodeId, 3);
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('2 of its 4 keys') }]);
});

it('a validator whose host is gone is not shown as signing', async () => {
  const node = await aNode();
  await node.report(signs('SS'));
  await node.set({ last_heartbeat_at: fixture.zero });
  expect((await findNode(fixture.db, node.nodeId)).signing.status).toBe('unknown');
  expect(await node.incidents(130)).toMatchObject([{ summary: expect.stringContaining('its agent is offline') }]);
});

it('a lost key is an incident, and resolving it says that the validator has moved', async () => {
  const node = await aNode();
  const lost = signs('--', { keys: { identity: 'BB', count: 1 }, standing: 'inactive' });
  await node.report(signs('SS'));
  expect((await node.report(lost)).signing.summary).toBe('Not signing: its key is BB, but it signed as AA.');
  const [{ id }] = await node.incidents();
  await resolveIncident(fixture.db, { id, actor: 'key:ann' });
  expect(await node.incidents()).toEqual([]);
  expect(await node.report(lost)).toMatchObject({ state: 'healthy', signing: null });
});

it.each([
  ['a local validator key', { localKeys: { ids: ['AA'] } }, ['duplicate_key']],
  ['a remote signer', { localKeys: { ids: [] } }, []],
  ["a key that is no validator's", { localKeys: { ids: ['AA'] }, standing: 'inactive' }, []],
])('two nodes that share %s', async (_, shared, categories) => {
  const chain = randomUUID();
  const [one, other] = [await aNode({ chain }), await aNode({ chain })];
  const open = async () => [...(await one.incidents()), ...(await other.incidents())].map(({ category }) => category);
  for (const node of [one, other]) await node.report(signs('SS', shared));
  await one.report(signs('SS', { ...shared, localKeys: undefined }));
  expect(await open()).toEqual(categories);
  await other.report(signs('SS', { localKeys: { ids: ['CC'] } }));
  expect(await open()).toEqual([]);
});

it("a profile's expression defines signing for other chains", async () => {
  const node = await aNode({ health: { signing_expression: 'metrics.votes > 0' } });
  const status = async (votes) => (await node.report({ metrics: metricsOf({ votes }) })).signing?.status;
  expect([await status(0), await status(1), await status(0), await status(0)]).toEqual([
    undefined,
    'signing',
    'signing',
    'not_signing',
  ]);
});

it('a crash loop is an incident', async () => {
  const node = await aNode();
  for (const restarts of [0, 1, 2, 3]) await node.report({ restarts });
  expect(await node.incidents()).toMatchObject([{ category: 'crash_loop' }]);
});

it('a component without a probe is not shown as healthy', async () => {
  const { components } = await (await aNode()).report({}, { binaryName: 'geth', metrics: [], metricsError: NO_PROBE });
  expect(components).toMatchObject([
    { health: 'ok' },
    { health: 'unknown', health_error: expect.stringContaining('cannot be checked') },
  ]);
});

it('the only node of a chain is neither synced nor signing once it has halted', async () => {
  const node = await aNode();
  await node.report(signs('SS'));
  await node.set({ height_grew_at: fixture.zero });
  expect(await node.report(signs('SS'))).toMatchObject({ display_state: 'stalled', signing: { status: 'unknown' } });
});

it('a validator that is cut off while its chain goes on is not signing, although its last commits were', async () => {
  const chain = randomUUID();
  const [node, other] = [await aNode({ chain }), await aNode({ chain })];
  await node.report(signs('SS'));
  await node.set({ height_grew_at: new Date(Date.now() - 16_000) });
  await other.report({ metrics: metricsOf({ height: 12 }) });
  expect((await node.report(signs('SS'))).signing.summary).toBe(
    'Not signing: it gets no new blocks, and its chain is 7 ahead.',
  );
  expect(await node.incidents()).toMatchObject([
    { category: 'validator_not_signing', summary: expect.stringContaining('restart it') },
  ]);
});

it('a halt keeps no node out of its pool, but a node that hangs while another advances leaves it', async () => {
  const chain = randomUUID();
  const [node, other] = [await aNode({ chain }), await aNode({ chain })];
  const verdictOn = async (report) => {
    await node.report(report);
    return judgeSync((await loadSyncFacts(fixture.db, [node.nodeId])).get(node.nodeId));
  };
  const hangs = { metrics: [], metricsError: 'status timed out after 15 s' };
  for (const one of [node, other]) await one.report({});
  await node.set({ height_grew_at: fixture.zero });
  expect(await verdictOn({})).toEqual({ reason: '', behind: false });
  expect((await verdictOn(hangs)).behind).toBe(false);
  await other.report({ metrics: metricsOf({ height: 6 }) });
  expect(await verdictOn(hangs)).toEqual({ reason: 'not answering', behind: true });
});
