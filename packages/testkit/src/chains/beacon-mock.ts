import type { JsonAnswer, JsonRequest } from '../json-server.ts';

const SLOTS_PER_EPOCH = 32;
const EPOCHS_PER_PERIOD = 256;
const VALIDATORS = 20_000;
const FAR_FUTURE = '18446744073709551615';
/** Proposes every slot that a test has not assigned. */
const SOMEBODY_ELSE = VALIDATORS - 1;
const MAX_IDS = 64;

export const GENESIS_ROOT = `0x${'4b'.repeat(32)}`;

/** The public key of the mock's validator with this index. */
export function validatorKey(index: number): string {
  return `0x${index.toString(16).padStart(8, '0').padStart(96, 'a')}`;
}

/**
 * The parts of the standard Beacon API about validators' duties and attestations, written from its specification. Serve
 * `answer` with a `JsonServer`. As in that API, numbers are strings.
 */
export class BeaconMock {
  /** Validator indices by slot. */
  readonly proposers = new Map<number, number>();
  /** Validator indices by sync committee period. */
  readonly syncCommittees = new Map<number, readonly number[]>();
  /** While it syncs, a beacon node answers questions about duties with 503. */
  syncing = false;
  optimistic = false;
  /** Whether it lists the proposers of the next epoch. */
  looksAhead = true;
  proposerApiVersion = 'v1';
  /** Whether a validator attests in an epoch. Its slot there is its index modulo 32. */
  attests: (index: number, epoch: number) => boolean = () => true;
  /** Whether an attestation that was made reaches a block. Liveness shows it either way. */
  isIncluded: (index: number, epoch: number) => boolean = () => true;
  /** Liveness knows nothing from before this slot. */
  startedInSlot = 0;
  /** The validators that have not been active from genesis on, by index. */
  readonly lifecycles = new Map<number, { status: string; activation?: number; exit?: number }>();
  /** The reward for a correct vote. It is 0 while the chain does not finalize. */
  reward = 2_000;
  readonly #genesisSeconds: number;
  readonly #secondsPerSlot: number;
  readonly #now: () => number;

  /** @param slot the slot that is current now */
  constructor(slot: number, secondsPerSlot = 12, now: () => number = Date.now) {
    this.#genesisSeconds = Math.floor(now() / 1000) - slot * secondsPerSlot;
    this.#secondsPerSlot = secondsPerSlot;
    this.#now = now;
  }

  get slot(): number {
    return Math.floor((this.#now() / 1000 - this.#genesisSeconds) / this.#secondsPerSlot);
  }

  /** When a slot starts, in epoch milliseconds. */
  startOf(slot: number): number {
    return (this.#genesisSeconds + slot * this.#secondsPerSlot) * 1000;
  }

  readonly answer = ({ method, url, body }: JsonRequest): JsonAnswer => {
    const { pathname, searchParams } = new URL(url, 'http://beacon');
    const route = `${method} ${pathname.replace(/\d+$/, '{epoch}')}`;
    const epoch = Number(/\d+$/.exec(pathname)?.[0]);
    if (this.syncing && route.includes('/duties/')) return problem(503, 'Beacon node is syncing');
    switch (route) {
      case 'GET /eth/v1/beacon/genesis':
        return [
          200,
          {
            data: {
              genesis_time: String(this.#genesisSeconds),
              genesis_validators_root: GENESIS_ROOT,
              genesis_fork_version: '0x00000000',
            },
          },
        ];
      case 'GET /eth/v1/config/spec':
        return [200, { data: this.#spec() }];
      case 'GET /eth/v1/beacon/states/head/validators':
        return searchParams.getAll('id').length > MAX_IDS
          ? problem(414, 'Too many validator IDs in request')
          : this.#validators(searchParams.getAll('id'));
      case 'POST /eth/v1/beacon/states/head/validators':
        return this.#validators((body as { ids?: string[] }).ids ?? []);
      case 'GET /eth/v1/node/syncing':
        return [
          200,
          {
            data: {
              head_slot: String(this.slot),
              sync_distance: '0',
              is_syncing: this.syncing,
              is_optimistic: this.optimistic,
            },
          },
        ];
      case 'POST /eth/v1/validator/liveness/{epoch}':
        return this.#liveness(epoch, body);
      case 'POST /eth/v1/beacon/rewards/attestations/{epoch}':
        return this.#rewards(epoch, body);
      case `GET /eth/${this.proposerApiVersion}/validator/duties/proposer/{epoch}`:
        return this.#proposerDuties(epoch);
      case 'POST /eth/v1/validator/duties/attester/{epoch}':
        return this.#attesterDuties(epoch, body);
      case 'POST /eth/v1/validator/duties/sync/{epoch}':
        return this.#syncDuties(epoch, body);
      default:
        return problem(404, 'Not found');
    }
  };

  #spec(): Record<string, string> {
    return {
      SECONDS_PER_SLOT: String(this.#secondsPerSlot),
      SLOTS_PER_EPOCH: String(SLOTS_PER_EPOCH),
      EPOCHS_PER_SYNC_COMMITTEE_PERIOD: String(EPOCHS_PER_PERIOD),
    };
  }

  /** Unknown ids are left out without an error, no ids means all validators, and the order is not that of the ids. */
  #validators(ids: readonly string[]): JsonAnswer {
    if (new Set(ids).size < ids.length) return problem(400, 'Duplicate validator ID');
    const indices =
      ids.length === 0 ? [...Array(VALIDATORS).keys()] : ids.map((id) => Number(id.replace(/^0xa{88}/, '0x')));
    const data = indices
      .filter((index) => index < VALIDATORS)
      .map((index) => {
        const { status = 'active_ongoing', activation = 0, exit = FAR_FUTURE } = this.lifecycles.get(index) ?? {};
        const validator = {
          pubkey: validatorKey(index),
          activation_epoch: String(activation),
          exit_epoch: String(exit),
        };
        return { index: String(index), status, validator };
      });
    return [200, { execution_optimistic: false, finalized: false, data: data.reverse() }];
  }

  #liveness(epoch: number, body: unknown): JsonAnswer {
    if (![0, 1].includes(Math.floor(this.slot / SLOTS_PER_EPOCH) - epoch)) return problem(400, 'Invalid epoch');
    if (!areIndices(body)) return problem(400, 'Invalid index');
    const data = body.map((index) => {
      const slot = epoch * SLOTS_PER_EPOCH + (Number(index) % SLOTS_PER_EPOCH);
      return { index, is_live: slot >= this.startedInSlot && slot < this.slot && this.attests(Number(index), epoch) };
    });
    return [200, { data }];
  }

  #rewards(epoch: number, body: unknown): JsonAnswer {
    if (this.slot <= (epoch + 2) * SLOTS_PER_EPOCH) return problem(404, 'Epoch not known');
    if (!areIndices(body)) return problem(400, 'Invalid index');
    const total_rewards = body.map((validator_index) => {
      const index = Number(validator_index);
      const amount = String(this.attests(index, epoch) && this.isIncluded(index, epoch) ? this.reward : -2_000);
      return { validator_index, head: '0', source: amount, target: amount, inactivity: '0' };
    });
    return [200, { execution_optimistic: false, finalized: false, data: { ideal_rewards: [], total_rewards } }];
  }

  #proposerDuties(epoch: number): JsonAnswer {
    if (epoch > Math.floor(this.slot / SLOTS_PER_EPOCH) + Number(this.looksAhead)) return problem(400, 'Invalid epoch');
    const data = Array.from({ length: SLOTS_PER_EPOCH }, (_, offset) => {
      const slot = epoch * SLOTS_PER_EPOCH + offset;
      return { ...dutyOf(this.proposers.get(slot) ?? SOMEBODY_ELSE), slot: String(slot) };
    });
    return [200, { dependent_root: `0x${'0'.repeat(64)}`, execution_optimistic: false, data }];
  }

  #attesterDuties(epoch: number, body: unknown): JsonAnswer {
    if (epoch > Math.floor(this.slot / SLOTS_PER_EPOCH) + 1) return problem(400, 'Invalid epoch');
    if (!areIndices(body)) return problem(400, 'Invalid index');
    const data = body.map(Number).map((index) => ({
      ...dutyOf(index),
      slot: String(epoch * SLOTS_PER_EPOCH + (index % SLOTS_PER_EPOCH)),
    }));
    return [200, { dependent_root: `0x${'0'.repeat(64)}`, execution_optimistic: false, data }];
  }

  #syncDuties(epoch: number, body: unknown): JsonAnswer {
    const period = Math.floor(epoch / EPOCHS_PER_PERIOD);
    if (period > Math.floor(this.slot / SLOTS_PER_EPOCH / EPOCHS_PER_PERIOD) + 1) return problem(400, 'Invalid epoch');
    if (!areIndices(body)) return problem(400, 'Invalid index');
    const data = (this.syncCommittees.get(period) ?? []).flatMap((index, seat) =>
      body.includes(String(index)) ? [{ ...dutyOf(index), validator_sync_committee_indices: [String(seat)] }] : [],
    );
    return [200, { execution_optimistic: false, data }];
  }
}

function dutyOf(index: number): { pubkey: string; validator_index: string } {
  return { pubkey: validatorKey(index), validator_index: String(index) };
}

function areIndices(body: unknown): body is string[] {
  const isIndex = (one: unknown): boolean => typeof one === 'string' && /^\d+$/.test(one) && Number(one) < VALIDATORS;
  return Array.isArray(body) && body.length > 0 && body.every(isIndex);
}

function problem(code: number, message: string): JsonAnswer {
  return [code, { code, message }];
}
