import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ServiceRemoved, ServiceUnloaded } from '../runtime/contract/runtime-adapter.ts';
import { ConfigAgent } from '../testing/upgrade/config-agent.ts';
import { unlessForeignKey } from './foreign-key.ts';
import { stopService } from './stop-service.ts';

const unreadable = () => Promise.reject(new Error('Connection timed out'));
const LOOPS = { state: 'waiting_restart', crashed: true, restarts: 1 };
const loops = (n) => (n > 3 ? LOOPS : {});
const cleansUp = (n) => (n > 3 ? { state: 'stopping', wantedRunning: false } : {});
const started = async () => 'running';

/** @param shows what the nth status adds to that of a script, which starts the node with a rival's key at the eighth */
async function slowScript(start, shows = (_) => ({}), { purpose = 'upgrade', isStandby = true } = {}) {
  const agent = await ConfigAgent.create({});
  const node = spawn('sleep', ['60']);
  onTestFinished(() => void node.kill());
  onTestFinished(() => agent.dispose());
  agent.keys = { follow: async () => undefined, newKey: async () => null, isStandby: () => isStandby };
  const service = agent.service();
  const { runtime, rules } = service.parts;
  await rules.write({ validator: true, bans: [] }); // a former signer keeps its type
  const status = runtime.status.bind(runtime);
  const said = [];
  let reads = 0;
  let sightings = 0;
  runtime.status = async () =>
    sightings > 1 || !agent.host.wanted
      ? status()
      : { ...(await status()), nodeProcess: null, ...(await shows(++reads)) };
  const check = async () => (reads >= 8 && ++sightings ? { pid: node.pid, key: 'AA' } : 'unknown');
  const limits = { purpose, signal: new AbortController().signal, onProgress: (_, note) => said.push(note) };
  const result = await unlessForeignKey(service, check, limits, start).catch((error) => error.code ?? error.message);
  return { result, warned: said.join().includes('its key was not checked'), runs: agent.host.wanted };
}

describe("a script's node is stopped for its key", () => {
  it.each([
    ['one status cannot be read', started, (n) => (n === 4 ? unreadable() : {})],
    ['no later status can be read', started, (n) => (n > 3 ? unreadable() : {})],
    ['the start has reported a failure', unreadable, undefined],
    ['the script fails at first', started, loops],
    ['the script has made an undo fail', unreadable, loops, { purpose: 'undo' }],
    ['the script has made start-node fail', unreadable, loops, { purpose: 'by_hand' }],
    ['its service seems to be stopping', started, cleansUp],
    ['a failed start is being cleaned up', unreadable, cleansUp, { purpose: 'by_hand' }],
  ])('although %s', async (_, start, shows, how) => {
    expect(await slowScript(start, shows, how)).toEqual({ result: 'key_replaced', warned: false, runs: false });
  });
});

describe('a watch that ends without having seen the key', () => {
  it.each([
    ['warns if the script has crashed for good', started, { state: 'stopped', crashed: true }, 'running', true],
    ["warns if a validator's script was restarted", started, { restarts: 1 }, 'running', true, { isStandby: false }],
    ['is silent if the service was stopped', started, { wantedRunning: false }, 'running', false],
    ['does not delay the failure of a release', unreadable, LOOPS, 'Connection timed out', false],
  ])('%s', async (_, start, shown, result, warned, how) => {
    expect(await slowScript(start, (n) => (n > 3 ? shown : {}), how)).toMatchObject({ result, warned });
  });
});

it.each([
  ['keeps failing is stopped after an undo', LOOPS, 'undo', { result: 'key_unconfirmed', runs: false }],
  ['keeps failing is left to the health check', LOOPS, 'upgrade', { warned: true, runs: true }],
  ['is still at work is left alone', {}, 'undo', { warned: true, runs: true }],
])("after five minutes, a standby's script that %s", async (_, shown, purpose, expected) => {
  const now = performance.now.bind(performance);
  const clock = vi.spyOn(performance, 'now');
  const shows = (n) => {
    if (n === 5) clock.mockImplementation(() => now() + 300_000);
    return n > 3 ? shown : {};
  };
  expect(await slowScript(started, shows, { purpose }).finally(() => clock.mockRestore())).toMatchObject(expected);
});

it.each([new ServiceRemoved('no container'), new ServiceUnloaded('no unit', true)])(
  'the watch ends if there is $message',
  async (error) => {
    const seen = await slowScript(started, (n) => (n > 3 ? Promise.reject(error) : {}));
    expect(seen).toMatchObject({ result: 'running', warned: false });
  },
);

// A container's script ignores the stop's signal, as every first process does.
it('ends the node again if its script is restarted before the stop takes effect', async () => {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  const nodes = [spawn('sleep', ['8']), spawn('sleep', ['8'])];
  const exits = Promise.all(nodes.map((node) => once(node, 'exit')));
  const service = agent.service();
  const { runtime } = service.parts;
  const stop = runtime.stop.bind(runtime);
  runtime.stop = (signal) => exits.then(() => stop(signal));
  let looks = 0;
  const check = async () => {
    const node = nodes.find(({ signalCode, exitCode }) => (signalCode ?? exitCode) === null);
    return node && looks++ > 0 ? { pid: node.pid, key: 'AA' } : 'unknown';
  };
  const limits = { signal: new AbortController().signal, onProgress: () => undefined };
  await expect(unlessForeignKey(service, check, limits, started)).rejects.toMatchObject({ code: 'key_replaced' });
  expect((await exits).map(([, signal]) => signal)).toEqual(['SIGTERM', 'SIGTERM']);
});

it("ends a standby's node that its script starts with the key while an undo waits for the stop", async () => {
  const agent = await ConfigAgent.create({});
  onTestFinished(() => agent.dispose());
  const node = spawn('sleep', ['8']);
  const exit = once(node, 'exit');
  agent.keys = {
    ...{ follow: async () => undefined, newKey: async () => null, isStandby: () => true },
    startCheck: () => async () => (node.signalCode === null ? { pid: node.pid, key: 'AA' } : 'unknown'),
  };
  const service = agent.service();
  service.parts.runtime.stop = () => exit;
  await stopService(service, { purpose: 'undo', signal: AbortSignal.timeout(60_000) });
  expect(await exit).toEqual([null, 'SIGTERM']);
});
