import { mkdir, mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { evaluateActivation, UNAPPLIED_MS } from './activation-trigger.ts';
import { NodeObserver } from './node-observer.ts';

let home: string;
let host: FakeHost;
let server: Server;
let nowMs: number;
let isRpcDown: boolean;
let node: { applied: number; stored: number };

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'hoodcloud-observer-'));
  host = new FakeHost('old');
  host.wanted = true;
  host.spawn();
  nowMs = Date.now();
  isRpcDown = false;
  node = { applied: 499, stored: 499 };
  server = createServer(({ url }, response) => {
    if (host.process === null || isRpcDown) response.destroy();
    else if (url === '/status') response.end(`{"sync_info":{"latest_block_height":"${node.stored}"}}`);
    else response.end(`height{status="best"} ${node.applied}\ncometbft_consensus_height ${node.applied + 1}\n`);
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  await mkdir(join(home, 'config'));
  await mkdir(join(home, 'data'));
  await writeFile(join(home, 'config', 'config.toml'), `[rpc]\nladdr = "tcp://${address()}"\n`);
});
afterEach(async () => {
  server.close();
  await rm(home, { recursive: true, force: true });
});

const address = () => `127.0.0.1:${(server.address() as AddressInfo).port}`;

/** A newly started agent. The function that it returns lets time pass, polls once, and gives the verdict. */
function watch(planName: string | null, heightMetric = 'height{status="best"}') {
  const activation = { height: 500, planName, heightMetric, expiresAtMs: null };
  const runtime = new FakeRuntime(host, () => undefined);
  const component = {
    binaryName: 'node',
    dataDir: home,
    runtime,
    probes: new ComponentProbes({ metrics_url: `http://${address()}/metrics` }),
  };
  const observer = new NodeObserver(component, activation);
  return async (afterMs = 1_000) => {
    nowMs += afterMs;
    const seen = await observer.observe(0, () => nowMs);
    return evaluateActivation(activation, { ...seen, swappedBefore: false, switched: false }, nowMs).kind;
  };
}

async function write(name: string, content = '', atMs = nowMs): Promise<void> {
  await writeFile(join(home, 'data', name), content);
  await utimes(join(home, 'data', name), atMs / 1000, atMs / 1000);
}
const writePlan = (atMs = nowMs) => write('upgrade-info.json', '{"name":"V2","height":500}', atMs);

test('a plan file written ahead counts only at its height, even if the node crashes before', async () => {
  node.applied = 497;
  await writePlan();
  const poll = watch('V2');
  expect(await poll()).toBe('wait');
  host.process = null;
  expect(await poll()).toBe('wait');
  host.spawn();
  node.applied = 499;
  expect(await poll()).toBe('swap');
});

test('the block that is being decided is not taken for an applied one', async () => {
  node.applied = 498;
  await writePlan();
  expect(await watch('V2', 'cometbft_consensus_height')()).toBe('wait');
});

test('a node that wrote its plan and exited between two polls is swapped', async () => {
  node.applied = 495;
  const poll = watch('V2');
  expect(await poll()).toBe('wait');
  await writePlan();
  host.process = null;
  expect(await poll()).toBe('swap');
});

test('an agent that finds the node down distinguishes a halt from a crash by what the node wrote last', async () => {
  host.process = null;
  await write('priv_validator_state.json');
  await writePlan(nowMs - 3_600_000);
  expect(await watch('V2')()).toBe('wait');
  await writePlan();
  expect(await watch('V2')()).toBe('swap');
});

test('a pause before a halt height swaps nothing, nor does a crash in it; the halt message does', async () => {
  const poll = watch(null);
  expect([await poll(), await poll(600_000)]).toEqual(['wait', 'wait']);
  host.process = null;
  host.restarts++;
  expect([await poll(), await poll(20_000)]).toEqual(['wait', 'wait']);
  host.spawn();
  expect(await poll()).toBe('wait');
  host.log.push('CONSENSUS FAILURE!!! err="failed to apply block; error halt per configuration height 500 time 0"');
  expect(await poll(30_000)).toBe('swap');
});

test('a node that keeps exiting one block before the height is swapped', async () => {
  const poll = watch(null);
  expect(await poll()).toBe('wait');
  host.process = null;
  host.restarts += 2;
  expect(await poll()).toBe('swap');
});

test('a node that hangs without a readable log is swapped by the block that it stored and did not apply', async () => {
  const poll = watch(null);
  node.stored = 500;
  expect([await poll(), await poll(), await poll(UNAPPLIED_MS)]).toEqual(['wait', 'wait', 'swap']);
});

const NEEDED = 'ERR UPGRADE "V2" NEEDED at height: 500: ';
const HALTED = 'halt per configuration height 500 time 0';

test.each([
  ['V2', NEEDED, 35],
  ['V2', NEEDED, 490],
  [null, HALTED, 35],
  [null, HALTED, 490],
])(
  'plan %s: %j and a failing RPC port swap nothing at %i, nor after a restart of the agent',
  async (plan, line, at) => {
    node.applied = at;
    host.log.push(line);
    const poll = watch(plan);
    expect([await poll(), await poll(60_000)]).toEqual(['wait', 'wait']);
    isRpcDown = true;
    expect([await poll(60_000), await watch(plan)()]).toEqual(['wait', 'wait']);
  },
);

test('a restarted agent swaps a halted node that no longer answers, by the height that it saw before', async () => {
  node.applied = 490;
  expect(await watch(null)()).toBe('wait');
  host.log.push(HALTED);
  host.process = null;
  expect(await watch(null)()).toBe('swap');
});

test('an agent that was away all along goes by the last block that the validator voted on', async () => {
  host.log.push(HALTED);
  host.process = null;
  await write('priv_validator_state.json', '{ "height": "490", "round": 0 }');
  expect(await watch(null)()).toBe('other_plan');
  await write('priv_validator_state.json', '{ "height": "500", "round": 0 }');
  expect(await watch(null)()).toBe('swap');
});

test('a node whose RPC port failed long before its plan is swapped by its log and its plan file', async () => {
  node.applied = 35;
  const poll = watch('V2');
  expect(await poll()).toBe('wait');
  isRpcDown = true;
  expect(await poll(3_600_000)).toBe('wait');
  await writePlan();
  host.log.push(NEEDED);
  expect(await poll()).toBe('swap');
});

const REFUSED = 'error during handshake: error on replay: halt per configuration height 500 time 0';

test.each([
  ['as after a boot', null, REFUSED],
  ['and prints its usage', null, `Error: ${REFUSED}\nUsage:\n  --halt-height uint   Block height at which to halt`],
  ['and is in its next start', null, `${REFUSED}\nINF ABCI Handshake App Info height=499 module=consensus`],
  ['with its name', null, `forkd: ${REFUSED}`],
  ['by a logger', null, `3:04PM ERR failure when running app err="${REFUSED}"`],
  ['between two polls', 35, REFUSED],
])('a node that has synced to its halt unseen and refuses to start is swapped, %s', async (_, seenAt, log) => {
  const poll = watch(null);
  if (seenAt !== null) {
    node.applied = seenAt;
    expect(await poll()).toBe('wait');
  }
  await write('priv_validator_state.json', '{ "height": "30", "round": 0 }');
  host.log.push(HALTED, ...log.split('\n'));
  host.process = null;
  expect(await poll()).toBe('swap');
});

test.each([
  ['V2', 'swap'],
  ['V3', 'other_plan'],
])(
  'a node that has synced to the plan V2 unseen and refuses to start, when armed for %s: %s',
  async (armed, verdict) => {
    const poll = watch(armed);
    host.process = null;
    host.log.push(NEEDED);
    expect(await poll()).not.toBe('swap');
    host.log.push('Error: error during handshake: error on replay: UPGRADE "V2" NEEDED at height: 500: ');
    expect(await watch(armed)()).toBe(verdict);
  },
);

test.each([
  ['that an outsider has made it quote', [`ERR rejected peer moniker="${REFUSED}"`]],
  ['from before its data was restored', [REFUSED, 'INF ABCI Handshake App Info height=35 module=consensus']],
])('a node that is down is not swapped by a refusal %s', async (_, log) => {
  host.log.push(...log);
  host.process = null;
  expect(await watch(null)()).toBe('other_plan');
});
