import type { JsonAnswer, JsonRequest } from '../json-server.ts';

const SLOTS_PER_EPOCH = 32;
const EPOCHS_PER_PERIOD = 256;
const VALIDATORS = 1_000;
/** Proposes every slot that a test has not assigned. */
const SOMEBODY_ELSE = VALIDATORS - 1;
const MAX_IDS = 64;

/** The public key of the mock's validator with this index. */
export function validatorKey(index: number): string {
  return `0x${index.toString(16).padStart(8, '0').padStart(96, 'a')}`;
}

/**
 * The parts of the standard Beacon API that tell a validator its duties, written from its specification. Serve `answer`
 * with a `JsonServer`. As in that API, numbers are strings.
 */
export class BeaconMock {
  /** Validator indices by slot. */
  readonly proposers = new Map<number, number>();
  /** Validator indices by sync committee period. */
  readonly syncCommittees = new Map<number, readonly number[]>();
  /** While it syncs, a beacon node answers questions about duties with 503. */
  syncing = false;
  /** Whether it lists the proposers of the next epoch. */
  looksAhead = true;
  proposerApiVersion = 'v1';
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
        return [200, { data: { genesis_time: String(this.#genesisSeconds), genesis_fork_version: '0x00000000' } }];
      case 'GET /eth/v1/config/spec':
        return [200, { data: this.#spec() }];
      case 'GET /eth/v1/beacon/states/head/validators':
        return validatorsWith(searchParams.getAll('id').flatMap((ids) => ids.split(',')));
      case `GET /eth/${this.proposerApiVersion}/validator/duties/proposer/{epoch}`:
        return this.#proposerDuties(epoch);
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

  #proposerDuties(epoch: number): JsonAnswer {
    if (epoch > Math.floor(this.slot / SLOTS_PER_EPOCH) + Number(this.looksAhead)) return problem(400, 'Invalid epoch');
    const data = Array.from({ length: SLOTS_PER_EPOCH }, (_, offset) => {
      const slot = epoch * SLOTS_PER_EPOCH + offset;
      return { ...dutyOf(this.proposers.get(slot) ?? SOMEBODY_ELSE), slot: String(slot) };
    });
    return [200, { dependent_root: `0x${'0'.repeat(64)}`, execution_optimistic: false, data }];
  }

  #syncDuties(epoch: number, body: unknown): JsonAnswer {
    const period = Math.floor(epoch / EPOCHS_PER_PERIOD);
    if (period > Math.floor(this.slot / SLOTS_PER_EPOCH / EPOCHS_PER_PERIOD) + 1) return problem(400, 'Invalid epoch');
    const isIndex = (one: unknown) => typeof one === 'string' && /^\d+$/.test(one) && Number(one) < VALIDATORS;
    if (!Array.isArray(body) || body.length === 0 || !body.every(isIndex)) return problem(400, 'Invalid index');
    const data = (this.syncCommittees.get(period) ?? []).flatMap((index, seat) =>
      body.includes(String(index)) ? [{ ...dutyOf(index), validator_sync_committee_indices: [String(seat)] }] : [],
    );
    return [200, { execution_optimistic: false, data }];
  }
}

function dutyOf(index: number): { pubkey: string; validator_index: string } {
  return { pubkey: validatorKey(index), validator_index: String(index) };
}

/** Unknown ids are left out without an error, and no ids means all validators. */
function validatorsWith(ids: readonly string[]): JsonAnswer {
  if (ids.length > MAX_IDS) return problem(414, 'Too many validator IDs in request');
  const data = Array.from({ length: VALIDATORS }, (_, index) => index)
    .filter((index) => ids.length === 0 || ids.includes(String(index)) || ids.includes(validatorKey(index)))
    .map((index) => ({ index: String(index), status: 'active_ongoing', validator: { pubkey: validatorKey(index) } }));
  return [200, { execution_optimistic: false, finalized: false, data }];
}

function problem(code: number, message: string): JsonAnswer {
  return [code, { code, message }];
}
