import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ConfigAgent, type Fields } from '../../testing/upgrade/config-agent.ts';

const PATH = '/etc/node/app.toml';
const appToml = (height: number) => `halt-height = ${height} # why\nhalt-time = 0\n`;
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };

const staged = (height = 500): Fields => ({
  haltConfig: { path: PATH, format: 'toml', keys: [{ key: 'halt-height', valueJson: `${height}` }] },
});
const armed = (height = 500): Fields => ({ ...staged(height), activation: { height: BigInt(height) } });

let agent: ConfigAgent;
beforeEach(async () => {
  agent = await ConfigAgent.create({ [PATH]: appToml(0) });
});
afterEach(() => agent.dispose());

/** The node has read the file at its latest start. */
function expectRunning(height: number, starts: number): void {
  expect([agent.host.process?.configs, agent.starts()]).toEqual([`${PATH}=${appToml(height)}`, starts]);
  expect([agent.host.configs.get(PATH), agent.host.held]).toEqual([appToml(height), false]);
}

it('is set with one restart when the node is armed, and cleared by the swap', async () => {
  await agent.send(Operation.STAGE, staged());
  expectRunning(0, 0);
  for (const fields of [armed(), armed(), staged(), armed()]) {
    expect(await agent.send(Operation.STAGE, fields)).toMatchObject(COMPLETED);
    expectRunning(500, 1);
  }
  expect(await agent.send(Operation.UPGRADE, staged())).toMatchObject({ ...COMPLETED, runningChecksum: agent.target });
  expectRunning(0, 2);
});

it('is cleared with one restart by a cancel', async () => {
  await agent.send(Operation.STAGE, armed());
  await agent.send(Operation.UNSTAGE, staged());
  expect(await agent.send(Operation.UNSTAGE, staged())).toMatchObject(COMPLETED);
  expectRunning(0, 2);
});

it('stays for the old binary after a failed swap, and a fixed release needs no restart', async () => {
  agent.host.behaviours.set(agent.target, 'crashes');
  await agent.send(Operation.STAGE, armed());
  expect(await agent.send(Operation.UPGRADE, staged())).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(await agent.send(Operation.STAGE, { ...armed(), attemptId: 'fixed' })).toMatchObject(COMPLETED);
  expectRunning(500, 3);
});

it('stays after a cancel if the node has halted', async () => {
  await agent.send(Operation.STAGE, armed());
  agent.host.log.push('ERR CONSENSUS FAILURE!!! err="halt per configuration height 500 time 0"');
  expect(await agent.send(Operation.UNSTAGE, staged())).toMatchObject(COMPLETED);
  expectRunning(500, 1);
});

it('moves to the height of a newer rollout, which a late cancel of the older one leaves alone', async () => {
  await agent.send(Operation.STAGE, armed());
  await agent.send(Operation.STAGE, { ...armed(600), attemptId: 'newer' });
  await agent.send(Operation.UNSTAGE, staged());
  expectRunning(600, 2);
  await agent.send(Operation.UNSTAGE, { ...staged(600), attemptId: 'newer' });
  expectRunning(0, 3);
});

it('does not start a node that somebody stopped', async () => {
  Object.assign(agent.host, { wanted: false, process: null });
  expect(await agent.send(Operation.STAGE, armed())).toMatchObject(COMPLETED);
  expect([agent.host.configs.get(PATH), agent.starts()]).toEqual([appToml(500), 0]);
});

it.each(['after:write_configs', 'after:stop_node', 'after:start_node'])(
  'survives a crash of the agent at %s',
  async (point) => {
    await agent.crashAt(point, Operation.STAGE, armed());
    expectRunning(500, 1);
    await agent.crashAt(point, Operation.UNSTAGE, staged());
    expectRunning(0, 2);
  },
);

it.each([
  ['moniker = "config.toml"\n', 'the file has no such key'],
  [appToml(400), 'it holds another height'],
])('is refused for %j', async (content, why) => {
  agent.host.configs.set(PATH, content);
  expect(await agent.send(Operation.STAGE, armed())).toMatchObject({
    errorCode: 'config_edit_refused',
    errorMessage: expect.stringContaining(`halt-height cannot be set in ${PATH}: ${why}`),
  });
  expect([agent.host.configs.get(PATH), agent.starts()]).toEqual([content, 0]);
});
