import { type Command, DriftPolicy } from '@hoodcloud/contracts/wire/agent-v1';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually } from '../../testing/gateway/eventually.ts';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import type { WireAgent } from '../../testing/gateway/wire-agent.ts';
import type { Gateway } from '../gateway.ts';

let fixture: GatewayFixture;
let gateway: Gateway;
let other: Gateway;
beforeAll(async () => {
  fixture = await GatewayFixture.create();
  gateway = await fixture.gateway({ redeliverAfterMs: 300 });
  other = await fixture.gateway({ redeliverAfterMs: 300 });
});
afterAll(() => fixture.dispose());

/** Waits until the agent has received the command the given number of times. */
function heardTimes(agent: WireAgent, times: number): Promise<Command[]> {
  return eventually(() => {
    const commands = agent.commands();
    if (commands.length < times) throw new Error(`heard ${commands.length} times`);
    return commands;
  });
}

it('delivers a command created while the stream is open, with its payload and remaining time', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent(gateway.address, credential);
  const payload = { binaryName: 'cometbft', targetVersion: 'v2', driftPolicy: DriftPolicy.FAIL };
  const { commandId, attemptId } = await fixture.command(nodeId, { payload, deadlineInMs: 60_000 });
  const command = await agent.command();
  expect(command).toMatchObject({ commandId, upgrade: { attemptId, ...payload } });
  expect(command.expiresInMs).toBeGreaterThan(50_000);
  expect(command.expiresInMs).toBeLessThanOrEqual(60_000);
});

it('delivers a command created before the agent connected', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const { commandId } = await fixture.command(nodeId);
  const agent = await fixture.agent(gateway.address, credential);
  expect((await agent.command()).commandId).toBe(commandId);
});

it.each([
  [['start_rules'], ['welcome', 'command', 'commandsSent', 'command']],
  [[], ['welcome', 'command', 'command']],
])('marks the end of the waiting commands only for an agent that knows the mark (%#)', async (capabilities, cases) => {
  const { nodeId, credential } = await fixture.joinedNode();
  await fixture.command(nodeId);
  const agent = await fixture.agent(gateway.address, credential, { capabilities });
  await heardTimes(agent, 2);
  expect(agent.heard.map(({ message }) => message.case).slice(0, cases.length)).toEqual(cases);
});

it('does not deliver the commands of other nodes or expired commands', async () => {
  const one = await fixture.joinedNode();
  const two = await fixture.joinedNode();
  await fixture.command(one.nodeId, { deadlineInMs: -1 });
  const agent = await fixture.agent(gateway.address, one.credential);
  const neighbour = await fixture.agent(gateway.address, two.credential);
  await fixture.command(two.nodeId);
  await neighbour.command();
  expect(agent.commands()).toEqual([]);
});

it('redelivers a command with the same ID until it is acknowledged', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent(gateway.address, credential);
  const { commandId } = await fixture.command(nodeId);
  const [first, second] = await heardTimes(agent, 2);
  expect([first?.commandId, second?.commandId]).toEqual([commandId, commandId]);
  if (first) agent.ack(first);
  await eventually(async () => expect((await fixture.commandRow(commandId)).status).toBe('acknowledged'));
  const { deliveries } = await fixture.commandRow(commandId);
  // A neighbour's command that is not acknowledged shows that the sweep has run past this one.
  const neighbour = await fixture.joinedNode();
  await fixture.agent(gateway.address, neighbour.credential);
  const { commandId: later } = await fixture.command(neighbour.nodeId);
  await eventually(async () => expect((await fixture.commandRow(later)).deliveries).toBeGreaterThan(1));
  expect((await fixture.commandRow(commandId)).deliveries).toBe(deliveries);
});

it('is delivered by another gateway when the first one dies before the acknowledgement', async () => {
  // Neither sweep comes in time to deliver the command again, however slow the machine is.
  const dying = await fixture.gateway({ redeliverAfterMs: 600_000 });
  const heir = await fixture.gateway({ redeliverAfterMs: 600_000 });
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent(dying.address, credential);
  const { commandId } = await fixture.command(nodeId);
  await agent.command();
  await dying.stop();
  const again = await fixture.agent(heir.address, credential);
  expect((await again.command()).commandId).toBe(commandId);
  expect((await fixture.commandRow(commandId)).deliveries).toBe(2);
});

it('goes to the newest stream only', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const old = await fixture.agent(gateway.address, credential);
  const young = await fixture.agent(other.address, credential);
  const { commandId } = await fixture.command(nodeId);
  expect((await young.command()).commandId).toBe(commandId);
  await old.ended();
  expect(old.commands()).toEqual([]);
});

it('that is too large is refused with a reason, and Temporal is notified', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent(gateway.address, credential);
  const configFiles = [{ path: '/etc/app.toml', content: new Uint8Array(5 * 1024 * 1024) }];
  const { commandId } = await fixture.command(nodeId, { payload: { configFiles } });
  await eventually(async () => expect((await fixture.commandRow(commandId)).outcome).toBe('refused'));
  const { result } = await fixture.commandRow(commandId);
  expect(result).toMatchObject({ error_code: 'payload_too_large', error_message: expect.stringMatching(/5\.0 MB/) });
  const reported = await fixture.db.selectFrom('engine_messages').where('activity_id', '=', commandId).execute();
  expect(reported).toHaveLength(1);
  expect(agent.commands()).toEqual([]);
  expect(agent.status).toBeNull();
});

it('that cannot be read does not block the commands of other nodes', async () => {
  const broken = await fixture.joinedNode();
  const sound = await fixture.joinedNode();
  const unread = await fixture.agent(gateway.address, broken.credential);
  const { commandId } = await fixture.command(broken.nodeId);
  await unread.command();
  const garbage = { payload: Buffer.from('0affffffff0f', 'hex'), status: 'pending' } as const;
  await fixture.db.updateTable('agent_commands').set(garbage).where('id', '=', commandId).execute();
  await eventually(() =>
    expect(fixture.log.lines).toContainEqual(expect.objectContaining({ message: 'a command could not be delivered' })),
  );
  const agent = await fixture.agent(gateway.address, sound.credential);
  const { commandId: wanted } = await fixture.command(sound.nodeId);
  expect((await agent.command()).commandId).toBe(wanted);
});
