import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type BeaconAnswers, consensusSchedule, executionSchedule, FAR_FUTURE } from './fork-schedule.ts';

const RUNS = { seed: 7910, numRuns: 300 };
const NEVER = '18446744073709551615';

const ECREC = `0x${'1'.padStart(40, '0')}`;
const ROOTS = '0x000f3df6d732807ef1319fb7b8bb8522d0beac02';
const config = (activationTime: unknown, more: object = {}) => ({
  activationTime,
  blobSchedule: { baseFeeUpdateFraction: 5007716, max: 9, target: 6 },
  chainId: '0x1',
  forkId: '0x5167e2a6',
  precompiles: { ECREC },
  systemContracts: { BEACON_ROOTS_ADDRESS: ROOTS },
  ...more,
});
const nextOf = (next: unknown) => {
  const answer = executionSchedule({ current: config(0), next, last: next });
  return 'unknown' in answer ? answer : answer.next;
};

describe('eth_config', () => {
  it('gives the next fork in milliseconds, or none', () => {
    expect(nextOf(config(1_764_798_551))).toMatchObject({ at: 1_764_798_551_000, id: '0x5167e2a6' });
    expect(nextOf(null)).toBeNull();
    expect(nextOf(config(Number(NEVER)))).toBeNull();
  });

  it('is the same however a client spells it', () => {
    const respelled = config('0x64', {
      blobSchedule: { target: '0x6', max: '9', baseFeeUpdateFraction: 5007716 },
      forkId: '0x5167E2A6',
      activationBlock: null,
      precompiles: { [ECREC]: 'ECRECOVER' },
      systemContracts: { BEACON_ROOTS_ADDRESS: `0x${ROOTS.slice(2).toUpperCase()}` },
    });
    expect(nextOf(respelled)).toEqual(nextOf(config(100)));
  });

  it.each([
    { blobSchedule: { baseFeeUpdateFraction: 5007716, max: 15, target: 6 } },
    { chainId: '0x2' },
    { precompiles: { ECREC, P256VERIFY: `0x${'100'.padStart(40, '0')}` } },
    { systemContracts: { BEACON_ROOTS_ADDRESS: ECREC } },
    { fieldOfALaterFork: 1 },
  ])('differs with %j', (change) => {
    expect(nextOf(config(100, change))).not.toEqual(nextOf(config(100)));
  });

  it.each([config(-1), config(1.5), config(null), config(100, { forkId: undefined }), 'soon', []])(
    'cannot tell from a next fork of %j',
    (next) => expect(nextOf(next)).toHaveProperty('unknown'),
  );
});

const fork = (current_version: string, epoch: number | string) => ({ current_version, epoch: String(epoch) });
/** Mainnet around Fulu. */
const beacon = (headEpoch: number, spec: object = {}): BeaconAnswers => ({
  forks: [fork('0x00000000', 0), fork('0x06000000', 411392), fork('0x05000000', 364032), fork('0x07000000', NEVER)],
  genesis: { genesis_time: '1606824023', genesis_validators_root: '0x4b36' },
  syncing: { head_slot: String(headEpoch * 32) },
  spec: {
    SECONDS_PER_SLOT: '12',
    SLOTS_PER_EPOCH: '32',
    FULU_FORK_VERSION: '0x06000000',
    MAX_BLOBS_PER_BLOCK_ELECTRA: '9',
    BLOB_SCHEDULE: [{ EPOCH: '412672', MAX_BLOBS_PER_BLOCK: '15' }],
    ...spec,
  },
});

describe('a beacon node', () => {
  it('has its fork at the time that execution clients name', () => {
    const fulu = { at: 1_764_798_551_000, id: '0x06000000', name: 'Fulu' };
    expect(consensusSchedule(beacon(411391))).toMatchObject({ current: { id: '0x05000000' }, next: fulu });
    const inMilliseconds = { SECONDS_PER_SLOT: undefined, SLOT_DURATION_MS: '12000' };
    expect(consensusSchedule(beacon(411392, inMilliseconds))).toMatchObject({ current: fulu });
  });

  it('has a fork where only the blob limit changes, and none that is not scheduled', () => {
    const blobs = { at: 1_765_290_071_000, id: '0x06000000-412672', name: 'blobs-15' };
    expect(consensusSchedule(beacon(411392))).toMatchObject({ next: blobs });
    expect(consensusSchedule(beacon(412672))).toMatchObject({ current: blobs, next: null });
    expect(consensusSchedule(beacon(411392, { BLOB_SCHEDULE: undefined }))).toMatchObject({ next: null });
  });

  it('agrees with one that lists the limits of earlier forks too', () => {
    const BLOB_SCHEDULE = [364032, 411392].map((EPOCH) => ({ EPOCH, MAX_BLOBS_PER_BLOCK: 9 }));
    expect(consensusSchedule(beacon(400000, { BLOB_SCHEDULE }))).toEqual(consensusSchedule(beacon(400000)));
  });

  it('cannot tell if a part of its schedule is unreadable', () => {
    expect(consensusSchedule(beacon(1, { BLOB_SCHEDULE: [{ EPOCH: 'soon' }] }))).toHaveProperty('unknown');
    expect(consensusSchedule({ ...beacon(1), forks: [] })).toHaveProperty('unknown');
  });

  it('names the first fork after its head, in any order of its schedule', async () => {
    const epochs = fc.uniqueArray(fc.integer({ min: 1, max: 50 }));
    const property = fc.property(epochs, fc.nat(50), (all, head) => {
      const forks = [...all, NEVER, 0].map((epoch) => fork('0x01000000', epoch));
      const later = all.filter((epoch) => epoch > head);
      const next = later.length === 0 ? null : { at: (1606824023 + Math.min(...later) * 384) * 1000 };
      expect(consensusSchedule({ ...beacon(head, { BLOB_SCHEDULE: [] }), forks })).toMatchObject({ next });
    });
    await fc.assert(property, RUNS);
  });
});

it('any JSON in any place gives a reason, or a next fork whose time can be written', async () => {
  const junk = fc.oneof(fc.jsonValue(), fc.bigInt({ min: 0n, max: 2n ** 64n }).map(String));
  const places = [...Object.keys(config(0)), ...Object.keys(beacon(0).spec as object), ...Object.keys(beacon(0))];
  const property = fc.property(junk, fc.constantFrom(...places), (value, place) => {
    const answers = [
      executionSchedule(value),
      executionSchedule({ current: config(0), next: config(100, { [place]: value }) }),
      consensusSchedule({ ...beacon(400000, { [place]: value }), [place]: value }),
    ];
    for (const answer of answers) {
      const at = 'unknown' in answer ? 0 : (answer.next?.at ?? 0);
      expect(Number.isSafeInteger(at) && at >= 0 && at < FAR_FUTURE).toBe(true);
    }
  });
  await fc.assert(property, RUNS);
});
