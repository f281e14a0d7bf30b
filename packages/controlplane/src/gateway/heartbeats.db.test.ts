import type { MessageInitShape } from '@bufbuild/protobuf';
import { type ComponentReportSchema, GoAway_Reason } from '@hoodcloud/contracts/wire/agent-v1';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Notifications } from '../db/notifications.ts';
import { READINGS_CHANNEL } from '../health/heartbeat-ingest.ts';
import { heightDisagreements } from '../health/height-disagreements.ts';
import { loadAwaitedInRotation } from '../nodes/node-rotations.ts';
import { eventually } from '../testing/gateway/eventually.ts';
import { GatewayFixture } from '../testing/gateway/gateway-fixture.ts';
import { componentReport, type WireAgent } from '../testing/gateway/wire-agent.ts';
import { chainHealth } from '../testing/health/health-fixture.ts';
import type { Gateway } from './gateway.ts';

let fixture: GatewayFixture;
let gateway: Gateway;
const named: string[] = [];
/** How many calls leave the version undecided. */
let putOff = 0;
beforeAll(async () => {
  fixture = await GatewayFixture.create();
  gateway = await fixture.gateway({
    chainHealth: () => Promise.resolve(chainHealth()),
    checksumSeen: async (_, binaryName, checksum) => named.push(`${binaryName} ${checksum}`) > putOff,
  });
});
beforeEach(() => {
  named.length = 0;
  putOff = 0;
});
afterAll(() => fixture.dispose());

function nodeRow(nodeId: string) {
  return fixture.db.selectFrom('nodes').selectAll().where('id', '=', nodeId).executeTakeFirstOrThrow();
}

function heartbeatsOf(nodeId: string) {
  return fixture.db.selectFrom('node_heartbeats').selectAll().where('node_id', '=', nodeId).orderBy('id').execute();
}

async function stored(nodeId: string, times: number): Promise<void> {
  await eventually(async () => expect(await heartbeatsOf(nodeId)).toHaveLength(times));
}

function withMetrics(metrics: Record<string, number>): MessageInitShape<typeof ComponentReportSchema> {
  return componentReport({ metrics: Object.entries(metrics).map(([name, value]) => ({ name, value })) });
}

async function connectedNode(chain: string) {
  const { nodeId, credential } = await fixture.joinedNode({ chain_profile_id: chain, last_heartbeat_at: null });
  return { nodeId, credential, agent: await fixture.agent(gateway.address, credential) };
}

describe('a heartbeat', () => {
  it('is asked to carry the metrics that the health expressions read, for each component', async () => {
    const { agent } = await connectedNode('metrics');
    const wanted = (await agent.welcome()).metricsWanted;
    expect(wanted).toMatchObject([{ binaryName: 'cometbft', metricNames: ['catching_up', 'height'] }]);
  });

  it('with a rotation is answered with a verdict, and a returning node holds only those that have traffic', async () => {
    const report = async (state: string, height: number) => {
      const { nodeId, agent } = await connectedNode('pool');
      const rotation = { state, reason: 'syncing', processes: state };
      agent.send({ case: 'heartbeat', value: { components: [withMetrics({ height, catching_up: 0 })], rotation } });
      await eventually(async () => expect(agent.heard.at(-1)?.message.case).toBe('syncVerdict'));
      return { nodeId, verdict: agent.heard.at(-1)?.message.value };
    };
    const [serving, out, returning] = [await report('in', 50), await report('out', 50), await report('returning', 40)];
    expect(serving.verdict).toMatchObject({ processes: 'in', reason: '', behind: false });
    expect(returning.verdict).toMatchObject({ reason: '10 blocks behind', behind: true });

    const ids = [serving, out, returning].map(({ nodeId }) => nodeId);
    const load = (at: number) =>
      loadAwaitedInRotation(fixture.db, { chain_profile_id: 'pool', created_at: new Date(at) }, ids);
    expect([...(await load(Date.now())).awaitedInRotation]).toMatchObject([
      [serving.nodeId, { nodeId: returning.nodeId }],
    ]);
    expect(await load(Date.now() + 86_400_000)).toEqual({});

    const { nodeId: withoutEndpoint } = await connectedNode('pool');
    const heldWith = async (hooks: object[]) => {
      const rollout = { chain_profile_id: 'pool', created_at: new Date(), hooks };
      return [
        ...(
          await loadAwaitedInRotation(fixture.db, rollout, [withoutEndpoint, returning.nodeId])
        ).awaitedInRotation.keys(),
      ];
    };
    expect([await heldWith([]), await heldWith([{ drains: true }])]).toEqual([[], [withoutEndpoint]]);
  });

  it('wakes health checks only if its node is in maintenance', async () => {
    const heard: string[] = [];
    const news = await Notifications.open(fixture.database.url, () => undefined);
    await news.listen(READINGS_CHANNEL, () => void heard.push('news'));
    const well = await connectedNode('proofs');
    well.agent.heartbeat(componentReport({}));
    await stored(well.nodeId, 1);
    expect(heard).toEqual([]);
    const rollout = { maintenance_owner: crypto.randomUUID(), prior_state: 'healthy', state: 'maintenance' } as const;
    await fixture.db.updateTable('nodes').set(rollout).where('id', '=', well.nodeId).execute();
    well.agent.heartbeat(componentReport({}));
    await eventually(async () => expect(heard).toEqual(['news']));
    await news.close();
  });

  it('is stored with its health evaluation, and updates the node and component', async () => {
    const { nodeId, agent } = await connectedNode('stored');
    agent.heartbeat({
      ...withMetrics({ height: 12, catching_up: 0 }),
      restarts: 2,
      runningChecksum: checksumOf('d'),
      reportedVersion: 'v9',
    });
    await stored(nodeId, 1);
    expect(await nodeRow(nodeId)).toMatchObject({ application_health: 'ok', sync_status: 'synced', height: 12 });
    expect((await nodeRow(nodeId)).last_heartbeat_at).not.toBeNull();
    const [heartbeat] = await heartbeatsOf(nodeId);
    expect(heartbeat).toMatchObject({
      session_id: (await agent.welcome()).sessionId,
      judged: { application_health: 'ok', sync_status: 'synced', height: 12, ready: null },
      components: [{ binary_name: 'cometbft', main_pid: 4711, running_checksum: checksumOf('d') }],
    });
    const components = await fixture.db
      .selectFrom('node_components')
      .selectAll()
      .where('node_id', '=', nodeId)
      .execute();
    expect(components).toMatchObject([
      {
        main_pid: 4711,
        main_pid_started_at: 1000,
        restarts: 2,
        running_checksum: checksumOf('d'),
        reported_version: 'v9',
      },
    ]);
  });

  it('is unknown without metrics, and critical when the component is not running', async () => {
    const { nodeId, agent } = await connectedNode('unknown');
    agent.heartbeat();
    await stored(nodeId, 1);
    expect(await nodeRow(nodeId)).toMatchObject({
      application_health: 'unknown',
      sync_status: 'unknown',
      height: null,
    });
    agent.heartbeat(componentReport({ active: false, mainPid: 0 }));
    await stored(nodeId, 2);
    expect((await nodeRow(nodeId)).application_health).toBe('critical');
  });

  it('records the clock skew of its host and uses the time of receipt', async () => {
    const { nodeId, agent } = await connectedNode('skew');
    const hourAgo = BigInt(Math.floor(Date.now() / 1000) - 3600);
    agent.send({ case: 'heartbeat', value: { sentAt: { seconds: hourAgo }, components: [componentReport()] } });
    await stored(nodeId, 1);
    const { clock_skew_ms, last_heartbeat_at } = await nodeRow(nodeId);
    expect(clock_skew_ms).toBeLessThan(-3_590_000);
    expect(Date.now() - (last_heartbeat_at?.getTime() ?? 0)).toBeLessThan(10_000);
  });

  it('is stored even with extreme numbers and unusual text', async () => {
    const { nodeId, agent } = await connectedNode('odd');
    agent.heartbeat(
      componentReport({
        mainPid: 0xffff_ffff,
        mainPidStartedAt: 0xffff_ffff_ffff_ffffn,
        restarts: 0xffff_ffff,
        reportedVersion: `v1\0${'x'.repeat(500)}`,
        metrics: [
          { name: 'height', value: Number.POSITIVE_INFINITY },
          { name: 'catching_up', value: Number.NaN },
        ],
      }),
    );
    await stored(nodeId, 1);
    expect((await nodeRow(nodeId)).height).toBeNull();
  });

  it('on a superseded stream is not counted, and closes the stream', async () => {
    const { nodeId, agent } = await connectedNode('superseded');
    // As when the notification of another gateway's session is lost.
    const ended = { ended_at: new Date(), end_reason: 'superseded' };
    await fixture.db.updateTable('agent_sessions').set(ended).where('node_id', '=', nodeId).execute();
    agent.heartbeat();
    expect((await agent.goAway()).reason).toBe(GoAway_Reason.SUPERSEDED);
    expect(await heartbeatsOf(nodeId)).toEqual([]);
  });

  it('that can not be stored is stored later', async () => {
    const { nodeId, agent } = await connectedNode('later');
    await fixture.db.schema.alterTable('node_heartbeats').renameTo('heartbeats_away').execute();
    agent.heartbeat();
    await eventually(() =>
      expect(fixture.log.lines.map((line) => line.message)).toContainEqual(
        expect.stringMatching(/could not store heartbeats/),
      ),
    );
    await fixture.db.schema.alterTable('heartbeats_away').renameTo('node_heartbeats').execute();
    await stored(nodeId, 1);
  });

  it('that was sent before a result is stored before it, so that it does not count as fresh', async () => {
    const { nodeId, agent } = await connectedNode('before');
    const { commandId } = await fixture.command(nodeId);
    const command = await agent.command();
    agent.heartbeat();
    agent.result(command);
    await eventually(() => expect(agent.acks()).toEqual([commandId]));
    const [heartbeat] = await heartbeatsOf(nodeId);
    const { ended_at } = await fixture.commandRow(commandId);
    expect(heartbeat?.received_at.getTime()).toBeLessThanOrEqual(ended_at?.getTime() ?? 0);
  });
});

async function judgedSync(nodeId) {
  const select = fixture.db.selectFrom('node_heartbeats').select('judged').where('node_id', '=', nodeId);
  return (await select.orderBy('received_at', 'desc').executeTakeFirstOrThrow()).judged.sync_status;
}

describe('heights', () => {
  async function bestOf(chain: string) {
    return fixture.db.selectFrom('chain_heights').selectAll().where('chain_profile_id', '=', chain).executeTakeFirst();
  }

  async function beat(nodeId: string, agent: WireAgent, height: number, times: number): Promise<void> {
    agent.heartbeat(withMetrics({ height, catching_up: 0 }));
    await stored(nodeId, times);
  }

  it('raise the chain’s height, and when it grew, once a second node has reached it', async () => {
    const one = await connectedNode('heights');
    const two = await connectedNode('heights');
    await beat(one.nodeId, one.agent, 100, 1);
    const first = await bestOf('heights');
    await beat(two.nodeId, two.agent, 90, 1);
    await beat(one.nodeId, one.agent, 100, 2);
    expect(await bestOf('heights')).toEqual(first);
    await beat(two.nodeId, two.agent, 9000, 2);
    expect(await bestOf('heights')).toMatchObject({ best_height: 100, confirmed: false });
    await beat(one.nodeId, one.agent, 101, 3);
    const grown = await bestOf('heights');
    expect(grown).toMatchObject({ best_height: 101, confirmed: true });
    expect(grown?.grew_at.getTime()).toBeGreaterThan(first?.grew_at.getTime() ?? 0);
  });

  it('of one node among three neither move the chain nor stall the others, and are reported', async () => {
    const [a, b, liar] = [await connectedNode('liar'), await connectedNode('liar'), await connectedNode('liar')];
    for (const { nodeId, agent } of [a, b, liar]) await beat(nodeId, agent, 100, 1);
    const longAgo = { height_grew_at: new Date(Date.now() - 120_000) };
    await fixture.db.updateTable('nodes').set(longAgo).where('chain_profile_id', '=', 'liar').execute();
    await beat(liar.nodeId, liar.agent, 5000, 2);
    await beat(a.nodeId, a.agent, 100, 2);
    expect([(await bestOf('liar'))?.best_height, await judgedSync(a.nodeId)]).toEqual([100, 'synced']);

    const loop = heightDisagreements(fixture);
    const incidents = () => fixture.db.selectFrom('incidents').selectAll().where('node_id', '=', liar.nodeId).execute();
    await loop.run(new Date(Date.now() - 61_000));
    expect(await incidents()).toEqual([]);
    await loop.run(new Date());
    const summary = expect.stringContaining('reports height 5000 instead of 100');
    expect(await incidents()).toMatchObject([{ category: 'node_disagrees', status: 'open', summary }]);
    await beat(liar.nodeId, liar.agent, 100, 3);
    await loop.run(new Date());
    expect(await incidents()).toMatchObject([{ status: 'resolved' }]);
  });

  it('mark a node as stalled if its chain advances without it, but not if the chain has halted', async () => {
    const ahead = await connectedNode('stalls');
    const stuck = await connectedNode('stalls');
    await beat(ahead.nodeId, ahead.agent, 100, 1);
    await beat(stuck.nodeId, stuck.agent, 50, 1);
    const longAgo = { height_grew_at: new Date(Date.now() - 120_000) };
    await fixture.db.updateTable('nodes').set(longAgo).where('chain_profile_id', '=', 'stalls').execute();
    await beat(ahead.nodeId, ahead.agent, 101, 2);
    await beat(stuck.nodeId, stuck.agent, 50, 2);
    expect((await nodeRow(stuck.nodeId)).sync_status).toBe('stalled');
    expect((await nodeRow(ahead.nodeId)).sync_status).toBe('synced');
    const halted = { grew_at: new Date(Date.now() - 60_000) };
    await fixture.db.updateTable('chain_heights').set(halted).where('chain_profile_id', '=', 'stalls').execute();
    await beat(stuck.nodeId, stuck.agent, 50, 3);
    // Health checks do not blame the node for a halt, but the fleet does not call it synced.
    expect([await judgedSync(stuck.nodeId), (await nodeRow(stuck.nodeId)).sync_status]).toEqual(['synced', 'stalled']);
  });
});

describe('the running version is identified when it is first seen', () => {
  it('at hello, and when another checksum appears, and not with every heartbeat', async () => {
    const { nodeId, credential } = await fixture.joinedNode();
    const [one, two] = [checksumOf('1'), checksumOf('2')];
    const agent = await fixture.agent(gateway.address, credential, {
      components: [componentReport({ runningChecksum: one })],
    });
    for (const runningChecksum of [one, one, '', two, two]) agent.heartbeat(componentReport({ runningChecksum }));
    await stored(nodeId, 5);
    expect(named).toEqual([`cometbft ${one}`, `cometbft ${two}`]);
  });

  it('and again until that is no longer put off, as it is in maintenance', async () => {
    putOff = 2;
    const { nodeId, credential } = await fixture.joinedNode();
    const report = componentReport({ runningChecksum: checksumOf('1') });
    const agent = await fixture.agent(gateway.address, credential, { components: [report] });
    for (let beat = 0; beat < 5; beat++) agent.heartbeat(report);
    await stored(nodeId, 5);
    expect(named).toHaveLength(3);
  });
});

it('a component that the agent no longer has is dropped at its next hello', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const components = [componentReport(), componentReport({ binaryName: 'signer' })];
  await fixture.agent(gateway.address, credential, { components });
  await fixture.agent(gateway.address, credential, { components: [componentReport({ binaryName: 'signer' })] });
  await eventually(async () => {
    const rows = await fixture.db
      .selectFrom('node_components')
      .select('binary_name')
      .where('node_id', '=', nodeId)
      .execute();
    expect(rows).toEqual([{ binary_name: 'signer' }]);
  });
});

it.each([
  ['a version that is cut in the middle of a character', { reportedVersion: `${'v'.repeat(49)}🚀` }],
  ['NUL in the name of a file', { configChecksums: { 'a\0b': 'sha256:0' } }],
  ['a kind of artifact that only a newer agent knows', { artifactKind: Number(99) }],
])('one agent’s malformed report does not lose the heartbeats of others: %s', async (_, odd) => {
  const own = await fixture.gateway();
  const [strange, plain] = [await fixture.joinedNode(), await fixture.joinedNode()];
  (await fixture.agent(own.address, strange.credential)).heartbeat(componentReport(odd));
  (await fixture.agent(own.address, plain.credential)).heartbeat();
  await stored(plain.nodeId, 1);
  await stored(strange.nodeId, 1);
});

it('a heartbeat that the database rejects is dropped, so that it does not block later ones', async () => {
  await fixture.database.pool.query(`alter table node_components add check (binary_name <> 'refused')`);
  const own = await fixture.gateway();
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent(own.address, credential);
  agent.heartbeat(componentReport({ binaryName: 'refused' }));
  const reported = await eventually(() => {
    const line = fixture.log.lines.find(({ fields }) => 'err' in fields && /check constraint/.test(String(fields.err)));
    expect(line).toBeDefined();
    return line;
  });
  expect(reported?.level).toBe('error');
  agent.heartbeat();
  await stored(nodeId, 1);
});
