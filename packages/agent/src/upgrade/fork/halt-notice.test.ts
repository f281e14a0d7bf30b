import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parsePlan, readPlanFile } from '../../runtime/service/plan-file.ts';
import { FakeHost } from '../../testing/fake/fake-host.ts';
import { FakeRuntime } from '../../testing/fake/fake-runtime.ts';
import { findHaltMessage } from './halt-message.ts';
import { haltNoticeReader } from './halt-notice.ts';
import { rpcAddressIn } from './recalled-heights.ts';

let home: string;
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'hoodcloud-plan-'));
});
afterEach(() => rm(home, { recursive: true, force: true }));

describe('the halt message', () => {
  test.each([
    ['\x1b[31mERR\x1b[0m \x1b[1mUPGRADE "V2-Lambda" NEEDED at height: 20: \x1b[0m', 20, 'V2-Lambda'],
    ['{"err":"UPGRADE \\"v2 final\\" NEEDED at height: 20: {}","message":"CONSENSUS FAILURE!!!"}', 20, 'v2 final'],
    ['Error: error during handshake: error on replay: halt per configuration height 3 time 0', 3, ''],
    ['INF halting node per configuration \x1b[36mheight=\x1b[0m77 time=0', 77, ''],
    ['{"level":"info","height":77,"time":0,"message":"halting node per configuration"}', 77, ''],
  ])('is found in %j', (line, height, planName) => {
    const log = ['halt per configuration height 1 time 0', line, 'INF dialing peer height=9'];
    const refusal = line.startsWith('Error:') && { refusesToStart: true };
    expect(findHaltMessage(log)).toEqual({ height, planName, ...refusal });
  });

  test('is not a consensus failure of another cause, nor a halt time', () => {
    const log = ['CONSENSUS FAILURE!!! err="wrong AppHash" height=20', 'halt per configuration height 0 time 17'];
    expect(findHaltMessage(log)).toBeNull();
  });

  test('is neither found in the title of a proposal nor hidden by one', () => {
    const quote = 'INF proposal tallied proposal=2 status=REJECTED title="Mind UPGRADE \\"v2\\" NEEDED at height: 405"';
    expect(findHaltMessage([quote, '{"title":"halt per configuration height 405"}'])).toBeNull();
    expect(findHaltMessage(['halt per configuration height 9 time 0', quote])?.height).toBe(9);
  });

  test('gives back any name and height', async () => {
    const property = fc.property(fc.stringMatching(/^[\w .+/-]{1,60}$/), fc.integer({ min: 1 }), (planName, height) => {
      const found = findHaltMessage([`ERR UPGRADE "${planName}" NEEDED at height: ${height}: info`]);
      expect(found).toMatchObject({ planName, height });
    });
    await fc.assert(property, { seed: 18 });
  });
});

describe('the plan file', () => {
  test('is found below the home of the node, and in its data directory', async () => {
    expect(await readPlanFile(home)).toBeNull();
    await mkdir(join(home, 'data'));
    await writeFile(join(home, 'data', 'upgrade-info.json'), '{"name":"v19","height":"500","info":"{}"}');
    expect(await readPlanFile(home)).toMatchObject({ name: 'v19', height: 500 });
    expect(await readPlanFile(join(home, 'data'))).toMatchObject({ name: 'v19' });
  });

  test('that is only half written is read at the next poll', async () => {
    await writeFile(join(home, 'upgrade-info.json'), '{"name":"v1');
    expect(await readPlanFile(home)).toBeNull();
  });

  test('never gives a height that is no whole number, whatever it holds', async () => {
    const texts = fc.oneof(
      fc.json(),
      fc.jsonValue().map((height) => JSON.stringify({ name: 'v2', height })),
    );
    await fc.assert(
      fc.property(texts, (text) => Number.isSafeInteger(parsePlan(text)?.height ?? 0)),
      { seed: 18 },
    );
  });
});

test('the RPC address is that of the rpc section', () => {
  const config = '[p2p]\nladdr = "tcp://0.0.0.0:26656"\n[rpc]\n# laddr = "tcp://x:1"\nladdr = "tcp://0.0.0.0:26657"\n';
  expect(rpcAddressIn(config)).toBe('127.0.0.1:26657');
  expect(rpcAddressIn('[rpc]\nladdr = "unix:///run/rpc"\n[p2p]\nladdr = "tcp://0.0.0.0:26656"')).toBeNull();
});

test('a heartbeat reads the log only of a stalled node, and not every time', async () => {
  const host = new FakeHost(null);
  let reads = 0;
  const runtime = new FakeRuntime(host, () => reads++);
  const notice = haltNoticeReader({ runtime, dataDir: home, binaryName: 'node' }, () => 0);
  await writeFile(join(home, 'upgrade-info.json'), '{"name":"v18","height":100}');
  host.log.push('halt per configuration height 500 time 0');
  expect(await notice(499)).toEqual({ height: 100, planName: 'v18' });
  expect(reads).toBe(0);
  expect(await notice(499)).toEqual({ height: 500, planName: '' });
  expect(await notice(499)).toEqual({ height: 500, planName: '' });
  expect(reads).toBe(1);
});

test.each([
  ['stands still far from it', [35, 35], true, null],
  ['does not answer for a moment', [480, null], true, null],
  ['is down far from it', [35, null], false, null],
  ['was never seen', [null], false, null],
  ['has exited since a heartbeat shortly before it', [480, null], false, 500],
])('a heartbeat and the logged halt of a node that %s', async (_, heights, runs, expected) => {
  const host = new FakeHost('old');
  if (runs) host.spawn();
  host.log.push('halt per configuration height 500 time 0');
  const notice = haltNoticeReader({ runtime: new FakeRuntime(host, () => 0), dataDir: home, binaryName: 'node' });
  for (const height of heights.slice(0, -1)) await notice(height);
  expect((await notice(heights.at(-1) ?? null))?.height ?? null).toBe(expected);
});
