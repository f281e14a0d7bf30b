import { readFileSync } from 'node:fs';
import { Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { describe, expect, it, vi } from 'vitest';
import { bootId } from '../host/process-table.ts';
import { oneAtATime } from '../host/timers.ts';
import { AT_FORK, NAMED, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';
import { ServiceWatch } from './service-watch.ts';

const { UPGRADE } = Operation;
const silent = pino({ level: 'silent' });

/**
 * A person has started a standby. The control plane, which has not seen it with the key yet, repeats its ban.
 * @param wasBusy the agent saw neither the stop nor the start, as during a download
 */
async function bannedAfterItsStart({ holderRuns = false, holderSeenMsAgo = 20_000, wasBusy = false } = {}) {
  const scene = await validator();
  const { agent, host } = scene;
  const service = agent.service();
  const uptimeMs = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000;
  host.shows = { ...host.shows, mainPidStartedAt: Math.round((uptimeMs - 5_000) / 10) };
  const state = wasBusy ? 'run' : 'stopped';
  await service.parts.intent.write({ state, sinceMs: 0, wasEnabled: true, bootId: await bootId() });
  if (!wasBusy) await agent.watch();
  const ban = { binaryName: 'node', holder: 'old', holderRuns, holderSeenMsAgo };
  new ServiceWatch(agent.stateDir, silent).onRules({ validator: true, bans: [ban] });
  await vi.waitFor(() => expect(service.ban).not.toBeNull());

  const reboot = async () => {
    await service.parts.intent.write({ ...(await service.stored()), bootId: 'earlier' });
    const next = new ServiceWatch(agent.stateDir, silent);
    vi.spyOn(next, 'firstContact').mockResolvedValue(false);
    await next.checkBoot(service, oneAtATime());
  };
  return { ...scene, reboot };
}

describe.each([
  ['has crashed', false],
  ['has just lost its power', true],
])('a standby that was started after its validator %s, and has lost the control plane since,', (_, holderRuns) => {
  it('crosses its fork', async () => {
    const { agent } = await bannedAfterItsStart({ holderRuns });
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ runningChecksum: agent.target });
  });

  it('keeps running after a reboot', async () => {
    const { host, reboot } = await bannedAfterItsStart({ holderRuns });
    await reboot();
    expect(host.process).not.toBeNull();
  });

  it('is not locked when it crashes', async () => {
    const { agent, host, fail } = await bannedAfterItsStart({ holderRuns });
    fail();
    await agent.watch();
    expect(host.held).toBe(false);
  });

  it('is not started by a patch after a crash, because it may never have loaded the key', async () => {
    const { agent, fail } = await bannedAfterItsStart({ holderRuns });
    fail();
    expect(await agent.send(UPGRADE, NAMED)).toMatchObject(STAYED_DOWN);
  });
});

describe.each([true, false])('a standby that took over while its agent was busy (holder runs: %s)', (holderRuns) => {
  it('crosses a fork that comes before the next look at it', async () => {
    const { agent } = await bannedAfterItsStart({ holderRuns, wasBusy: true });
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ runningChecksum: agent.target });
  });

  it('crosses a later fork, at which it exits', async () => {
    const { agent, fail } = await bannedAfterItsStart({ holderRuns, wasBusy: true });
    await agent.watch();
    fail();
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ runningChecksum: agent.target });
  });

  it('keeps running after a reboot', async () => {
    const { agent, host, reboot } = await bannedAfterItsStart({ holderRuns, wasBusy: true });
    await agent.watch();
    await reboot();
    expect(host.process).not.toBeNull();
  });

  it('stays down at its fork if the other node was seen after its start', async () => {
    const { agent } = await bannedAfterItsStart({ holderRuns, wasBusy: true, holderSeenMsAgo: 0 });
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject(STAYED_DOWN);
  });
});

describe.each([true, false])(
  'a node that was started before the other was last seen (which runs: %s)',
  (holderRuns) => {
    it('stays down at its fork', async () => {
      const { agent } = await bannedAfterItsStart({ holderRuns, holderSeenMsAgo: 0 });
      expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject(STAYED_DOWN);
    });

    it('is stopped after a reboot', async () => {
      const { host, reboot } = await bannedAfterItsStart({ holderRuns, holderSeenMsAgo: 0 });
      await reboot();
      expect(host.process).toBeNull();
    });
  },
);

it('a start with its own key is no takeover, so a standby that gets the key afterwards is stopped at boot', async () => {
  const { agent, host, reboot } = await bannedAfterItsStart();
  agent.keys = { follow: async () => undefined, newKey: async () => 'AA' };
  await agent.watch();
  await reboot();
  expect(host.process).toBeNull();
});
