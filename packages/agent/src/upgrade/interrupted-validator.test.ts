import { readFileSync } from 'node:fs';
import { ArtifactKind, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { signerWarning } from '../lifecycle/signer-warning.ts';
import { startService } from '../lifecycle/start-service.ts';
import { rulesFile } from '../lifecycle/state-file.ts';
import { followStartsInHold, stopService, whyStaysDown } from '../lifecycle/stop-service.ts';
import { AT_FORK, at, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';

const { UPGRADE, COMPENSATE } = Operation;
const BAN = { binaryName: 'node', holder: 'standby', holderRuns: true };

/** These change what the agent has stored about its last stop. */
const reboot = (stored) => ({ ...stored, seenInBootId: stored.seenInBootId && 'earlier' });
const anHourPasses = (stored) => ({ ...stored, sinceMs: stored.sinceMs - 3_600_000 });

function runsFor(host, ms) {
  const uptimeMs = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000;
  host.shows = { ...host.shows, mainPidStartedAt: Math.round((uptimeMs - ms) / 10) };
}

async function interrupted(meanwhile, point = 'after:install_artifact', fields = {}) {
  const { agent } = await validator();
  await agent.dieAt(point, UPGRADE, fields);
  const { intent } = agent.service().parts;
  await intent.write(meanwhile(intent.read()));
  return agent;
}

/** Does this once the agent asks about its key, and then lets the agent's time run out. */
function whenAsked(agent, act) {
  agent.firstContact = async () => true;
  let acting: unknown;
  const timer = setInterval(async () => {
    if (agent.service().parts.intent.read()?.asksUntilMs === undefined) return;
    clearInterval(timer);
    acting = act();
    await acting;
    agent.clockAheadMs = 600_000;
  }, 20);
  onTestFinished(async () => {
    clearInterval(timer);
    await acting; // it may still write to the directory that is removed next
  });
}

const answer = (agent, rules) =>
  whenAsked(agent, () => rulesFile(agent.stateDir).write({ validator: true, bans: [], ...rules }));

async function afterResume(agent) {
  const result = await agent.resume();
  const { state, asksUntilMs } = await agent.service().stored();
  expect(result).toMatchObject({ leftStopped: state !== 'run', stoppedAs: state === 'run' ? '' : state });
  expect(asksUntilMs).toBeUndefined();
  return [state, agent.starts()];
}

describe.each([
  ['whose host has booted in mid-upgrade', reboot],
  ['whose agent was dead for an hour in mid-upgrade', anHourPasses],
])('a validator %s', (_, meanwhile) => {
  it.each([
    ['confirms that its key is unused', { checkedKeys: [''] }, ['run', 1]],
    ['answers, but has not heard from every node', { checkedKeys: [] }, ['unconfirmed', 0]],
    ['names a standby', { checkedKeys: [], bans: [BAN] }, ['duplicate_key', 0]],
  ])('is started only on a confirmation: the control plane %s', async (_, rules, expected) => {
    const agent = await interrupted(meanwhile);
    answer(agent, rules);
    expect(await afterResume(agent)).toEqual(expected);
  });

  it.each([
    ['after:stop_node', {}],
    ['after:install_artifact', {}],
    ['after:install_artifact', AT_FORK],
  ])('is not started without a control plane (%s, %#)', async (point, fields) => {
    const agent = await interrupted(meanwhile, point, fields);
    whenAsked(agent, () => undefined);
    expect(await afterResume(agent)).toEqual(['unconfirmed', 0]);
  });

  it('does not rely on a confirmation from before', async () => {
    const agent = await interrupted(meanwhile);
    await rulesFile(agent.stateDir).write({ validator: true, bans: [], checkedKeys: [''] });
    whenAsked(agent, () => undefined);
    expect(await afterResume(agent)).toEqual(['unconfirmed', 0]);
  });

  it('gives up at the first word of a standby, so that a later stop of that standby does not start it', async () => {
    const agent = await interrupted(meanwhile);
    const rules = rulesFile(agent.stateDir);
    whenAsked(agent, async () => {
      await rules.write({ validator: true, bans: [BAN], checkedKeys: [] });
      await vi.waitFor(() => expect(agent.service().parts.intent.read()?.state).toBe('duplicate_key'), 10_000);
      await rules.write({ validator: true, bans: [], checkedKeys: [''] });
    });
    expect(await afterResume(agent)).toEqual(['duplicate_key', 0]);
  });

  it('stays stopped if a person stops it while the agent asks', async () => {
    const agent = await interrupted(meanwhile);
    whenAsked(agent, () => stopService(agent.service(), { purpose: 'by_hand', signal: AbortSignal.timeout(60_000) }));
    expect(await afterResume(agent)).toEqual(['stopped', 0]);
  });

  it('is not started by a command that works without the agent, and its preview says so', async () => {
    const agent = await interrupted(meanwhile);
    expect(await whyStaysDown(agent.service(), 'undo')).toContain('its upgrade was interrupted');
    const budgets = { startMs: 5_000, stableMs: 0, toleratedRestarts: 0 };
    expect(await startService(agent.service(), { purpose: 'undo', wanted: null, budgets })).toBe('left_down');
  });
});

describe('a validator that dies with its host before the agent has stopped it', () => {
  async function running(autostart) {
    const { agent, host, fail } = await validator();
    host.shows = { autostart };
    await agent.service().observe();
    const boot = () => agent.service().parts.intent.write(reboot(agent.service().parts.intent.read()));
    return { agent, host, fail, boot };
  }

  it.each([
    ['none', { checkedKeys: [] }, ['unconfirmed', 0]],
    ['disabled', { checkedKeys: [] }, ['unconfirmed', 0]],
    [undefined, { checkedKeys: [] }, ['unconfirmed', 0]],
    ['none', { checkedKeys: [''] }, ['run', 1]],
    ['enabled', { checkedKeys: [] }, ['unconfirmed', 0]],
  ])('needs a confirmation at its fork (%s, %j)', async (autostart, rules, expected) => {
    const { agent, fail, boot } = await running(autostart);
    await agent.dieAt('before:stop_node', UPGRADE, AT_FORK);
    fail();
    await boot();
    answer(agent, rules);
    expect(await afterResume(agent)).toEqual(expected);
  });

  it('needs one for an undo too', async () => {
    const { agent, fail, boot } = await running('none');
    await agent.send(UPGRADE, {});
    fail();
    await boot();
    answer(agent, { checkedKeys: [] });
    await agent.send(COMPENSATE, {});
    expect([(await agent.service().stored()).state, agent.starts()]).toEqual(['unconfirmed', 1]);
  });

  it.each([
    ['needs one if its old release has only replayed up to the fork since', 'run', 5_000, 0],
    ['needs none if it has run for minutes since', 'run', 150_000, 1],
    ['needs none if a person has started it since', 'stopped', 5_000, 1],
  ])('%s', async (_, state, runsForMs, starts) => {
    const { agent, host, fail, boot } = await running('enabled');
    await boot();
    await agent.service().set(state);
    runsFor(host, runsForMs);
    await agent.service().observe();
    fail();
    answer(agent, { checkedKeys: [] });
    await agent.send(UPGRADE, AT_FORK);
    expect(agent.starts()).toBe(starts);
  });

  it('needs one if its fork finds it in the middle of such a replay', async () => {
    const { agent, host, boot } = await running('enabled');
    await boot();
    runsFor(host, 5_000);
    answer(agent, { checkedKeys: [] });
    await agent.send(UPGRADE, AT_FORK);
    expect(agent.starts()).toBe(0);
  });

  it('needs none for a patch that finds it running', async () => {
    const { agent, host, boot } = await running('enabled');
    await boot();
    runsFor(host, 5_000);
    answer(agent, { checkedKeys: [] });
    await agent.send(UPGRADE, {});
    expect(agent.starts()).toBe(1);
  });

  it('is previewed as staying down if no agent runs that could ask', async () => {
    const { agent, fail, boot } = await running('enabled');
    fail();
    await boot();
    expect(await whyStaysDown(agent.service(), 'undo')).toContain('has not confirmed');
  });
});

describe('an undo that gives a validator back the key which its release had lost', () => {
  async function undo(rules, onDisk = 'AA') {
    const { agent } = await validator();
    await agent.send(UPGRADE, {});
    const allowed = [];
    agent.keys = {
      ...{ follow: async () => undefined, newKey: async () => null },
      ...{ lostKeys: () => ['AA'], nextKeys: async () => [onDisk] },
      startCheck: (confirmed = []) => void allowed.push(...confirmed),
    };
    answer(agent, rules);
    await agent.send(COMPENSATE, {});
    return [(await agent.service().stored()).state, allowed];
  }

  it.each([
    ['starts it if the key is unused', { checkedKeys: ['AA'] }, ['run', ['AA']]],
    ['leaves it down without a confirmation', { checkedKeys: [] }, ['unconfirmed', []]],
    ['leaves it down if a standby has taken over', { checkedKeys: [], bans: [BAN] }, ['duplicate_key', []]],
  ])('%s', async (_, rules, expected) => {
    expect(await undo(rules)).toEqual(expected);
  });

  it.each(['undo', 'attempt'])('is previewed as staying down if no agent runs that could ask (%s)', async (kind) => {
    const { agent } = await validator();
    await agent.send(UPGRADE, {});
    // The key file is named by a config that has yet to be restored.
    agent.keys = { follow: async () => undefined, newKey: async () => null, lostKeys: () => ['AA'] };
    expect(await whyStaysDown(agent.service(), kind)).toContain('its last release ran without its key');
    agent.firstContact = async () => true;
    expect(await whyStaysDown(agent.service(), kind)).toBeNull();
  });

  it('allows no key that is not on the disk beforehand', async () => {
    expect(await undo({ checkedKeys: ['AA'] }, 'BB')).toEqual(['run', []]);
  });
});

describe('a validator whose agent returns at once', () => {
  it('is not started before the control plane has had its say', async () => {
    const { agent, ban } = await validator();
    agent.firstContact = () => ban().then(() => true);
    expect(await agent.crashAt('after:install_artifact', UPGRADE, {})).toMatchObject(STAYED_DOWN);
  });

  it.each([0, 3_600_000])('is started without a control plane, also after a migration of %d ms', async (tookMs) => {
    const agent = await interrupted((stored) => stored);
    Object.assign(agent, { firstContact: async () => false, clockAheadMs: tookMs });
    expect(await afterResume(agent)).toEqual(['run', 1]);
  });
});

it('the status on the host says that a held validator waits for the confirmation of its key', async () => {
  const { agent, stop } = await validator();
  stop();
  const service = agent.service();
  const { intent, status } = await service.peek();
  const warningAt = (asksUntilMs) =>
    signerWarning(service, { intent: { ...intent, state: 'restart', asksUntilMs }, status: { ...status, held: true } });
  expect(warningAt(service.parts.now() + 60_000)).toContain('waits for the control plane to confirm');
  expect([warningAt(undefined), warningAt(1)]).toEqual([null, null]);
});

it('a validator crosses its fork without a control plane, although its host has booted since its last upgrade', async () => {
  const { agent, host } = await validator();
  await agent.send(UPGRADE, {});
  await agent.send(COMPENSATE, {});
  agent.firstContact = async () => false;
  const { intent } = agent.service().parts;
  await intent.write(reboot(intent.read()));
  runsFor(host, 150_000);
  await agent.send(UPGRADE, { ...AT_FORK, attemptId: 'fork' });
  expect(agent.starts()).toBe(3);
});

it.each([
  ['ends', { checkedKeys: [''] }, 'run'],
  ['stays', { checkedKeys: [''], bans: [BAN] }, 'duplicate_key'],
])('a stopped standby that Docker starts in its upgrade waits out a ban that %s', async (_, rules, state) => {
  const { agent, host, stop, ban } = await validator();
  stop();
  await ban();
  whenAsked(agent, async () => {
    const looks = vi.fn(() => 0);
    Object.defineProperty(agent, 'clockAheadMs', { get: looks });
    // A start that waits reads the clock at each look, and one that gives up at the ban soon stops reading it.
    await vi.waitUntil(() => looks.mock.calls.length > 20, { timeout: 30_000 });
    Object.defineProperty(agent, 'clockAheadMs', { value: 0, writable: true });
    await rulesFile(agent.stateDir).write({ validator: true, bans: [], ...rules });
  });
  const start = () => {
    Object.assign(host, { wanted: true }).spawn();
    Object.defineProperty(host.shows, 'wasStartedInHold', { enumerable: true, get: () => host.held && !!host.process });
  };
  const result = await agent.send(UPGRADE, {}, at('before:start_node', start));
  expect([result.leftStopped, (await agent.service().stored()).state]).toEqual([state !== 'run', state]);
  expect(host.process?.checksum).toBe(state === 'run' ? agent.target : undefined);
});

it.each([
  ['a person', 'by_hand', 'restart'],
  ['its ban', 'ban', 'duplicate_key'],
])('a start that Docker cuts short, on a node that %s has stopped', async (_, purpose, state) => {
  const service = (await validator()).agent.service();
  const { runtime } = service.parts;
  if (purpose === 'ban') await service.set('duplicate_key', 'standby');
  await stopService(service, { purpose, holds: true, signal: AbortSignal.timeout(20_000) });
  const status = { ...(await runtime.status()), state: 'running', wasStartedInHold: true };
  Object.assign(runtime, { onStartInHold: vi.fn(), status: async () => status });
  followStartsInHold(service);
  await runtime.onStartInHold.mock.calls[0][0]();
  expect((await service.stored()).state).toBe(state);
});

it('a validator whose key was confirmed since its boot crosses its fork without the control plane', async () => {
  const { agent, host } = await validator();
  await agent.dieAt('after:install_artifact', UPGRADE, {});
  const { intent } = agent.service().parts;
  await intent.write(reboot(intent.read()));
  answer(agent, { checkedKeys: [''] });
  expect(await afterResume(agent)).toEqual(['run', 1]);
  runsFor(host, 5_000);
  await agent.service().observe();

  agent.clockAheadMs = 0;
  answer(agent, { checkedKeys: [] });
  const url = 'https://releases/fork';
  const artifact = { kind: ArtifactKind.FILE, url, checksum: host.publish(url, 'fork binary') };
  expect(await agent.send(UPGRADE, { ...AT_FORK, attemptId: 'fork', artifact })).toMatchObject({ leftStopped: false });
  expect(agent.starts()).toBe(2);
});
