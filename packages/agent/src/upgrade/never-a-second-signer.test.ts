import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it } from 'vitest';
import { writeStateJson } from '../host/record-file.ts';
import { signerWarning } from '../lifecycle/signer-warning.ts';
import { startService } from '../lifecycle/start-service.ts';
import { rulesFile } from '../lifecycle/state-file.ts';
import { stopService } from '../lifecycle/stop-service.ts';
import { AT_FORK, at, NAMED, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';

const { UPGRADE, COMPENSATE } = Operation;

describe('a validator whose key a standby has loaded', () => {
  it.each([
    ['a patch', NAMED],
    ['a fork', AT_FORK],
    ['a rollback', { ...NAMED, undoesAttemptId: 'earlier' }],
  ])('gets the files of %s, and neither that nor its undo starts it', async (_, fields) => {
    const { agent, host, fail, ban } = await validator();
    fail();
    await ban();
    const result = await agent.send(UPGRADE, fields);
    expect(result).toMatchObject({ ...STAYED_DOWN, stoppedBecause: 'standby has loaded the same validator key' });
    expect(host.installed).toBe(agent.target);
    expect(await agent.send(COMPENSATE, {})).toMatchObject({ outcome: Outcome.ROLLED_BACK, leftStopped: true });
    expect([agent.starts(), host.held]).toEqual([0, true]);
  });

  it('is not started if the standby takes over between the stop and the start', async () => {
    const { agent, ban } = await validator();
    expect(await agent.send(UPGRADE, {}, at('before:start_node', ban))).toMatchObject(STAYED_DOWN);
    expect(agent.starts()).toBe(0);
  });

  it.each([true, false])('needs --force for a start by hand (the standby is known to run: %s)', async (holderRuns) => {
    const { agent, stop, ban } = await validator();
    stop();
    await ban(holderRuns);
    const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
    const onProgress = () => Object.assign(agent, { clockAheadMs: 60_000 });
    const start = (force) =>
      startService(agent.service(), { purpose: 'by_hand', wanted: null, budgets, force, onProgress });
    await expect(start(false)).rejects.toMatchObject({ code: 'duplicate_key' });
    expect(agent.starts()).toBe(0);
    expect(await start(true)).toBe('running');
  });

  it.each([true, false])('says whether the ban is only the last word of the control plane: %s', async (isAway) => {
    const { agent, stop, ban } = await validator();
    stop();
    await ban();
    const rules = rulesFile(agent.stateDir);
    const onProgress = async () => {
      if (!isAway) await rules.write({ ...rules.read(), checkedKeys: [] });
      agent.clockAheadMs = 60_000;
    };
    const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
    const said = await startService(agent.service(), { purpose: 'by_hand', wanted: null, budgets, onProgress }).catch(
      String,
    );
    expect(said.includes('The control plane did not answer')).toBe(isAway);
  });

  it('is not stopped while it runs, because it could not be started again', async () => {
    const { agent, host, ban } = await validator();
    await ban();
    expect(await agent.send(UPGRADE, {})).toMatchObject({ errorCode: 'duplicate_key' });
    expect(host.journal).toEqual([]);
  });

  it.each([true, false])(
    'advises no stop on a report that may be outdated (the standby ran: %s)',
    async (holderRuns) => {
      const { agent, ban } = await validator();
      await ban(holderRuns);
      const { errorCode, errorMessage } = await agent.send(UPGRADE, {});
      expect(errorCode).toBe('duplicate_key');
      expect(errorMessage).toContain('check now whether standby runs. Only if both do, stop one');
    },
  );

  it('cannot be started by its service manager, and stays down when the standby stops', async () => {
    const { agent, host, fail, ban, liftBan } = await validator();
    fail();
    await ban();
    await agent.watch();
    expect(host.held).toBe(true);
    await liftBan();
    await agent.watch();
    expect(host.held).toBe(false);
    expect(await agent.send(UPGRADE, NAMED)).toMatchObject(STAYED_DOWN);
  });

  it('crosses its fork if a person has started it again while the control plane was away', async () => {
    const { agent, host, stop, ban } = await validator();
    host.shows = { autostart: 'disabled' };
    stop();
    await ban();
    await agent.watch();
    expect(host.held).toBe(false);
    host.wanted = true;
    host.spawn();
    await agent.watch();
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ runningChecksum: agent.target });
  });
});

describe('a person on the host is warned', () => {
  const warningOf = async (agent) => signerWarning(agent.service(), await agent.service().peek());

  it('of a stopped validator until it is disabled', async () => {
    const { agent, host, stop } = await validator();
    expect(await warningOf(agent)).toBeNull();
    stop();
    expect(await warningOf(agent)).toContain('still enabled');
    host.shows = { autostart: 'disabled' };
    expect(await warningOf(agent)).toBeNull();
  });

  it('of two signers, and then of none', async () => {
    const { agent, fail, ban, liftBan } = await validator();
    await ban();
    expect(await warningOf(agent)).toContain('Stop one of them now');
    fail();
    await agent.watch();
    expect(await warningOf(agent)).toBeNull();
    await liftBan();
    await agent.watch();
    expect(await warningOf(agent)).toMatch(/has stopped.*or only its agent is silent.*still signs/);
  });

  it('of a node that starts while the last one with its key is silent', async () => {
    const { agent, ban } = await validator();
    await ban(false);
    expect(await warningOf(agent)).toMatch(/standby .* was not seen to stop/);
  });

  it('by a forced start, that the other node returns with its host', async () => {
    const { agent, stop, ban } = await validator();
    stop();
    await ban(false);
    const said: string[] = [];
    const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
    const onProgress = (_, note) => said.push(note);
    await startService(agent.service(), { purpose: 'by_hand', force: true, wanted: null, budgets, onProgress });
    expect(said.join()).toMatch(/^Warning: standby .* when its host boots/);
  });
});

describe('a validator that has crashed', () => {
  it('is left untouched unless the plan named it', async () => {
    const { agent, host, fail } = await validator();
    expect(await agent.send(UPGRADE, {}, at('after:acquire_artifact', fail))).toMatchObject({ errorCode: 'node_down' });
    expect(host.journal).toEqual([]);
    expect(await agent.send(UPGRADE, { ...NAMED, attemptId: 'b' })).toMatchObject({ runningChecksum: agent.target });
  });

  it.each([
    ['stays down in a patch', NAMED, 0],
    ['is started if that was its halt for the fork', AT_FORK, 1],
  ])('and is not enabled %s', async (_, fields, starts) => {
    const { agent, host, fail } = await validator();
    fail();
    host.shows = { autostart: 'disabled' };
    await agent.send(UPGRADE, fields);
    expect([host.installed, agent.starts()]).toEqual([agent.target, starts]);
  });

  it.each([
    ['its unit declares', { declaredStop: 'status 129' }, 'exiting'],
    ['its log shows', {}, 'CRIT Doppelganger(s) detected  doppelganger_indices: [42]'],
  ])('by a safety stop that %s is started by no undo and no later upgrade', async (_, shows, line) => {
    const { agent, host, fail } = await validator();
    await agent.send(UPGRADE, {});
    Object.assign(fail(), { shows, log: [line] });
    expect((await agent.send(COMPENSATE, {}))?.stoppedBecause).toContain('stopped itself for safety');
    Object.assign(host, { shows: {}, log: [] });
    expect(await agent.send(UPGRADE, { ...NAMED, attemptId: 'b' })).toMatchObject(STAYED_DOWN);
    expect(agent.starts()).toBe(1);
  });
});

describe('a node that its operator', () => {
  it('stops during the download gets its files and stays down', async () => {
    const { agent, stop } = await validator();
    expect(await agent.send(UPGRADE, {}, at('after:acquire_artifact', stop))).toMatchObject(STAYED_DOWN);
    expect(agent.starts()).toBe(0);
  });

  it.each([
    ['a patch', {}],
    ['a fork', AT_FORK],
  ])('stops while its start is watched keeps the release of %s, which is still to be checked', async (_, fields) => {
    const { agent, host, stop } = await validator();
    const spawn = host.spawn.bind(host);
    host.spawn = () => {
      spawn();
      queueMicrotask(stop);
    };
    expect(await agent.send(UPGRADE, fields)).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
    expect([host.installed, host.held, agent.starts()]).toEqual([agent.target, false, 1]);
  });

  it('stops during the health check is not started by the undo', async () => {
    const { agent, stop } = await validator();
    await agent.send(UPGRADE, {});
    stop();
    expect(await agent.send(COMPENSATE, {})).toMatchObject({ outcome: Outcome.ROLLED_BACK, leftStopped: true });
    expect(agent.starts()).toBe(1);
  });

  it('stops with stop-node while the upgrade holds it stays down', async () => {
    const { agent } = await validator();
    const stopNode = () => stopService(agent.service(), { purpose: 'by_hand', signal: AbortSignal.timeout(60_000) });
    expect(await agent.send(UPGRADE, {}, at('before:start_node', stopNode))).toMatchObject(STAYED_DOWN);
  });

  it('disables during a migration stays down', async () => {
    const { agent, host } = await validator();
    const disable = () => {
      agent.clockAheadMs = 5_000;
      host.shows = { autostart: 'disabled' };
    };
    expect(await agent.send(UPGRADE, {}, at('after:install_artifact', disable))).toMatchObject(STAYED_DOWN);
  });

  it('starts during the download runs afterwards', async () => {
    const { agent, host, stop } = await validator();
    stop();
    const start = () => Object.assign(host, { wanted: true }).spawn();
    const result = await agent.send(UPGRADE, {}, at('after:acquire_artifact', start));
    expect(result).toMatchObject({ leftStopped: false, runningChecksum: agent.target });
  });
});

it.each([
  ['a key file', 'AA', 'key_unconfirmed'],
  ['keys that cannot be read, with a warning', null, 'running'],
])('a start by hand does not rely on an earlier word of the control plane: %s', async (_, key, expected) => {
  const { agent, stop } = await validator();
  agent.keys = { follow: async () => undefined, newKey: async () => null, nextKeys: async () => key && [key] };
  await rulesFile(agent.stateDir).write({ validator: true, bans: [], checkedKeys: ['AA'] });
  stop();
  const said = [];
  const onProgress = (_, note) => said.push(note) && Object.assign(agent, { clockAheadMs: 60_000 });
  const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
  const start = startService(agent.service(), {
    purpose: 'by_hand',
    wanted: null,
    budgets,
    onProgress,
    needsKeyCheck: true,
  });
  expect([await start.catch(({ code }) => code), said.join().includes('Warning')]).toEqual([expected, key === null]);
});

it.each(['by_hand', 'upgrade'])('a stop calls off a start that waits for the control plane: %s', async (purpose) => {
  const { agent, stop } = await validator();
  stop();
  let stopped = Promise.resolve();
  const onProgress = () => {
    stopped = stopService(agent.service(), { purpose, signal: AbortSignal.timeout(60_000) }).then(() =>
      rulesFile(agent.stateDir).write({ validator: true, bans: [], checkedKeys: [''] }),
    );
  };
  const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
  const start = startService(agent.service(), { purpose: 'by_hand', wanted: null, budgets, onProgress });
  await expect(start).rejects.toThrow('called off');
  await stopped;
  expect(agent.starts()).toBe(0);
});

describe('the state of an agent that stored no run intent', () => {
  it.each([true, false])('shows whether its unfinished upgrade starts the node: %s', async (wasRunning) => {
    const { agent, stop } = await validator();
    if (!wasRunning) stop();
    const forget = () => rm(join(agent.stateDir, 'run-intent'), { recursive: true });
    expect(await agent.send(UPGRADE, {}, at('before:start_node', forget))).toMatchObject({ leftStopped: !wasRunning });
    expect(agent.starts()).toBe(Number(wasRunning));
  });

  it('shows that stop-node was used on a halted node', async () => {
    const { agent, stop } = await validator();
    stop().shows = { exited: true };
    await writeStateJson(join(agent.stateDir, 'stopped', 'node.json'), { atMs: Date.now() });
    await agent.watch();
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject(STAYED_DOWN);
  });
});

describe('an upgrade that is resumed after a failover', () => {
  async function resumedAfter(point) {
    const { agent, ban, fail } = await validator();
    await agent.dieAt(point, UPGRADE, {});
    if (agent.starts() > 0) fail();
    await ban();
    const result = await agent.resume();
    return { result, starts: agent.starts() };
  }

  it('is not started again, but gets a health check if its release has run', async () => {
    expect(await resumedAfter('after:start_node')).toMatchObject({ result: { leftStopped: false }, starts: 1 });
  });

  it('needs none if it has not', async () => {
    expect(await resumedAfter('before:start_node')).toMatchObject({ result: STAYED_DOWN, starts: 0 });
  });
});
