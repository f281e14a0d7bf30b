import { randomUUID } from 'node:crypto';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { resolveIncident } from '../incidents/incident-service.ts';
import { findNode } from '../nodes/node-read-model.ts';
import { tallySigning } from '../nodes/validator-list.ts';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { reportingNode, signs } from '../testing/health/reporting-node.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

const aNode = (options) => reportingNode(fixture, options);

async function failedOver() {
  const chain = randomUUID();
  const [old, standby] = [await aNode({ chain }), await aNode({ chain })];
  const open = async () => [...(await old.incidents()), ...(await standby.incidents())];
  const withKey = signs('SS', { localKeys: { ids: ['AA'] } });
  await old.report(withKey);
  await old.report({ active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) });
  await standby.report(withKey);
  return { chain, old, standby, open, withKey };
}

const STOPPED = { active: false, mainPid: 0, ...signs('SS', { keys: undefined, currentTurn: undefined }) };
const silence = ({ nodeId }) =>
  sql`update node_components set updated_at = updated_at - interval '1 minute',
               keys_loaded_at = keys_loaded_at - interval '1 minute' where node_id = ${nodeId}`.execute(fixture.db);
const isPaged = async (node) => (await node.incidents()).some(({ category }) => category === 'validator_not_signing');

it('an old validator that is stuck in an upgrade does not hide that its standby has stopped', async () => {
  const { old, standby } = await failedOver();
  await old.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report(STOPPED);
  expect(await isPaged(standby)).toBe(true);
});

it('a validator that is stopped in its health check has an incident, unless a standby has taken over', async () => {
  const { chain, old, standby, withKey } = await failedOver();
  await standby.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report(STOPPED);
  expect([await isPaged(old), await isPaged(standby)], 'at the swap').toEqual([false, false]);
  await fixture.validation(standby.nodeId);
  expect(await isPaged(standby)).toBe(true);
  await old.report(withKey);
  expect([await isPaged(old), await isPaged(standby)]).toEqual([false, false]);
  expect(await tallySigning(fixture.db, { chain_profile_id: chain }, new Date())).toMatchObject([
    { status: 'signing', nodes: 1 },
  ]);
});

it('a validator whose host goes silent in the middle of its upgrade is paged for like any other', async () => {
  const { standby } = await failedOver();
  const categories = async () => (await standby.incidents(130)).map(({ category }) => category);
  await standby.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report(STOPPED);
  expect(await categories(), 'at the swap').not.toContain('validator_not_signing');
  await standby.set({ last_heartbeat_at: new Date(0) });
  expect(await categories()).toContain('validator_not_signing');
});

it('a second signer pages again, although the incident for the copied key is still open', async () => {
  const { old, open, withKey } = await failedOver();
  const [reminder] = await open();
  await old.report(withKey);
  const [alarm] = await open();
  expect(alarm.id).not.toBe(reminder.id);
  expect(alarm.summary).toContain('Unless you have just powered one off, stop all but one');
  const { rows } =
    await sql`select data from events where kind = 'incident_resolved' and subject_id = ${reminder.id}`.execute(
      fixture.db,
    );
  expect(rows).toMatchObject([{ data: { replaced_by: alarm.id, why: expect.not.stringContaining('no longer') } }]);
});

it('pages each time that a node runs with the key while its other node is silent and was not seen to stop', async () => {
  const { old, standby, open, withKey } = await failedOver();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const nameOf = async ({ nodeId }) => (await findNode(fixture.db, nodeId)).name;
  const [reminder] = await duplicates();
  await silence(old);
  expect(await duplicates(), 'it was seen to stop').toMatchObject([{ id: reminder.id }]);

  const seen = new Set([reminder.id]);
  for (const [silent, running] of [
    [standby, old],
    [old, standby],
  ]) {
    await silence(silent);
    await running.report(withKey);
    const [alarm, ...more] = await duplicates();
    expect(alarm.summary).toContain(`${await nameOf(running)} runs with it, and ${await nameOf(silent)} may too`);
    expect(alarm.summary, 'it may be the only signer').toMatch(/Make sure now .* If you cannot, stop/);
    expect([seen.has(alarm.id), more]).toEqual([false, []]);
    seen.add(alarm.id);
  }
});

it('pages for each start at boot that an agent has ended, until a person has resolved that', async () => {
  const { old, open } = await failedOver();
  const alarms = async () => (await open()).filter(({ summary }) => summary.includes('started at boot'));
  await old.report({ ...STOPPED, stoppedAtBootMs: 1n });
  const [alarm] = await alarms();
  expect(alarm).toMatchObject({ severity: 'critical', summary: expect.stringContaining('double signature') });
  expect(alarm.summary, 'it may have exited, the stop may yet fail, or it may leave no signer').toMatch(
    /told to keep it stopped.*none may be left/,
  );
  await resolveIncident(fixture.db, { id: alarm.id, actor: 'key:ann' });
  expect(await alarms()).toEqual([]);
  await old.report({ ...STOPPED, stoppedAtBootMs: 2n });
  expect(await alarms()).toHaveLength(1);
});

it('keeps the page for a start at boot open when the key is taken away, because the node may have signed', async () => {
  const { old, open } = await failedOver();
  await old.report({ ...STOPPED, stoppedAtBootMs: 1n });
  await open();
  await old.report(signs('', { keys: { identity: 'BB', count: 1 }, standing: 'inactive', localKeys: { ids: ['BB'] } }));
  const duplicates = (await open()).filter(({ category }) => category === 'duplicate_key');
  expect(duplicates).toMatchObject([{ summary: expect.stringContaining('started at boot') }]);
});

it('pages for a start beside a silent node also just after an outage of the control plane', async () => {
  const { old, standby, open, withKey } = await failedOver();
  await sql`insert into gateways values ('back', now(), now() + interval '1 minute')`.execute(fixture.db);
  onTestFinished(() => sql`delete from gateways`.execute(fixture.db));
  await silence(standby);
  await old.report(withKey);
  expect((await open()).map(({ summary }) => summary).join()).toContain('was not seen to stop');
});

it('warns of a stopped standby that has not reported since an outage of the control plane', async () => {
  const { old, standby } = await failedOver();
  await standby.report(STOPPED);
  await sql`insert into gateways values ('back', now(), now() + interval '1 hour')`.execute(fixture.db);
  onTestFinished(() => sql`delete from gateways`.execute(fixture.db));
  await silence(standby);
  await fixture.db.updateTable('nodes').set({ state: 'down' }).where('id', '=', standby.nodeId).execute();
  const page = (await old.incidents()).find(({ category }) => category === 'validator_not_signing');
  expect(page.summary).toContain('has the same key and may still be signing');
});

it.each([
  ['has stayed down', [], 'has taken over its key'],
  [
    'has loaded the key since, as at a boot',
    [signs('SS', { localKeys: { ids: ['AA'] } }), STOPPED],
    'has the same key',
  ],
])(
  "warns against a start of an old validator that %s when its standby's agent is silent",
  async (_, reports, words) => {
    const { old, standby } = await failedOver();
    if (reports.length > 0) await silence(standby);
    for (const report of reports) await old.report(report);
    const silent = { state: 'down', last_heartbeat_at: new Date(0) };
    const { name } = await fixture.db
      .updateTable('nodes')
      .set(silent)
      .where('id', '=', standby.nodeId)
      .returning('name')
      .executeTakeFirstOrThrow();
    const page = (await old.incidents()).find(({ category }) => category === 'validator_not_signing');
    expect(page.summary).toContain(`${name} ${words} and may still be signing. Do not start`);
  },
);

it("warns of the old validator's signing state when its standby has stopped too", async () => {
  const { old, standby } = await failedOver();
  await standby.report(STOPPED);
  const { name } = await findNode(fixture.db, standby.nodeId);
  const pageOf = async (node) => (await node.incidents()).find(({ category }) => category === 'validator_not_signing');
  expect((await pageOf(old)).summary).toContain(`${name} has run with its key since. Do not start`);
  expect((await pageOf(old)).summary, 'a brief run may have signed nothing').toContain('the greater height');
  expect((await pageOf(standby)).summary).toContain('Read its log');
});

it('after a failover only the copied key is an incident, which can be accepted while the old node is stopped', async () => {
  const { old, standby, open, withKey } = await failedOver();
  const found = await open();
  expect(found.map(({ category }) => category)).toEqual(['duplicate_key']);
  await resolveIncident(fixture.db, { id: found[0].id, actor: 'key:ann' });
  expect(await open()).toEqual([]);
  for (const node of [old, standby]) await node.report(withKey);
  expect(await open()).toMatchObject([{ category: 'duplicate_key' }]);
});

async function failedOverFromDeadHost() {
  const { old: signer, standby: dead, open, withKey } = await failedOver();
  await silence(dead);
  await dead.set({ state: 'down', last_heartbeat_at: new Date(0) });
  await signer.report(withKey);
  return { signer, dead, open, withKey };
}

it('a restart of the node that has taken over from a dead host neither ends its page nor repeats it', async () => {
  const { signer, open, withKey } = await failedOverFromDeadHost();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const [{ id }] = await duplicates();
  for (const report of [STOPPED, { ...STOPPED, active: true, mainPid: 8 }, withKey]) {
    await signer.report(report);
    expect(await duplicates()).toMatchObject([{ id, summary: expect.stringContaining('does not report') }]);
  }
});

it('the page for a dead validator ends when another node signs with its key, and that node answers for it', async () => {
  const { old: signer, standby: dead, withKey } = await failedOver();
  const others = async () => (await dead.incidents(120)).filter(({ category }) => category !== 'duplicate_key');
  await silence(dead);
  await dead.set({ state: 'down', last_heartbeat_at: new Date(0) });
  await fixture.db
    .updateTable('agent_sessions')
    .set({ hostname: dead.nodeId })
    .where('node_id', '=', dead.nodeId)
    .execute();
  expect(await others()).toMatchObject([{ category: 'validator_not_signing' }]);
  for (const report of [withKey, STOPPED]) {
    await signer.report(report);
    expect(await others()).toMatchObject([{ category: 'host_offline', severity: 'warning' }]);
  }
  expect(await isPaged(signer)).toBe(true);
});

it('the signatures of another key do not end the page for a dead validator', async () => {
  const chain = randomUUID();
  const [dead, other] = [await aNode({ chain }), await aNode({ chain })];
  await dead.report(signs('SS'));
  await dead.set({ state: 'down', last_heartbeat_at: new Date(0) });
  await fixture.db.deleteFrom('agent_sessions').where('node_id', '=', dead.nodeId).execute();
  await other.report(signs('SS', { keys: { identity: 'BB', count: 1 } }));
  expect(await isPaged(dead)).toBe(true);
});

it('the page after a failover from a dead host outlasts an outage of the other agent and of the control plane', async () => {
  const { signer, dead, open } = await failedOverFromDeadHost();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const [{ id }] = await duplicates();
  for (const node of [signer, dead]) await silence(node);
  expect(await duplicates()).toMatchObject([{ id }]);
  await sql`insert into gateways values ('back', now(), now() + interval '1 minute')`.execute(fixture.db);
  onTestFinished(() => sql`delete from gateways`.execute(fixture.db));
  expect(await duplicates()).toMatchObject([{ id }]);
});

const WITHOUT_KEY = signs('', { keys: { identity: 'BB', count: 1 }, standing: 'inactive', localKeys: { ids: ['BB'] } });

it.each([
  ['stays down', { active: false, mainPid: 0 }],
  ['crashes', { active: false, mainPid: 0, crashed: true }],
  ['stops answering', { metrics: [], metricsError: 'timed out' }],
])('a validator that has run without its key and then %s is paged for', async (_, fields) => {
  const node = await aNode({ chain: randomUUID() });
  const silent = { ...fields, signing: { unit: 'block' } };
  for (const report of [signs('SS'), WITHOUT_KEY, silent, silent]) await node.report(report);
  const seconds = fields.active === false ? 20 : 130;
  expect((await node.incidents(seconds)).map(({ category }) => category)).toContain('validator_not_signing');
});

it('a release that loses the key does not end the page for a dead host that has it', async () => {
  const { signer, open } = await failedOverFromDeadHost();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const [{ id }] = await duplicates();
  await signer.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await signer.report(WITHOUT_KEY);
  expect(await duplicates()).toMatchObject([{ id }]);
  await signer.set({ state: 'degraded', maintenance_owner: null });
  expect(await duplicates()).toEqual([]);
});

it.each([0, 90])(
  'a silent host is still named, and the page asks for no stop, %s s after the signer has stopped',
  async (seconds) => {
    const { signer, dead, open } = await failedOverFromDeadHost();
    await signer.report(STOPPED);
    await sql`update node_components set keys_loaded_at = keys_loaded_at - make_interval(secs => ${seconds})
             where node_id in (${signer.nodeId}, ${dead.nodeId})`.execute(fixture.db);
    const { summary } = (await open()).find(({ category }) => category === 'duplicate_key');
    expect(summary).toContain(`${(await findNode(fixture.db, dead.nodeId)).name} does not report`);
    expect(summary).not.toContain(', stop ');
  },
);

it('a validator whose upgrade gets no confirmation for its start is paged for before that wait is over', async () => {
  const { standby } = await failedOver();
  const categories = async (seconds) => (await standby.incidents(seconds)).map(({ category }) => category);
  await standby.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report({ ...STOPPED, asksToStart: true });
  expect(await categories(20)).not.toContain('validator_not_signing');
  expect(await categories(40)).toContain('validator_not_signing');
});

it('the page for an unconfirmed start names the nodes that it waits for, and the way out', async () => {
  const { chain, old, standby } = await failedOver();
  const silent = await aNode({ chain });
  await silent.report({});
  await standby.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await standby.report({ ...STOPPED, asksToStart: true });
  await old.report(STOPPED);
  const { summary } = (await standby.incidents(40)).find(({ category }) => category === 'validator_not_signing');
  expect(summary).toContain(`may be in use on ${(await findNode(fixture.db, silent.nodeId)).name}.`);
  expect(summary).toContain('start-node --force');
});

it('counts the key of a dead validator once after the failover', async () => {
  const { signer } = await failedOverFromDeadHost();
  const { chain_profile_id } = await findNode(fixture.db, signer.nodeId);
  expect(await tallySigning(fixture.db, { chain_profile_id }, new Date())).toMatchObject([
    { status: 'signing', nodes: 1 },
  ]);
});

it('the incident for a dead host names no rollout that worked on another node', async () => {
  const { signer, dead } = await failedOverFromDeadHost();
  const { chain_profile_id } = await findNode(fixture.db, signer.nodeId);
  await fixture.db.deleteFrom('agent_sessions').where('node_id', '=', dead.nodeId).execute();
  const rollout = await insertRollout(fixture.db, { chain_profile_id, status: 'completed' });
  await insertRolloutNode(fixture.db, rollout, signer.nodeId, { status: 'succeeded', attempt_count: 1 });
  const { summary } = (await dead.incidents(120)).find(({ category }) => category === 'host_offline');
  expect(summary).not.toContain(rollout);
});

it.each(['maintenance', 'syncing'])(
  'a stopped validator stays replaced in the state %s of an upgrade',
  async (state) => {
    const { chain, old } = await failedOver();
    await old.set({ state, maintenance_owner: state === 'maintenance' ? randomUUID() : null });
    expect(await tallySigning(fixture.db, { chain_profile_id: chain }, new Date())).toMatchObject([
      { status: 'signing', nodes: 1 },
    ]);
  },
);

it.each([
  ['its skipped upgrade is unanswered', { operation: 'UPGRADE' }, true],
  ['its skipped upgrade ended after that report', { operation: 'UPGRADE', endedAgo: 30 }, true],
  ['its skipped upgrade had ended before', { operation: 'UPGRADE', endedAgo: 90 }, false],
  ['its restart for a halt height is unanswered', { operation: 'STAGE', baseline: '{}' }, true],
  ['its staging is unanswered', { operation: 'STAGE' }, false],
])('a silent host was last seen stopped, and the command of %s', async (_, command, mayRun) => {
  const { operation, endedAgo = null, baseline = null } = command;
  const { old, open } = await failedOver();
  const { db } = fixture;
  const rollout_id = await insertRollout(db, { status: 'canceled', ended_at: new Date() });
  await insertRolloutNode(db, rollout_id, old.nodeId);
  await sql`
    insert into agent_commands (node_id, rollout_id, rollout_node_id, attempt_id, operation, payload, workflow_id,
                                created_at, deadline_at, status, outcome, ended_at)
    select node_id, rollout_id, id, id, ${operation}, '', '', now() - interval '2 minutes', now(),
           ${endedAgo ? 'completed' : 'acknowledged'}, ${endedAgo && 'completed'}, now() - make_interval(secs => ${endedAgo})
      from rollout_nodes where rollout_id = ${rollout_id}`.execute(db);
  await sql`insert into halt_restarts (rollout_node_id, goal, status, baseline)
            select id, 'armed', 'ended', ${baseline}::jsonb from rollout_nodes
             where rollout_id = ${rollout_id} and ${operation === 'STAGE'}`.execute(db);
  await silence(old);
  expect((await open()).some(({ summary }) => summary.includes('was not seen to stop'))).toBe(mayRun);
});

it.each([
  ['ignores its key file', true, { localKeys: { ids: [] }, ignoredKey: 'AA' }],
  ['ignores a key that it has never signed with', false, { localKeys: { ids: [] }, ignoredKey: 'AA' }],
  ['has another key file', true, { localKeys: { ids: ['BB'] } }],
])('the page for a validator that %s names the node that has the key', async (_, hasSigned, keys) => {
  const chain = randomUUID();
  const [keyless, other] = [await aNode({ chain }), await aNode({ chain })];
  const { name } = await findNode(fixture.db, other.nodeId);
  const withKey = signs('SS', { localKeys: { ids: ['AA'] } });
  const page = async () => (await keyless.incidents()).find(({ category }) => category === 'validator_not_signing');
  if (hasSigned) await keyless.report(withKey);
  await keyless.report(signs('--', { keys: { identity: 'BB', count: 1 }, standing: 'inactive', ...keys }));
  const warning = `${name} has its validator key and may be signing. Do not restart`;

  await other.report(withKey);
  expect((await page()).summary).toContain(warning);
  expect((await page()).summary).toContain('on purpose, resolve this incident');
  await silence(other);
  expect((await page()).summary, 'silent').toContain(warning);
  await other.report({ ...STOPPED, crashed: true });
  expect((await page()).summary, 'crashed').toContain(warning);
  await other.report(STOPPED);
  expect((await page()).summary, 'stopped').not.toContain(name);
});

const OTHER_KEY = { keys: { identity: 'BB', count: 1 }, standing: 'inactive' };
const IDLE = { ...STOPPED, ...signs('--', { keys: undefined, standing: undefined, currentTurn: undefined }) };

it('a standby whose release has ignored the key is paged for while it is down, until another node signs', async () => {
  const chain = randomUUID();
  const [standby, old] = [await aNode({ chain }), await aNode({ chain })];
  const page = async () => (await standby.incidents(40)).find(({ category }) => category === 'validator_not_signing');
  const withKey = signs('SS', { localKeys: { ids: ['AA'] } });
  await old.report(withKey);
  await old.report(STOPPED);
  await standby.report(signs('--', { ...OTHER_KEY, localKeys: { ids: [] }, ignoredKey: 'AA' }));
  expect((await page()).summary).toContain('in its key file');
  await standby.report(IDLE);
  expect((await page())?.summary).toContain('it is not running');
  await old.report(withKey);
  expect(await page()).toBeUndefined();
  await standby.report(signs('--', { ...OTHER_KEY, localKeys: { ids: ['BB'] } }));
  expect(await page(), 'with its own key again').toBeUndefined();
});

it('an accepted standby is no news while an upgrade leaves it down, but is once it starts', async () => {
  const { old, open } = await failedOver();
  const duplicates = async () => (await open()).filter(({ category }) => category === 'duplicate_key');
  const [reminder] = await duplicates();
  await resolveIncident(fixture.db, { id: reminder.id, actor: 'key:ann' });
  await old.set({ state: 'maintenance', maintenance_owner: randomUUID() });
  await old.report(STOPPED);
  expect(await duplicates()).toEqual([]);
  await old.report({ ...STOPPED, inTransition: true });
  expect(await duplicates()).toHaveLength(1);
});

it.each([
  [{ kept_down: 1 }, 'run hoodcloud-agent start-node'],
  [{}, 'Read its log'],
])('the page for a validator that its upgrade has left down with %o says: %s', async (params, advice) => {
  const node = await aNode();
  await node.report(signs('SS'));
  await node.report(STOPPED);
  await insertRolloutNode(fixture.db, await insertRollout(fixture.db, { status: 'completed' }), node.nodeId, {
    ...{ status: 'succeeded', status_reason: 'left_stopped', status_reason_params: JSON.stringify(params) },
    ended_at: new Date(),
  });
  expect(await node.incidents()).toMatchObject([{ summary: expect.stringContaining(advice) }]);
});
