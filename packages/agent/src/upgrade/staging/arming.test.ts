import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it, onTestFinished } from 'vitest';
import { ConfigAgent } from '../../testing/upgrade/config-agent.ts';

const activation = { height: 500n, planName: 'v2' };

it.for([
  ['left alone', true],
  ['started and stopped', false],
  ['stopped with stop-node', false],
] as const)(
  'a node that a failed fork left down, and that was %s, is started by the fix: %s',
  async ([since, starts]) => {
    const agent = await ConfigAgent.create({});
    onTestFinished(() => agent.dispose());
    const { host } = agent;
    for (const checksum of [agent.target, host.installed]) host.behaviours.set(checksum, 'crashes');
    expect(await agent.send(Operation.UPGRADE, { activation })).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK });
    host.behaviours.clear();
    if (since === 'started and stopped') {
      host.wanted = true;
      host.spawn();
      await agent.watch();
    }
    host.wanted = false;
    host.process = null;
    if (since === 'stopped with stop-node') await agent.service().set('stopped');
    expect(await agent.send(Operation.UPGRADE, { attemptId: 'fixed', activation })).toMatchObject({
      leftStopped: !starts,
    });
    expect(host.process !== null).toBe(starts);
  },
);

it('arms a node for a fork although its port has moved', async () => {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  agent.differences.push({ text: 'the port has moved', breaks: 'health', port: 26657 });
  expect(await agent.send(Operation.STAGE, { healthProbes: {} })).toMatchObject({ errorCode: 'host_changed' });
  expect(await agent.send(Operation.STAGE, { healthProbes: {}, activation })).toMatchObject({
    outcome: Outcome.COMPLETED,
  });
});
