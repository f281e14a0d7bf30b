import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { turnsFrom } from '@hoodcloud/domain/signing/turns';
import { BeaconMock, GENESIS_ROOT, validatorKey } from '@hoodcloud/testkit/chains/beacon-mock';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ProbeConfig } from '../../probes/component-probes.ts';
import { presetSource } from '../../testing/preset-source.ts';
import { type SigningReader, type SigningReading, TurnLog } from '../signing-reader.ts';
import { ethereumReader } from './ethereum-reader.ts';

let now: number;
let beacon: BeaconMock;
let server: JsonServer;
/** Null while the validator client is down. */
let loaded: number[] | null;
/** Requests that the beacon node refuses, and the status. */
let refused: [RegExp, number];
let reader: SigningReader | null;
let turns: TurnLog;
let running: { pid: number };

const at = (...names: string[]): ProbeConfig => ({
  endpoints: Object.fromEntries(names.map((name) => [name, { url: server.url }])),
});
const configure = (...args: Parameters<typeof presetSource>): void => {
  reader = ethereumReader(presetSource(...args), () => now);
};
const marks = (): string => turnsFrom(turns, 10);

/** Reads every fourth slot up to this point, in epochs. @returns the last reading */
async function runTo(epoch: number): Promise<SigningReading | undefined> {
  for (;;) {
    now += 4 * 12_000;
    const reading = await reader?.read(running, turns);
    if (beacon.slot >= epoch * 32) return reading;
  }
}

beforeEach(async () => {
  now = 1_800_000_000_000;
  beacon = new BeaconMock(9 * 32, 12, () => now);
  [loaded, refused, turns, running] = [[1, 9, 17, 25], [/rewards/, 404], new TurnLog(), { pid: 1 }];
  server = await JsonServer.listen((request) => {
    if (request.url === '/eth/v1/keystores') {
      return loaded ? [200, { data: loaded.map((index) => ({ validating_pubkey: validatorKey(index) })) }] : [503, {}];
    }
    return refused[0].test(`${request.method} ${request.url}`) ? [refused[1], {}] : beacon.answer(request);
  });
  configure('lighthouse', at('beacon', 'keymanager'));
});
afterEach(() => server.close());

it('reports an epoch as signed while it lasts, once half of the keys are live and nothing is known of earlier ones', async () => {
  expect(await runTo(10.25)).toEqual({
    network: GENESIS_ROOT,
    keys: { identity: expect.stringMatching(/^[\da-f]{16}$/), count: 4 },
    localKeys: Array(4).fill('a'.repeat(16)),
    standing: 'active',
    currentTurn: 10,
  });
  expect(marks()).toBe('');
  await runTo(10.5);
  expect(marks()).toBe('S');
});

it('reports a miss half an epoch later: M if most keys missed, and F if some did', async () => {
  beacon.attests = (index, epoch) => (epoch === 10 ? index === 1 : index !== 1);
  await runTo(11.25);
  expect(marks()).toBe('');
  await runTo(12.5);
  expect(marks()).toBe('MF');
});

it.each([
  ['leaves the epoch unread', /rewards/, '?SS'],
  ['reads the epoch from its rewards', /^$/, 'SSS'],
])('after a restart of the beacon node, %s', async (_, lacking, expected) => {
  refused = [lacking, 404];
  await runTo(10);
  now = beacon.startOf(10 * 32 + 28);
  [beacon.startedInSlot, running] = [beacon.slot, { pid: 2 }];
  await runTo(12.8);
  expect(marks()).toBe(expected);
});

it('sees a validator client that stops attesting when its beacon node, another component, restarts', async () => {
  configure('prysm-validator', at('keymanager'), at('beacon'));
  await runTo(11);
  beacon.syncing = true;
  beacon.attests = () => false;
  const syncing = await runTo(11.25);
  expect(syncing).toMatchObject({ keys: { count: 4 }, error: 'the beacon node is syncing' });
  expect(syncing).not.toHaveProperty('currentTurn');
  beacon.syncing = false;
  await runTo(14.5);
  expect(marks()).toBe('S?MM');
});

it('takes a beacon node whose head is optimistic for one that is syncing', async () => {
  configure('prysm-validator', at('keymanager'), at('beacon'));
  beacon.optimistic = true;
  expect(await runTo(11)).toMatchObject({ error: 'the beacon node is syncing' });
});

it.each([2_000, 0])('reads rewards of %d from a beacon node that does not track liveness', async (reward) => {
  [refused, beacon.reward] = [[/liveness/, 400], reward];
  beacon.attests = (_, epoch) => epoch !== 11;
  expect(await runTo(15)).not.toHaveProperty('error');
  expect(marks()).toBe('SMS');
  expect(server.requests.filter(({ url }) => url.endsWith('attestations/11'))).toHaveLength(2);
});

it('reports an error and no miss if neither liveness nor rewards can be read', async () => {
  refused = [/liveness|rewards/, 500];
  expect((await runTo(13))?.error).toBe('POST /eth/v1/validator/liveness/12 on endpoint beacon answered 500');
  expect(marks()).toBe('');
});

it('expects nothing of keys that are unknown, pending or exited', async () => {
  loaded = [1, 9, 99_999];
  beacon.lifecycles.set(1, { status: 'pending_queued', activation: 12 }).set(9, { status: 'active_exiting', exit: 11 });
  beacon.attests = (index, epoch) => (index === 1 ? epoch >= 12 : epoch < 11);
  expect(await runTo(11.5)).toMatchObject({ standing: 'inactive', keys: { count: 3 } });
  expect(await runTo(13.5)).toMatchObject({ standing: 'active' });
  expect(marks()).toBe('S-SS');
});

it('reports one slashed key within an epoch', async () => {
  await runTo(10);
  beacon.lifecycles.set(9, { status: 'active_slashed', exit: 20 });
  expect(await runTo(11)).toMatchObject({ standing: 'slashed' });
});

it.each([
  ['is down', null, undefined],
  ['has lost all keys', [], 0],
])('counts the misses of a validator client that %s', async (_, keys, count) => {
  await runTo(11);
  [loaded, beacon.attests] = [keys, () => false];
  expect((await runTo(13.5))?.keys?.count).toBe(count);
  expect(marks()).toBe('SMM');
});

it('stops following keys that have moved to another host', async () => {
  await runTo(10);
  loaded = [];
  expect(await runTo(13)).toMatchObject({ keys: { count: 0 }, standing: 'inactive' });
});

it.each([
  [10_000, /^$/, 10],
  [100, /POST.*validators/, 6],
])('looks up %d keys once an epoch, in batches', async (count, lacking, requests) => {
  [loaded, refused, now] = [[...Array(count).keys()], [lacking, 405], beacon.startOf(10.5 * 32)];
  expect(await runTo(10.75)).toMatchObject({ keys: { count } });
  expect(server.requests.filter(({ url }) => url.includes('/validators'))).toHaveLength(requests);
  await runTo(11);
  expect(marks()).toBe('S');
});

it('follows the validators of agent.yaml without a keymanager endpoint, and claims no keys', async () => {
  configure('teku', { ...at('beacon'), validators: [1, validatorKey(1), validatorKey(9)] });
  expect(await runTo(10.5)).toEqual({ network: GENESIS_ROOT, standing: 'active', currentTurn: 10 });
  expect(marks()).toBe('S');
});

it('names the endpoint that is missing, and leaves a plain beacon node alone', async () => {
  configure('teku', { ...at('beacon'), validator_client: true });
  expect((await runTo(9))?.error).toContain('turn on its keymanager API and set endpoints.keymanager');
  configure('teku-validator', at('keymanager'));
  expect(await runTo(9)).toMatchObject({ keys: { count: 4 }, error: expect.stringContaining('endpoints.beacon') });
  configure('teku', { ...at('beacon'), validators: [] });
  expect(reader).toBeNull();
});

it('reports how long a loaded key stays in the sync committee', async () => {
  beacon.syncCommittees.set(0, [9]);
  const reading = await runTo(10);
  expect(reading?.syncCommitteeSeconds).toBe(Math.ceil((beacon.startOf(256 * 32) - now) / 1000));
});

it.each([
  ['another key is in the next one', () => beacon.syncCommittees.set(1, [17])],
  ['it has many keys', () => loaded?.push(...Array.from({ length: 100 }, (_, index) => 100 + index))],
  ['the beacon node does not say', () => refused.splice(0, 2, /duties/, 500)],
])('reports no sync committee to wait for if %s', async (_, arrange) => {
  beacon.syncCommittees.set(0, [9]);
  arrange();
  const reading = await runTo(10);
  expect([reading?.currentTurn, reading?.syncCommitteeSeconds]).toEqual([10, undefined]);
});

describe('with 20 keys whose release changes as epoch 12 begins', () => {
  const OWN = Array.from({ length: 20 }, (_, index) => 1_000 + index);
  const allBut =
    (count: number, until = 99) =>
    (index: number, epoch: number) =>
      epoch < 12 || epoch >= until || !OWN.slice(0, count).includes(index);
  beforeEach(() => {
    [loaded, refused] = [OWN, [/^$/, 404]];
  });

  it.each([
    [10, /^$/],
    [3, /^$/],
    [10, /rewards/],
    [10, /liveness/],
  ])('no epoch ever counts as signed once %d fall silent, with %s refused', async (count, lacking) => {
    [beacon.attests, refused] = [allBut(count), [lacking, 404]];
    for (let epoch = 12; epoch <= 16.5; epoch += 0.125) {
      await runTo(epoch);
      expect(turnsFrom(turns, 12)).toMatch(/^M*$/);
    }
    expect(marks()).toMatch(/^SSMM/);
  });

  it.each([20, 8])('rewards overrule the liveness of %d keys, until those are included again', async (count) => {
    beacon.isIncluded = allBut(count, 16);
    await runTo(16.9);
    expect(marks()).toMatch(/^SSMM[M?]*$/);
    await runTo(18.8);
    expect(turnsFrom(turns, 16)).toBe('SSS');
  });

  it('goes back to liveness if the rewards that overruled it can no longer be read', async () => {
    beacon.isIncluded = allBut(20, 13);
    await runTo(14.5);
    refused = [/rewards/, 500];
    await runTo(16.8);
    expect(turnsFrom(turns, 15)).toBe('SS');
  });

  it('a restart of the agent does not make silent keys usual', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-usual-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const source = { ...presetSource('lighthouse', at('beacon', 'keymanager')), statePath: join(folder, 'state.json') };
    beacon.attests = allBut(5);
    for (const until of [15.5, 19.5]) {
      [reader, turns] = [ethereumReader(source, () => now), new TurnLog()];
      await runTo(until);
      expect(turnsFrom(turns, 12)).toMatch(/^M{2,}$/);
    }
  });

  it('sees silent keys on a chain of which a third is always offline', async () => {
    beacon.attests = (index, epoch) => (OWN.includes(index) ? allBut(5)(index, epoch) : index % 3 > 0);
    await runTo(15.5);
    expect(marks()).toBe('SSMM');
  });

  it.each<[string, Partial<BeaconMock>]>([
    ['five keys were always offline', { attests: (index) => !OWN.slice(0, 5).includes(index) }],
    ['half of them miss one epoch', { attests: allBut(10, 13) }],
    ['two fifths of the whole chain fall silent', { attests: (index, epoch) => epoch < 12 || index % 5 > 1 }],
    ['three fifths of it do', { attests: (index, epoch) => epoch < 12 || index % 5 > 2 }],
    ['the chain includes no attestations', { isIncluded: (_, epoch) => epoch < 12 }],
  ])('they keep signing if %s', async (_, chain) => {
    Object.assign(beacon, chain);
    for (let epoch = 12; epoch <= 17.25; epoch += 0.25) {
      await runTo(epoch);
      expect(marks()).not.toContain('MM');
    }
    expect(marks()).toMatch(/^[SF]{6,}$/);
  });
});
