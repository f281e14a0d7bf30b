import { OneWay, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it, vi } from 'vitest';
import { signerWarning } from '../lifecycle/signer-warning.ts';
import { CrashRestarts } from '../lifecycle/start-again.ts';
import { rulesFile } from '../lifecycle/state-file.ts';
import { RuntimeError } from '../runtime/contract/runtime-adapter.ts';
import { AT_FORK, validator } from '../testing/upgrade/validator-scene.ts';

const { UPGRADE, CONFIRM, COMPENSATE } = Operation;

/** A validator whose new release exits at its first starts. */
async function exitsAtStart(times: number) {
  const scene = await validator();
  const { agent, host } = scene;
  let left = times;
  host.onStart = () => host.behaviours.set(agent.target, left-- > 0 ? 'crashes' : 'runs');
  const newStarts = () => host.journal.filter((line) => line === `start ${agent.target}`).length;
  return { ...scene, newStarts };
}

describe('a release that exits at its start', () => {
  it.each([
    ['a fork', AT_FORK],
    ['a height that all nodes switch at', { oneWay: OneWay.FORK }],
    ['a migration without a checkpoint', { oneWay: OneWay.DATA }],
  ])('is started again after %s', async (_, fields) => {
    const { agent, host } = await exitsAtStart(1);
    expect(await agent.send(UPGRADE, fields)).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
    expect(host.process?.checksum).toBe(agent.target);
  });

  it('is reported with its error although the next start has worked', async () => {
    const [once, never] = [await exitsAtStart(1), await exitsAtStart(0)];
    expect((await once.agent.send(UPGRADE, AT_FORK)).failedStart).toMatch(/panic: it crashed/);
    expect((await never.agent.send(UPGRADE, AT_FORK)).failedStart).toBe('');
  });

  it("is started again after a start that has met its service manager's own restart", async () => {
    const { agent, host } = await exitsAtStart(1);
    let starts = 0;
    agent.beforeCall = (method) => {
      if (method !== 'start' || ++starts !== 2) return;
      Object.assign(host, { held: false, wanted: true, gaveUp: false }).spawn();
      throw new RuntimeError('fence_violated', 'it is still stopping');
    };
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(host.process?.checksum).toBe(agent.target);
  });

  it('is undone at once where the old one can run', async () => {
    const { agent, newStarts } = await exitsAtStart(1);
    expect(await agent.send(UPGRADE, {})).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect(newStarts()).toBe(1);
  });

  it('fails at a fork after four starts, and the error says so', async () => {
    const { agent, newStarts } = await exitsAtStart(Number.POSITIVE_INFINITY);
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({
      errorCode: 'start_failed',
      errorMessage: expect.stringMatching(/panic: it crashed.*4 starts/),
    });
    expect(newStarts()).toBe(4);
  });

  it.each([
    ['has stopped itself for safety', ({ host }) => Object.assign(host.shows, { declaredStop: 'exit status 78' })],
    ['was replaced by its standby', ({ ban }) => ban()],
  ])('is not started again if its node %s', async (_, happen) => {
    const scene = await exitsAtStart(1);
    const { agent, host, newStarts } = scene;
    const { onStart } = host;
    host.onStart = (checksum) => {
      onStart(checksum);
      if (checksum === agent.target) happen(scene);
    };
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ errorCode: 'start_failed' });
    expect([newStarts(), host.process]).toEqual([1, null]);
  });

  it('is not started again if somebody has stopped it', async () => {
    const { agent, host, newStarts } = await exitsAtStart(1);
    const { onStart } = host;
    host.onStart = (checksum) => {
      onStart(checksum);
      host.wanted = checksum !== agent.target;
    };
    await agent.send(UPGRADE, AT_FORK);
    expect(newStarts()).toBe(1);
  });
});

it.each([
  ['is finished at a fork', AT_FORK, Outcome.COMPLETED],
  ['is undone where the old release can run', {}, Outcome.ROLLED_BACK],
])('a swap whose agent returns a day after its deadline %s', async (_, fields, outcome) => {
  const { agent } = await validator();
  await agent.dieAt('before:reload_daemon', UPGRADE, fields);
  agent.clockAheadMs = 24 * 3_600_000;
  expect(await agent.resume()).toMatchObject({ outcome });
});

describe('a release that crashes in its health check, under a service manager that gives up', () => {
  async function crashed(fields, isValidator = false) {
    const scene = await validator();
    const { agent, host, fail } = scene;
    await rulesFile(agent.stateDir).write({ validator: isValidator, bans: [] });
    agent.firstContact = async () => true;
    await agent.send(UPGRADE, fields);
    fail();
    const restarts = new CrashRestarts();
    /** Looks at the node now, and again after some seconds. @returns whether it runs then */
    const runsAfter = async (seconds: number) => {
      await restarts.follow(agent.service());
      agent.clockAheadMs += seconds * 1000;
      await restarts.follow(agent.service());
      return host.process !== null;
    };
    return { ...scene, runsAfter };
  }

  it('is started again at a fork, three times and ever later', async () => {
    const { runsAfter, fail } = await crashed(AT_FORK);
    for (const seconds of [2, 5, 15]) {
      expect([await runsAfter(seconds - 1.5), await runsAfter(1.5)]).toEqual([false, true]);
      fail();
    }
    expect(await runsAfter(600)).toBe(false);
  });

  it.each([
    ['where the old one can run', {}, () => undefined],
    ['once its check has passed', AT_FORK, ({ agent }) => agent.send(CONFIRM, AT_FORK)],
    ['after its undo', AT_FORK, ({ agent, fail }) => agent.send(COMPENSATE, AT_FORK).then(fail)],
    ['a day later', AT_FORK, ({ agent }) => Object.assign(agent, { clockAheadMs: 25 * 3_600_000 })],
    ['after a stop by hand', AT_FORK, ({ agent }) => agent.service().set('stopped')],
    ['once it has been disabled', AT_FORK, ({ host }) => Object.assign(host.shows, { autostart: 'disabled' })],
  ])('stays down %s', async (_, fields, happen) => {
    const scene = await crashed(fields);
    await happen(scene);
    expect(await scene.runsAfter(30)).toBe(false);
  });

  it.each([
    ['confirms that its key is unused', { checkedKeys: ['key'] }, true],
    [
      'names a standby that signs',
      { bans: [{ binaryName: 'node', holder: 'b', holderRuns: true }] },
      'key_unconfirmed',
    ],
    ['does not answer', null, 'key_unconfirmed'],
  ])('is a validator whose control plane %s', async (_, answer, result) => {
    const { agent, host, runsAfter } = await crashed(AT_FORK, true);
    const runs = runsAfter(30).catch(({ code }) => code);
    await vi.waitUntil(() => agent.service().parts.intent.read()?.asksUntilMs, { timeout: 20_000 });
    expect(host.process).toBeNull();
    if (answer) await rulesFile(agent.stateDir).write({ validator: true, bans: [], ...answer });
    agent.clockAheadMs += 21_000;
    expect([await runs, host.process !== null]).toEqual([result, result === true]);
    expect((await agent.service().stored()).asksUntilMs).toBeUndefined();
  });

  it.each([
    ['a validator', true, expect.stringMatching(/has crashed.*control plane.*start-node node --force/)],
    ['no validator', false, null],
  ])('says on the host what its restart waits for, if it is %s', async (_, isValidator, warning) => {
    const service = (await crashed(AT_FORK, isValidator)).agent.service();
    expect(signerWarning(service, await service.peek())).toEqual(warning);
  });
});

describe('a node that the agent has seen running after it was disabled', () => {
  async function disabled(seconds: number, before?: object) {
    const scene = await validator();
    const { agent, host } = scene;
    await rulesFile(agent.stateDir).write({ validator: false, bans: [] });
    await (before ? agent.send(UPGRADE, before) : agent.service().observe());
    host.shows.autostart = 'disabled';
    await agent.service().observe();
    agent.clockAheadMs += seconds * 1000;
    await agent.service().observe();
    return scene;
  }

  it.each([2, 600])('is not started again if it dies %d s later in its check at a fork', async (seconds) => {
    const { agent, host, fail } = await disabled(seconds, AT_FORK);
    fail();
    const restarts = new CrashRestarts();
    await restarts.follow(agent.service());
    agent.clockAheadMs += 30_000;
    await restarts.follow(agent.service());
    expect(host.process).toBeNull();
  });

  it.each([
    [20, false, false],
    [600, false, true],
    [600, true, false],
  ])('dies %d s later in its check, as a validator: %s; the undo starts it: %s', async (seconds, signs, runs) => {
    const { agent, host, fail } = await disabled(seconds, {});
    await rulesFile(agent.stateDir).write({ validator: signs, bans: [] });
    fail();
    await agent.send(COMPENSATE, {});
    expect(host.process !== null).toBe(runs);
  });

  it('is upgraded, and started by the undo of a release that crashes', async () => {
    const { agent, host, fail } = await disabled(2);
    expect(await agent.send(UPGRADE, {})).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
    fail();
    await agent.send(COMPENSATE, {});
    expect(host.process).not.toBeNull();
  });

  it('crosses a fork for which it exits later', async () => {
    const { agent, host, fail } = await disabled(600);
    fail();
    await agent.send(UPGRADE, AT_FORK);
    expect(host.process?.checksum).toBe(agent.target);
  });
});
