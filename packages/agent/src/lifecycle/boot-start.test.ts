import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { reportOn } from '../connection/component-report.ts';
import { bootId } from '../host/process-table.ts';
import { oneAtATime } from '../host/timers.ts';
import { ComponentProbes } from '../probes/component-probes.ts';
import { AT_FORK, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';
import { ServiceWatch } from './service-watch.ts';
import { startService } from './start-service.ts';

const THIS_BOOT = await bootId();
const BUDGETS = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
const NO_BAN = { validator: true, bans: [] };
const banBy = (holderRuns, holderSeenMsAgo = 0) => ({
  validator: true,
  bans: [{ binaryName: 'node', holder: 'standby', holderRuns, holderSeenMsAgo }],
});

/** A validator that its host has started at boot, before the agent. */
async function booted({ runsForMs = 0, intent = {}, shows = {} } = {}) {
  const scene = await validator();
  const { agent, host } = scene;
  const service = agent.service();
  const uptimeMs = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000;
  host.shows = { ...host.shows, mainPidStartedAt: Math.round((uptimeMs - runsForMs) / 10), ...shows };
  await service.parts.intent.write({ state: 'run', sinceMs: 0, wasEnabled: true, bootId: 'earlier', ...intent });
  const errors = [];
  const log = pino({ level: 'error' }, { write: (line) => errors.push(JSON.parse(line)) });
  const watch = new ServiceWatch(agent.stateDir, log);
  const inTurn = oneAtATime();
  return {
    ...scene,
    service,
    watch,
    inTurn,
    errors,
    hear: (rules) => watch.onRules(rules),
    /** Resolves when the component's queue is free for other work. */
    startAgent: () => watch.checkBoot(service, inTurn),
    follow: () => {
      const end = new AbortController();
      const following = watch.follow(service, inTurn, end.signal);
      onTestFinished(() => {
        end.abort();
        return following;
      });
    },
  };
}

describe('a validator that its host has started at boot', () => {
  it.each([true, false])('is stopped if a standby has taken over (which is known to run: %s)', async (holderRuns) => {
    const { host, service, hear, startAgent } = await booted();
    const started = startAgent();
    hear(banBy(holderRuns));
    await started;
    expect([host.process, host.held]).toEqual([null, holderRuns]);
    expect(await service.stored()).toMatchObject({ state: 'duplicate_key', detail: 'standby' });
  });

  it('is reported as such until somebody starts it', async () => {
    const { agent, host, service, hear, startAgent } = await booted();
    const { runtime, intent } = service.parts;
    const component = { binaryName: 'node', runtime, intent, probes: new ComponentProbes({}) };
    const reported = async () => (await reportOn(component, [], null)).report.stoppedAtBootMs;
    hear(banBy(false));
    await startAgent();
    await agent.watch();
    expect(await reported()).toBeGreaterThan(0n);
    Object.assign(host, { wanted: true }).spawn();
    await agent.watch();
    expect(await reported()).toBeUndefined();
  });

  it.each([
    ['has not run since the power loss', 1_000, false],
    ['has run and crashed since', 60_000, true],
  ])('stays down, and is reported only if it may have signed: a container that %s', async (_, laterMs, isReported) => {
    const startedAtMs = Date.now() - 3_600_000;
    const shows = { crashed: true, autostart: 'none', endedRunBeganAtMs: startedAtMs + laterMs };
    const { service, hear, startAgent } = await booted({ intent: { startedAtMs }, shows });
    hear(banBy(true));
    await startAgent();
    const { state, stoppedAtBootMs } = await service.stored();
    expect([state, stoppedAtBootMs !== undefined]).toEqual(['duplicate_key', isReported]);
  });

  it('is stopped although the ban ends when the control plane sees it with the key', async () => {
    const { host, hear, startAgent } = await booted();
    hear(banBy(false));
    hear(NO_BAN);
    await sleep(200);
    await startAgent();
    expect(host.process).toBeNull();
  });

  it('is stopped without the control plane if it has a ban on its disk', async () => {
    const { host, ban, startAgent } = await booted({ intent: { state: 'stopped' } });
    await ban(false);
    await startAgent();
    expect(host.process).toBeNull();
  });

  it('is stopped after a second boot too', async () => {
    const { host, startAgent } = await booted({ intent: { state: 'duplicate_key', detail: 'standby' } });
    await startAgent();
    expect(host.process).toBeNull();
  });

  it('is stopped once its runtime answers', async () => {
    const { host, service, hear, startAgent, follow } = await booted();
    const failing = vi.spyOn(service.parts.runtime, 'status').mockRejectedValue(new Error('Docker is not up yet'));
    hear(banBy(false));
    await startAgent();
    expect(host.process).not.toBeNull();
    failing.mockRestore();
    follow();
    await vi.waitFor(() => expect(host.process).toBeNull(), 10_000);
  });

  it.each(['hold', 'stop'])('is stopped although its %s fails at first, which is logged as an error', async (call) => {
    const { host, service, errors, hear, startAgent, follow } = await booted({ runsForMs: 2_000 });
    const failing = vi.spyOn(service.parts.runtime, call).mockRejectedValue(new Error('Docker did not answer'));
    hear(banBy(true));
    await startAgent();
    const { stoppedAtBootMs } = await service.stored();
    expect(host.process).not.toBeNull();
    failing.mockRestore();
    follow();
    await vi.waitFor(async () => expect((await service.stored()).bootId).toBe(THIS_BOOT), 10_000);
    expect([host.process, host.held]).toEqual([null, true]);
    expect(await service.stored(), 'one stop is one incident').toMatchObject({ stoppedAtBootMs });
    expect(new Set(errors.map(({ err }) => err.message))).toEqual(new Set(['Docker did not answer']));
  });

  it('is stopped when the control plane answers late, also as a node of another type', async () => {
    const { host, service, hear, startAgent, follow } = await booted();
    await service.parts.rules.write({ validator: false, bans: [] });
    await startAgent();
    follow();
    await sleep(200);
    hear(banBy(false));
    await vi.waitFor(() => expect(host.process).toBeNull(), 10_000);
  });

  it('makes an answer of the control plane urgent until it has come', async () => {
    const { watch, hear, startAgent } = await booted();
    const started = startAgent();
    expect(watch.isAnswerUrgent()).toBe(true);
    hear(NO_BAN);
    await started;
    expect(watch.isAnswerUrgent()).toBe(false);
  });

  it('is stopped with its other units', async () => {
    const { host, hear, startAgent } = await booted({ shows: { companions: [{ unit: 'vc', wantedRunning: true }] } });
    hear(banBy(true));
    await startAgent();
    expect([host.process, host.held]).toEqual([null, false]);
  });

  it('is stopped if a control plane that has just returned hears of the standby only after its first answer', async () => {
    const { host, hear, startAgent, follow } = await booted();
    hear({ ...NO_BAN, reconnectingMs: 60_000 });
    void startAgent();
    hear(banBy(true));
    hear(NO_BAN);
    follow();
    await vi.waitFor(() => expect(host.process).toBeNull(), 10_000);
  });

  it('keeps running if the old host returns after the other agents have had time to reconnect', async () => {
    const { host, service, hear, startAgent, follow } = await booted();
    hear({ ...NO_BAN, reconnectingMs: 300 });
    await startAgent();
    follow();
    await vi.waitFor(async () => expect((await service.stored()).bootId).toBe(THIS_BOOT), 10_000);
    hear(banBy(true));
    await vi.waitFor(() => expect(service.ban).not.toBeNull());
    await startAgent();
    expect(host.process).not.toBeNull();
  });

  it('keeps running if the old host returns after the first answer', async () => {
    const { host, service, hear, startAgent } = await booted();
    hear(NO_BAN);
    await startAgent();
    hear(banBy(true));
    await vi.waitFor(() => expect(service.ban).not.toBeNull());
    await startAgent();
    expect(host.process).not.toBeNull();
  });
});

describe.each([
  ['has crashed', ({ fail }) => fail()],
  ['has exited', ({ host }) => Object.assign(host, { process: null, wanted: false, shows: { exited: true } })],
])('a validator that %s at its fork after a boot, while the other agents are reconnecting,', (_, halt) => {
  async function halted() {
    const scene = await booted();
    halt(scene);
    return { ...scene, swap: () => scene.inTurn(() => scene.agent.send(Operation.UPGRADE, AT_FORK)) };
  }

  it.each([
    ['', () => undefined],
    [
      ', although its runtime was not up at first',
      ({ service }) => void vi.spyOn(service.parts.runtime, 'status').mockRejectedValueOnce(new Error('not up')),
    ],
    [
      ', although the control plane came late too',
      ({ watch, startAgent }) => {
        vi.spyOn(watch, 'firstContact').mockResolvedValue(false);
        return startAgent();
      },
    ],
  ])('is not started beside a standby that reports late%s', async (_, before) => {
    const scene = await halted();
    const { hear, watch, startAgent, swap } = scene;
    await before(scene);
    if (!vi.isMockFunction(watch.firstContact)) void startAgent();
    hear({ ...NO_BAN, reconnectingMs: 600_000 });
    await vi.waitUntil(() => scene.service.parts.rules.read().checkedKeys);
    await sleep(50);
    const result = swap();
    await Promise.race([result, sleep(500)]);
    hear(banBy(true));
    expect(await result).toMatchObject(STAYED_DOWN);
  });

  it('crosses once they have had their time', async () => {
    const { agent, hear, startAgent, swap } = await halted();
    void startAgent();
    hear({ ...NO_BAN, reconnectingMs: 300 });
    expect(await swap()).toMatchObject({ runningChecksum: agent.target });
  });
});

it.each([
  ['only its agent has restarted', { bootId: THIS_BOOT }],
  ['its interrupted upgrade is going to ask for a confirmation', { state: 'restart' }],
])("a validator's work does not wait for the other agents if %s", async (_, intent) => {
  const { host, hear, startAgent } = await booted({ intent });
  if (intent.state) Object.assign(host, { process: null, wanted: false, held: true });
  hear({ ...NO_BAN, reconnectingMs: 3_600_000 });
  await expect(startAgent()).resolves.toBeUndefined();
});

it("a node's first reboot after it has joined is checked", async () => {
  const { agent, service, follow, startAgent } = await booted();
  await rm(join(agent.stateDir, 'run-intent'), { recursive: true });
  await startAgent();
  follow();
  await vi.waitFor(async () => expect((await service.stored()).bootId).toBe(THIS_BOOT), 10_000);
});

describe.each([
  [
    'start-node',
    ({ service }) =>
      startService(service, { purpose: 'by_hand', force: true, wanted: null, budgets: BUDGETS, onProgress: vi.fn() }),
  ],
  [
    'its service manager',
    ({ host, agent }) => {
      Object.assign(host, { wanted: true }).spawn();
      return agent.watch();
    },
  ],
])('a node that was started by %s while the control plane was away, and was then rebooted,', (_, start) => {
  it.each([
    ['keeps running if the other node was last seen before that', 60_000, true],
    ['is stopped if the other node was seen after that', 0, false],
  ])('%s', async (_, seenMsAgo, runs) => {
    const scene = await booted({ intent: { bootId: THIS_BOOT } });
    const { host, service, stop, hear, startAgent } = scene;
    stop();
    await start(scene);
    await service.parts.intent.write({ ...(await service.stored()), bootId: 'earlier' });
    await sleep(100);
    const started = startAgent();
    hear(banBy(true, seenMsAgo));
    await started;
    expect(host.process !== null).toBe(runs);
  });
});

it('a start at boot does not count as a takeover while the control plane is away', async () => {
  const { agent, host, hear, startAgent } = await booted({ intent: { state: 'stopped' } });
  await agent.watch();
  const started = startAgent();
  hear(banBy(true, 60_000));
  await started;
  expect(host.process).toBeNull();
});

describe('a banned node keeps running if', () => {
  it.each([
    ['only its agent has restarted', { intent: { bootId: THIS_BOOT } }],
    ['its agent has not seen an earlier boot', { intent: { bootId: undefined } }],
    ['its unit is disabled, so that somebody has started it', { shows: { autostart: 'disabled' } }],
    [
      'somebody has started it after a stop at an earlier boot',
      { intent: { state: 'duplicate_key', detail: 'standby', stoppedAtBootMs: 1 }, shows: { autostart: 'disabled' } },
    ],
    ['it has been running for long', { runsForMs: 3_600_000 }],
    ['its validator client has not started', { shows: { companions: [{ unit: 'vc', wantedRunning: false }] } }],
  ])('%s', async (_, how) => {
    const { host, hear, startAgent } = await booted(how);
    hear(banBy(false));
    await startAgent();
    expect(host.process).not.toBeNull();
  });

  it('a person has started it with --force before the agent was up', async () => {
    const { host, service, stop, hear, startAgent } = await booted();
    stop();
    await startService(service, {
      purpose: 'by_hand',
      force: true,
      wanted: null,
      budgets: BUDGETS,
      onProgress: vi.fn(),
    });
    hear(banBy(false));
    await startAgent();
    expect(host.process).not.toBeNull();
  });

  it('it was down after the boot, and a person has started it since', async () => {
    const { host, stop, watch, hear, startAgent } = await booted();
    vi.spyOn(watch, 'firstContact').mockResolvedValueOnce(false);
    stop();
    await startAgent();
    Object.assign(host, { wanted: true }).spawn();
    hear(banBy(false));
    await startAgent();
    expect(host.process).not.toBeNull();
  });

  it('it is a pod, and its agent has moved to another machine', async () => {
    const { host, service, hear, startAgent } = await booted();
    Object.assign(service.parts.runtime, { runtimeType: 'kubernetes' });
    hear(banBy(true));
    await startAgent();
    expect(host.process).not.toBeNull();
  });
});
