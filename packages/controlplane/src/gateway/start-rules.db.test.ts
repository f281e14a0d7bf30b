import { randomUUID } from 'node:crypto';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { loadSharedKeys, startBansOf } from '../nodes/shared-keys.ts';
import { validatorWarnings } from '../plans/validator-warnings.ts';
import { eventually } from '../testing/gateway/eventually.ts';
import { GatewayFixture } from '../testing/gateway/gateway-fixture.ts';
import { componentReport } from '../testing/gateway/wire-agent.ts';

let fixture: GatewayFixture;
let address: string;
beforeAll(async () => {
  fixture = await GatewayFixture.create();
  ({ address } = await fixture.gateway());
});
afterAll(() => fixture.dispose());

const CURRENT = { capabilities: ['start_rules'] };
const signing = (ids: string[]) =>
  componentReport({ signing: { unit: 'block', keys: { identity: 'AA', count: 1 }, localKeys: { ids } } });
const down = (crashed: boolean) => componentReport({ active: false, crashed, mainPid: 0, runningChecksum: '' });
const UNREADABLE = { ...down(false), metricsError: "the component's status can't be read: Docker does not answer" };

/** A validator has crashed, and its standby runs. */
async function failover(keys: string[], standbyKeys = keys) {
  const chain = randomUUID();
  const join = async (name: string) => {
    const node = await fixture.joinedNode({
      name: `${name}-${chain}`,
      chain_profile_id: chain,
      node_type: 'validator',
    });
    const agent = await fixture.agent(address, node.credential, CURRENT);
    const stored = () =>
      fixture.db.selectFrom('node_heartbeats').select('id').where('node_id', '=', node.nodeId).execute();
    const report = async (component) => {
      const { length } = await stored();
      agent.heartbeat(component);
      await eventually(async () => expect(await stored()).toHaveLength(length + 1));
    };
    const rules = () => agent.heard.findLast(({ message }) => message.case === 'startRules')?.message.value;
    const nextRules = async () => {
      // The first of these may have been on its way already.
      for (let round = 0; round < 2; round += 1) {
        const heard = rules();
        await eventually(() => expect(rules()).not.toBe(heard));
      }
    };
    return { ...node, report, rules, nextRules, bans: () => rules()?.bans };
  };
  const [old, standby] = [await join('old'), await join('standby')];
  await old.report(signing(keys));
  await old.report(down(true));
  await standby.report(signing(standbyKeys));
  const ban = { binaryName: 'cometbft', holder: `standby-${chain}`, holderRuns: true };
  return {
    old,
    standby,
    ban,
    warnings: () => validatorWarnings(fixture.db, chain, 'cometbft', [old.nodeId, standby.nodeId]),
  };
}

it('bans the old validator until its standby is stopped, and the plan says so', async () => {
  const { old, standby, ban, warnings } = await failover(['AA']);
  await eventually(() => expect([old.bans(), standby.bans()]).toMatchObject([[ban], []]));
  expect(await warnings()).toEqual([expect.stringMatching(/^standby-.* has loaded the same validator key as old-/)]);
  await standby.report(down(false));
  await eventually(() => expect(old.bans()).toEqual([]));
});

it('keeps the old validator locked while the standby keeps restarting, and not once it stays down', async () => {
  const { old, standby, ban } = await failover(['AA']);
  const bans = async () => startBansOf(await loadSharedKeys(fixture.db)).get(old.nodeId);
  await standby.report({ ...down(true), restarts: 1 });
  expect(await bans()).toMatchObject([ban]);
  const earlier = { restart_times: [new Date(Date.now() - 120_000)] };
  await fixture.db.updateTable('node_components').set(earlier).where('node_id', '=', standby.nodeId).execute();
  expect(await bans()).toMatchObject([{ ...ban, holderRuns: false }]);
});

it('does not take a signer for stopped while its runtime cannot be read', async () => {
  const { old, standby, ban } = await failover(['AA']);
  await old.report(asking('AA'));
  await standby.report(UNREADABLE);
  await eventually(() => expect(old.rules()).toMatchObject({ bans: [{ ...ban, holderRuns: false }], checkedKeys: [] }));
});

it.each([
  ['waits for its start, or cleans up after one', { inTransition: true }],
  ['runs a start command, under an older agent', { activating: true }],
  ['has not yet obeyed its stop, under an older agent', { mainPid: 77 }],
])('does not take a signer for stopped while it %s', async (_, fields) => {
  const { old, standby, ban } = await failover(['AA']);
  await old.report(asking('AA'));
  await standby.report({ ...down(false), ...fields });
  await old.nextRules();
  expect(old.rules()).toMatchObject({ bans: [ban], checkedKeys: [] });
});

it('does not call a signer stopped while its runtime cannot be read', async () => {
  const { standby } = await failover(['AA']);
  const turns = { standing: 'active', turns: 'SSS', lastTurn: 3n, currentTurn: 4n };
  await standby.report(componentReport({ signing: { ...signing(['AA']).signing, ...turns } }));
  await standby.report(UNREADABLE);
  const node = await fixture.db.selectFrom('nodes').select('signing').where('id', '=', standby.nodeId).execute();
  expect(node).toMatchObject([{ signing: { status: 'unknown', cause: UNREADABLE.metricsError } }]);
});

it('bans a stopped node that was given the key, although it has run more recently than the signer', async () => {
  const { old, standby, ban } = await failover(['AA']);
  await standby.report(down(true));
  await old.report(signing(['BB']));
  const atRest = { unit: 'block', localKeys: { ids: ['AA'] } };
  await old.report(componentReport({ active: false, mainPid: 0, runningChecksum: '', signing: atRest }));
  expect(startBansOf(await loadSharedKeys(fixture.db)).get(old.nodeId)).toMatchObject([{ ...ban, holderRuns: false }]);
});

const asking = (key: string) =>
  componentReport({
    active: false,
    mainPid: 0,
    runningChecksum: '',
    asksToStart: true,
    signing: { unit: 'block', localKeys: { ids: [key] } },
  });

it.each([
  ['the last signer, beside a validator that had crashed', 'standby', { bans: [], checkedKeys: ['AA'] }],
  ['no node from which another has taken it since', 'old', { bans: [{ holderRuns: false }] }],
])('returns a key that a release had lost to %s', async (_, last, expected) => {
  const nodes = await failover(['AA']);
  const { old, standby } = nodes;
  const voting = componentReport({ signing: { ...signing(['AA']).signing, standing: 'active' } });
  await standby.report(voting);
  await nodes[last].report(voting);
  // Such a release may generate another key at each start.
  for (const key of ['BB', 'CC']) await standby.report(signing([key]));
  await standby.report(asking('AA'));
  await old.report(down(true));
  await standby.nextRules();
  expect(standby.rules()).toMatchObject(expected);
});

it.each([
  ['within moments of its last signature', {}, ['AA']],
  ['minutes after its last signature', { signedAgo: 200 }, []],
  ['by hand', { isUpgrading: false }, []],
  ['if that host still reported while it signed', { silentFor: 25 }, []],
  ['if that host was a stopped standby, which nobody has given up', { last: down(false) }, []],
])('whether a node whose release lost the key gets it back beside a silent host: %s', async (_, facts, checkedKeys) => {
  const { signedAgo = 10, silentFor = 600, isUpgrading = true, last = signing(['AA']) } = facts;
  const { old, standby } = await failover(['AA']);
  const ago = (seconds) => new Date(Date.now() - seconds * 1000);
  const set = ({ nodeId }, values) =>
    fixture.db.updateTable('node_components').set(values).where('node_id', '=', nodeId).execute();
  await old.report(last);
  const diedAt = ago(silentFor);
  await set(old, { updated_at: diedAt, keys_loaded_at: last.active ? diedAt : ago(900) });
  await standby.report(signing(['BB']));
  await set(standby, { staked_key: 'AA', staked_key_loaded_at: ago(signedAgo) });
  const maintenance = { state: 'maintenance', maintenance_owner: randomUUID() };
  if (isUpgrading) await fixture.db.updateTable('nodes').set(maintenance).where('id', '=', standby.nodeId).execute();
  await standby.report(asking('AA'));
  await standby.nextRules();
  expect(standby.rules()).toMatchObject({ checkedKeys });
});

it('bans one of two nodes that crash before they name their key: the one that was not started last', async () => {
  const { old, standby } = await failover(['AA'], ['BB']);
  const crashing = (startedWithKeysMsAgo) =>
    componentReport({ ...down(true), startedWithKeysMsAgo, signing: { unit: 'block', localKeys: { ids: ['AA'] } } });
  const banned = async () => {
    const bans = startBansOf(await loadSharedKeys(fixture.db));
    return [old, standby].map(({ nodeId }) => bans.get(nodeId).length);
  };
  await standby.report(crashing(0n));
  await old.report(crashing(3_600_000n));
  expect(await banned()).toEqual([1, 0]);
  await old.report(crashing(0n));
  await standby.report(crashing(60_000n));
  expect(await banned()).toEqual([0, 1]);

  // The gateway's clock may differ from the database's.
  const slowClock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 60_000);
  onTestFinished(() => slowClock.mockRestore());
  await standby.report(crashing(0n));
  expect(await banned()).toEqual([1, 0]);
});

it('keeps confirming the key of a node that asks to start, also if no other node has it', async () => {
  const { old } = await failover([]);
  await old.report(asking('CC'));
  await eventually(() => expect(old.rules()).toMatchObject({ validator: true, checkedKeys: ['CC'], bans: [] }));
  const heard = old.rules();
  await eventually(() => expect(old.rules()).not.toBe(heard));
});

it.each([
  ['is stopped', down(false), true, ['AA']],
  ['was stopped a moment before, and is silent since', down(false), false, []],
  ['asks at the same time', asking('AA'), true, []],
])(
  'confirms a shared key only if its other node is known to stay down: it %s',
  async (_, report, reportsAgain, expected) => {
    const { old, standby } = await failover(['AA']);
    await eventually(() => expect(old.bans()).toHaveLength(1));
    await standby.report(report);
    await old.report(asking('AA'));
    if (reportsAgain) await standby.report(report);
    await old.nextRules();
    expect(old.rules()).toMatchObject({ bans: [], checkedKeys: expected });
  },
);

it.each([
  ['has been silent since the validator last signed', 0, null, []],
  ['runs, and does not name its key yet', 0, componentReport({}), []],
  ['is starting', 0, { ...down(false), inTransition: true }, []],
  ['cannot be read', 0, UNREADABLE, []],
  ['runs with its own key', 0, signing(['BB']), ['AA']],
  ['is stopped', 0, down(false), ['AA']],
  ['was offline long before', 3_600, null, ['AA']],
])(
  'confirms a key only if no other node of the chain can have been given it unseen: a standby %s',
  async (_, silentSeconds, report, expected) => {
    const { old, standby } = await failover(['AA'], ['BB']);
    await fixture.db
      .updateTable('node_components')
      .set({ updated_at: new Date(Date.now() - silentSeconds * 1000) })
      .where('node_id', '=', standby.nodeId)
      .execute();
    await old.report(asking('AA'));
    if (report) await standby.report(report);
    await old.nextRules();
    expect(old.rules()).toMatchObject({ bans: [], checkedKeys: expected });
  },
);

it('frees the key of a node that is stopped in its health check, but not of one that its upgrade has stopped', async () => {
  const { db } = fixture;
  const { old, standby } = await failover(['AA']);
  const bans = async () => startBansOf(await loadSharedKeys(db)).get(old.nodeId);
  await standby.report(down(false));
  const rollout_id = await insertRollout(db, { status: 'completed' });
  await db
    .updateTable('nodes')
    .set({ state: 'maintenance', maintenance_owner: rollout_id })
    .where('id', '=', standby.nodeId)
    .execute();
  expect(await bans()).toHaveLength(1);
  const rollout_node_id = await insertRolloutNode(db, rollout_id, standby.nodeId, { status: 'validating' });
  const check = {
    attempt_id: 'a',
    binary_name: 'cometbft',
    health_wait_ms: 1,
    workflow_id: 'w',
    since: new Date(),
    expected_checksum: '',
  };
  await db
    .insertInto('health_validations')
    .values({ ...check, node_id: standby.nodeId, rollout_id, rollout_node_id })
    .execute();
  expect(await bans()).toEqual([]);
});

it('welcomes a returning host with its ban', async () => {
  const { old, ban } = await failover(['AA']);
  await eventually(() => expect(old.bans()).toHaveLength(1));
  const back = await fixture.agent(address, old.credential, { ...CURRENT, components: [down(false)] });
  expect((await back.welcome()).startRules).toMatchObject({ validator: true, bans: [ban] });
});

it('tells a returning host how long other agents may still need after an outage', async () => {
  const { old } = await failover([]);
  const told = async () => {
    const back = await fixture.agent(address, old.credential, { ...CURRENT, components: [down(false)] });
    return (await back.welcome()).startRules?.reconnectingMs;
  };
  const backIn = (ms) =>
    fixture.db
      .updateTable('gateways')
      .set({ agents_back_by: new Date(Date.now() + ms) })
      .execute();
  await backIn(60_000);
  await eventually(async () => expect(await told()).toBeGreaterThan(60_000));
  await backIn(-60_000);
  await eventually(async () => expect(await told()).toBe(0));
});

it.each(['UPGRADE', 'COMPENSATE'] as const)('sends no %s to a banned agent that knows no bans', async (operation) => {
  const { old } = await failover(['AA']);
  await eventually(() => expect(old.bans()).toHaveLength(1));
  const outdated = await fixture.agent(address, old.credential, { capabilities: [], components: [down(true)] });
  const { commandId } = await fixture.command(old.nodeId, { operation, payload: { binaryName: 'cometbft' } });
  await eventually(async () => expect(await fixture.commandRow(commandId)).toMatchObject({ outcome: 'refused' }));
  expect(outdated.commands()).toEqual([]);
});

it('only names a crashed validator that shares a remote signer', async () => {
  const { warnings } = await failover([]);
  expect(await warnings()).toEqual([
    expect.stringMatching(/^Down: old-\S+ A validator that has crashed will be started/),
  ]);
});
