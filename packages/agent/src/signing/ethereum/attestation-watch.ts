import { type BeaconValidator, dueIn, epochMark, standingIn } from '@hoodcloud/domain/signing/attestations';
import { MOST_KEYS_TO_WAIT } from '@hoodcloud/domain/signing/sync-committee';
import { type BeaconApi, BeaconFailure, type ChainClock } from '../../probes/beacon-api.ts';
import { BeaconDuties } from '../../probes/beacon-duties.ts';
import type { SigningReading, TurnLog } from '../signing-reader.ts';

/** Rewards exist for an epoch once the next one has ended. */
const REWARDS_AFTER_EPOCHS = 2;
/** They are costly for the beacon node, so a request that failed is repeated only this often. */
const REWARD_TRIES_PER_EPOCH = 4;
const COMMITTEE_TIMEOUT_MS = 5_000;

interface Epoch {
  readonly due: readonly string[];
  /** Only ever shrinks, because a beacon node forgets at a restart what it has seen. */
  readonly unseen: Set<string>;
  isComplete: boolean;
}

/** The validators that are followed. */
export interface Followed {
  readonly ids: readonly string[];
  /** Changes when they do. */
  readonly digest: string;
}

/**
 * Follows attestations. Liveness answers at once but is one beacon node's view, so the chain's rewards have the last
 * word on every validator that it did not show.
 */
export class AttestationWatch {
  readonly #api: BeaconApi;
  readonly #now: () => number;
  readonly #epochs = new Map<number, Epoch>();
  /** Since when the beacon node has been synced at every reading. */
  #contact: { readonly since: number; readonly clock: ChainClock } | null = null;
  #listed: { readonly digest: string; readonly epoch: number; readonly all: BeaconValidator[] } | null = null;
  #genesisMs: number | null = null;
  #committee: { readonly of: readonly BeaconValidator[]; readonly endsAt: number | null } | null = null;
  #rewardsDueAt = 0;
  #hasRewards = false;

  constructor(api: BeaconApi, now: () => number) {
    this.#api = api;
    this.#now = now;
  }

  /** The beacon node may have restarted, and then takes validators for absent that were not. */
  interrupted(): void {
    this.#contact = null;
  }

  async read(followed: Followed, turns: TurnLog): Promise<SigningReading> {
    try {
      if (!(await this.#api.isSyncing())) return await this.#follow(followed, turns);
      this.interrupted();
      return { error: 'the beacon node is syncing' };
    } catch (error) {
      this.interrupted();
      return { error: messageOf(error) };
    }
  }

  async #follow(followed: Followed, turns: TurnLog): Promise<SigningReading> {
    const { since, clock } = this.#contact ?? (await this.#connect(turns));
    // Not from the head, which is behind after empty slots.
    const epochAt = (time: number): number => Math.max(0, (time - clock.genesisMs) / clock.epochMs);
    const position = epochAt(this.#now());
    const current = Math.floor(position);
    const validators = await this.#validators(followed, current);
    const oldest = current - REWARDS_AFTER_EPOCHS;
    for (const number of this.#epochs.keys()) if (number < oldest) this.#epochs.delete(number);

    const errors: string[] = [];
    for (let number = Math.max(0, oldest); number <= current; number++) {
      const epoch = this.#epoch(number, validators);
      if (number === oldest) await this.#readRewards(number, epoch, clock);
      else {
        // Some beacon nodes show an attestation only once it is in a block, which may be in the next epoch.
        const isComplete = epochAt(since) < number && position >= number + 1.5;
        await this.#readLiveness(number, epoch, isComplete).catch((error: unknown) => errors.push(messageOf(error)));
      }
      const mark = epochMark(epoch.due.length, epoch.due.length - epoch.unseen.size, epoch.isComplete);
      if (mark !== null) turns.record(number, mark);
    }
    // A beacon node whose head is still in the previous epoch may refuse the current one.
    const [error] = errors.length > 1 && !this.#hasRewards ? errors : [];
    const committeeMs = ((await this.#committeeEnd(validators, current, clock)) ?? 0) - this.#now();
    const currentTurn = Math.floor(epochAt(this.#now()));
    return {
      standing: standingIn(current, validators),
      currentTurn,
      ...(committeeMs > 0 && { syncCommitteeSeconds: Math.ceil(committeeMs / 1000) }),
      ...(error && { error }),
    };
  }

  /** Asked once for each listing of the validators. If the beacon node does not say, its last answer stands. */
  async #committeeEnd(
    validators: readonly BeaconValidator[],
    epoch: number,
    clock: ChainClock,
  ): Promise<number | null> {
    if (this.#committee?.of === validators) return this.#committee.endsAt;
    const indices = dueIn(epoch, validators);
    if (indices.length === 0 || indices.length > MOST_KEYS_TO_WAIT) return null;
    const endsAt = await new BeaconDuties(this.#api)
      .syncCommitteeEnd(indices, epoch, clock, AbortSignal.timeout(COMMITTEE_TIMEOUT_MS))
      .catch((error: unknown) => {
        if (!(error instanceof BeaconFailure)) throw error;
        return this.#committee?.endsAt ?? null;
      });
    this.#committee = { of: validators, endsAt };
    return endsAt;
  }

  async #connect(turns: TurnLog): Promise<{ since: number; clock: ChainClock }> {
    const clock = await this.#api.clock();
    if (this.#genesisMs !== null && this.#genesisMs !== clock.genesisMs) {
      // The epochs of another chain have other numbers.
      turns.clear();
      this.#epochs.clear();
    }
    this.#genesisMs = clock.genesisMs;
    this.#listed = null;
    this.#contact = { since: this.#now(), clock };
    return this.#contact;
  }

  async #validators({ ids, digest }: Followed, epoch: number): Promise<readonly BeaconValidator[]> {
    if (this.#listed?.digest !== digest || this.#listed.epoch !== epoch) {
      this.#listed = { digest, epoch, all: await this.#api.validators(ids) };
    }
    return this.#listed.all;
  }

  /** An epoch keeps the validators that it began with, so a key that is added later has not missed it. */
  #epoch(number: number, validators: readonly BeaconValidator[]): Epoch {
    const known = this.#epochs.get(number);
    if (known !== undefined) return known;
    const due = dueIn(number, validators);
    const epoch = { due, unseen: new Set(due), isComplete: false };
    this.#epochs.set(number, epoch);
    return epoch;
  }

  async #readLiveness(number: number, epoch: Epoch, isComplete: boolean): Promise<void> {
    for (const index of await this.#api.seenLive(number, [...epoch.unseen])) epoch.unseen.delete(index);
    epoch.isComplete ||= isComplete;
  }

  async #readRewards(number: number, epoch: Epoch, { genesisMs, epochMs }: ChainClock): Promise<void> {
    if (epoch.unseen.size === 0 || this.#now() < this.#rewardsDueAt) return;
    this.#rewardsDueAt = this.#now() + epochMs / REWARD_TRIES_PER_EPOCH;
    try {
      for (const index of await this.#api.rewarded(number, [...epoch.unseen])) epoch.unseen.delete(index);
      epoch.isComplete = true;
      this.#hasRewards = true;
      this.#rewardsDueAt = genesisMs + (number + REWARDS_AFTER_EPOCHS + 1) * epochMs;
    } catch (error) {
      if (!(error instanceof BeaconFailure)) throw error;
      // The first try of an epoch may come before its first block.
      this.#hasRewards &&= this.#now() < genesisMs + (number + REWARDS_AFTER_EPOCHS + 0.5) * epochMs;
    }
  }
}

function messageOf(error: unknown): string {
  if (error instanceof BeaconFailure) return error.message;
  throw error;
}
