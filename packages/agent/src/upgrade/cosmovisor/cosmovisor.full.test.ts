import { join } from 'node:path';
import { HookPoint, LinkPolicy, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, test, vi } from 'vitest';
import { CosmovisorHost, PLAN, release } from '../../testing/cosmovisor-host.ts';

vi.setConfig({ testTimeout: 120_000 });

const DIRECTORY = 'upgrades/v2%20final';
const BINARY = `cosmovisor/${DIRECTORY}/bin/chaind`;
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const BY_COSMOVISOR = ['kill', 'backup', 'backup done', 'switch', 'start v2 old'];
const fork = { height: BigInt(PLAN.height), planName: PLAN.name };
const replacing = (releaseName: string) => ({ linkPolicy: LinkPolicy.REPLACE, releaseName });

let node: CosmovisorHost;

const recordedPlan = async () => JSON.parse((await node.read('cosmovisor/current/upgrade-info.json')) ?? 'null');

describe('at a plan', () => {
  test('an agent that was down checks the result and stops nothing; patches and rollbacks keep the plan', async () => {
    node = await CosmovisorHost.start();
    await node.arm('v2');
    await node.host.stopAgent();
    await node.reachPlan();
    await node.untilEvent('start v2 old');
    await node.host.startAgent();
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    expect(await node.send(Operation.UPGRADE, 'v2.1', replacing('v2.1'))).toMatchObject(COMPLETED);
    expect([await node.current(), await recordedPlan()]).toEqual(['upgrades/v2.1', PLAN]);
    expect(await node.send(Operation.UPGRADE, 'v1', replacing(''))).toMatchObject(COMPLETED);
    expect(await node.events()).toEqual([...BY_COSMOVISOR, 'stop v2', 'start v2.1 old', 'stop v2.1', 'start v1 old']);
  });

  test('the node is started when Cosmovisor exits after its switch, in a directory that keeps its case', async () => {
    node = await CosmovisorHost.start({ DAEMON_RESTART_AFTER_UPGRADE: 'false', COSMOVISOR_DISABLE_RECASE: 'true' });
    await node.arm('v2');
    await node.reachPlan();
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    expect([await node.current(), await node.events()]).toEqual(['upgrades/V2%20Final', BY_COSMOVISOR]);
  });

  test('configs and hooks come after the backup and before the first start of the new binary', async () => {
    node = await CosmovisorHost.start();
    await node.arm('v2', {
      configFiles: [{ path: join(node.home, 'config/app.toml'), content: Buffer.from('new') }],
      hooks: [
        {
          name: 'migrate',
          point: HookPoint.AFTER_INSTALL,
          command: ['{binary}', '-c', `echo hook >> ${node.home}/events`],
          timeoutMs: 30_000,
        },
      ],
    });
    expect(await node.read(BINARY)).toBeNull();
    await node.reachPlan();
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    const events = await node.events();
    expect(events.slice(0, 4)).toEqual(['kill', 'backup', 'backup done', 'binary not present']);
    expect(events.slice(events.indexOf('hook'))).toEqual(['hook', 'start v2 new']);
    expect([await node.current(), await recordedPlan()]).toEqual([DIRECTORY, PLAN]);
  });

  test.each([
    ['the agent', false],
    ['the operator', true],
  ])('a fixed binary follows a broken one that %s placed, at once', async (_, byOperator) => {
    node = await CosmovisorHost.start();
    if (byOperator) await node.write(BINARY, await release('broken'));
    await node.arm('broken');
    await node.reachPlan();
    expect(await node.swapOf('broken')).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK, errorCode: 'start_failed' });
    expect(await node.current()).toBe(DIRECTORY);
    const before = await node.events();
    await node.arm('v2');
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    expect([await node.current(), await node.events()]).toEqual([DIRECTORY, [...before, 'start v2 old']]);

    expect(await node.send(Operation.UPGRADE, 'v2-fixed', { fork, ...replacing('v2') })).toMatchObject(COMPLETED);
    expect([await node.current(), (await node.events()).at(-1)]).toEqual([DIRECTORY, 'start v2-fixed old']);
  });
});

describe("Cosmovisor's own setup", () => {
  const RETRIES_ONCE = 'echo pre-upgrade >> events; [ -e tried ] || { touch tried; exit 31; }';

  test.each([
    ['1.5', ['kill', 'backup', 'backup done', 'switch']],
    ['1.7', ['stop v1']],
  ])(
    'with a failing status, staging warns, and the fork is crossed with pre-upgrade under %s',
    async (version, first) => {
      node = await CosmovisorHost.start({ STAND_IN_VERSION: version, DAEMON_PREUPGRADE_MAX_RETRIES: '1' });
      await node.write('status', 'echo connection refused; exit 1');
      await node.write('pre-upgrade', RETRIES_ONCE);
      expect((await node.arm('v2')).steps.at(-1)?.errorMessage).toMatch(/connection refused.*client\.toml/);
      await node.reachPlan();
      expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
      expect(await node.events()).toEqual([...first, 'pre-upgrade', 'pre-upgrade', 'start v2 old']);
    },
  );

  test('a pre-upgrade that fails keeps the new binary from starting, and its changes to the data are undone', async () => {
    node = await CosmovisorHost.start();
    await node.write('pre-upgrade', 'echo half >> data/state; exit 30');
    await node.arm('v2', { checkpoint: { mode: 'auto', paths: ['data'] } });
    await node.reachPlan();
    expect(await node.swapOf('v2')).toMatchObject({ errorCode: 'hook_failed' });
    expect([await node.current(), await node.read('data/state')]).toEqual(['genesis', '']);
    expect(await node.events()).not.toContain('start v2 old');
  });

  test('the config file that it is given decides the directory, and how long the agent waits', async () => {
    node = await CosmovisorHost.start({}, undefined, "cosmovisor_disable_recase = true\ndaemon_shutdown_grace = '18s'");
    await node.arm('v2');
    await node.reachPlan();
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    expect([await node.current(), await node.events()]).toEqual(['upgrades/V2%20Final', BY_COSMOVISOR]);
  });

  test('an unused config.toml changes nothing, and the next plan of a batch is not taken for this one', async () => {
    node = await CosmovisorHost.start();
    await node.write('cosmovisor/config.toml', 'cosmovisor_disable_recase = true');
    await node.write('data/upgrade-info.json.batch', JSON.stringify([{ name: 'v3', height: 900 }]));
    await node.arm('v2');
    await node.host.stopAgent();
    await node.reachPlan();
    await node.untilEvent('start v2 old');
    await node.host.startAgent();
    expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
    expect(await node.read('data/upgrade-info.json')).toContain('v3');
    expect(await node.send(Operation.COMPENSATE, 'v2')).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect([await node.current(), await recordedPlan()]).toEqual(['genesis', { ...PLAN, name: 'v2 final' }]);
  });
});

describe('before the plan', () => {
  test('a patch does not mark a plan that was written ahead as applied', async () => {
    node = await CosmovisorHost.start();
    await node.write('data/upgrade-info.json', JSON.stringify(PLAN));
    expect(await node.send(Operation.UPGRADE, 'v1.1', replacing('v1.1'))).toMatchObject(COMPLETED);
    expect([await node.current(), await recordedPlan()]).toEqual(['v1.1', null]);
  });
});
