import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { rulesFile } from '../../lifecycle/state-file.ts';
import { ConfigAgent } from '../../testing/upgrade/config-agent.ts';
import { StagedCommands } from '../staging/staged-commands.ts';

let agent: ConfigAgent;
let restart: { attemptId: string; restartPid: number };
const status = () => agent.service().parts.runtime.status();
beforeEach(async () => {
  agent = await ConfigAgent.create({});
  restart = { attemptId: 'reconnect', restartPid: (await status()).mainPid };
});
afterEach(() => agent.dispose());

it('restarts the named process once, on its release, and leaves the node armed', async () => {
  const { runningChecksum } = await status();
  await agent.send(Operation.STAGE, { activation: { height: 500n } });
  expect(await agent.send(Operation.UPGRADE, restart)).toMatchObject({
    attemptId: 'reconnect',
    outcome: Outcome.COMPLETED,
  });
  expect(await agent.send(Operation.UPGRADE, restart)).toMatchObject({ errorCode: 'superseded' });
  expect([agent.starts(), await status()]).toMatchObject([1, { runningChecksum, held: false }]);
  expect(await (await StagedCommands.open(agent.stateDir)).of('node')).toMatchObject({ attemptId: 'first' });
});

it('does not start a node that somebody has stopped', async () => {
  Object.assign(agent.host, { wanted: false, process: null });
  expect(await agent.send(Operation.UPGRADE, restart)).toMatchObject({ errorCode: 'superseded' });
  expect(agent.starts()).toBe(0);
});

it('does not reconnect a validator whose key another node has loaded', async () => {
  const bans = [{ binaryName: 'node', holder: 'standby', holderRuns: true }];
  await rulesFile(agent.stateDir).write({ validator: true, bans });
  expect(await agent.send(Operation.UPGRADE, restart)).toMatchObject({ errorCode: 'duplicate_key' });
  expect(agent.starts()).toBe(0);
});

it('brings the node back after a crash of the agent', async () => {
  await agent.crashAt('after:stop_node', Operation.UPGRADE, restart);
  expect([agent.starts(), await status()]).toMatchObject([1, { state: 'running', held: false }]);
});
