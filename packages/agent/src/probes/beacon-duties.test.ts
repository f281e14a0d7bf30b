import { blockingDuty } from '@hoodcloud/domain/node/node-duty';
import { BeaconMock, validatorKey } from '@hoodcloud/testkit/chains/beacon-mock';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { BeaconApi } from './beacon-api.ts';
import { BeaconDuties } from './beacon-duties.ts';

const SLOTS_PER_PERIOD = 8_192;
const never = new AbortController().signal;

let now: number;
let chain: BeaconMock;
let server: JsonServer;
let api: BeaconApi;

beforeEach(async () => {
  now = 1_700_000_000_000;
  chain = new BeaconMock(0, 12, () => now);
  server = await JsonServer.listen(chain.answer);
  api = new BeaconApi('beacon', { url: server.url }, 10_000);
});
afterEach(() => server.close());

/** What keeps validators 7 and 8 from being stopped at the start of a slot, and the slot at which they are free. */
async function blockedAt(slot: number, { marginMs = 120_000, syncCommittee = true } = {}) {
  now = chain.startOf(slot);
  const found = blockingDuty(
    await new BeaconDuties(api).windows(['7', '8'], { marginMs, syncCommittee }, now, never),
    now,
    marginMs,
  );
  return found && [found.first.what, (found.freeAt - chain.startOf(0)) / 12_000];
}

it('blocks from the margin before a proposal until its slot is over, also across an epoch boundary', async () => {
  chain.proposers.set(100, 7).set(90, 9);
  expect(await blockedAt(89)).toBeNull();
  expect(await blockedAt(90)).toEqual(['validator 7 proposes in slot 100', 101]);
  expect(await blockedAt(100)).toEqual(['validator 7 proposes in slot 100', 101]);
  expect(await blockedAt(101)).toBeNull();
});

it('forecasts the first gap that is long enough', async () => {
  chain.proposers.set(100, 7).set(108, 8).set(125, 7);
  expect(await blockedAt(99)).toEqual(['validator 7 proposes in slot 100', 109]);
});

it('blocks during a sync committee and just before it, unless the profile says not to', async () => {
  chain.syncCommittees.set(0, [9]).set(1, [9, 8]);
  const blocked = ['validator 8 is in the sync committee of epochs 256 to 511', 2 * SLOTS_PER_PERIOD];
  expect(await blockedAt(SLOTS_PER_PERIOD - 12)).toBeNull();
  expect(await blockedAt(SLOTS_PER_PERIOD - 11)).toEqual(blocked);
  expect(await blockedAt(2 * SLOTS_PER_PERIOD - 1)).toEqual(blocked);
  expect(await blockedAt(2 * SLOTS_PER_PERIOD - 1, { syncCommittee: false })).toBeNull();
  expect(await blockedAt(2 * SLOTS_PER_PERIOD)).toBeNull();
});

it('waits for the next epoch if the node does not list its proposers, but leaves a gap for any margin', async () => {
  chain.looksAhead = false;
  const blocked = ['the proposers of epoch 4 are not known yet', 128];
  expect(await blockedAt(117)).toBeNull();
  expect(await blockedAt(118)).toEqual(blocked);
  expect(await blockedAt(111, { marginMs: 600_000 })).toBeNull();
  expect(await blockedAt(112, { marginMs: 600_000 })).toEqual(blocked);
});

it('uses version 2 of the proposer route where version 1 is gone', async () => {
  chain.proposerApiVersion = 'v2';
  chain.proposers.set(100, 7);
  expect(await blockedAt(99)).toEqual(['validator 7 proposes in slot 100', 101]);
});

it('resolves any number of public keys and indices, and leaves out unknown ones', async () => {
  const keys = Array.from({ length: 100 }, (_, index) => validatorKey(index));
  const found = await api.validators([...keys, '5', '500', '123456', validatorKey(123_456)], never);
  expect(found.map(({ index }) => index).sort()).toEqual([...keys.keys(), 500].map(String).sort());
});

it('does not guess while the beacon node syncs', async () => {
  chain.syncing = true;
  await expect(blockedAt(100)).rejects.toThrow(
    'GET /eth/v1/validator/duties/proposer/3 on endpoint beacon answered 503: Beacon node is syncing',
  );
});

it('asks for at most 20 validators at a time where there is no POST', async () => {
  await server.close();
  server = await JsonServer.listen((request) => {
    if (request.method === 'POST') return [405, {}];
    return request.url.split('id=').length > 21 ? [400, { message: 'id must be array' }] : chain.answer(request);
  });
  const ids = Array.from({ length: 50 }, (_, index) => String(index));
  expect(await new BeaconApi('beacon', { url: server.url }, 10_000).validators(ids, never)).toHaveLength(50);
});
