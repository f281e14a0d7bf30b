import {
  type BeaconValidator,
  dueIn,
  type EpochAttendance,
  epochMark,
  isChainWideDrop,
  sampleBeside,
  standingIn,
  type UsualMisses,
} from '@hoodcloud/domain/signing/attestations';
import { MOST_KEYS_TO_WAIT } from '@hoodcloud/domain/signing/sync-committee';
import { isSigned, MARKS } from '@hoodcloud/domain/signing/turns';
import { type StateFile, stateFile } from '../../lifecycle/state-file.ts';
import { type BeaconApi, BeaconFailure, type ChainClock } from '../../probes/beacon-api.ts';
import { BeaconDuties } from '../../probes/beacon-duties.ts';
import type { SigningReading, TurnLog } from '../signing-reader.ts';

/** Rewards exist for an epoch once the next one has ended. */
const REWARDS_AFTER_EPOCHS = 2;
/** They are costly for the beacon node, so a request that failed is repeated only this often. */
const REWARD_TRIES_PER_EPOCH = 4;
const COMMITTEE_TIMEOUT_MS = 5_000;
/** This many good epochs say what is usual. Bad ones never replace them, however long they go on. */
const USUAL_EPOCHS = 32;

interface Epoch extends EpochAttendance {
  /** Liveness only ever shrinks it, because a beacon node forgets at a restart what it has seen. */
  readonly unseen: Set<string>;
  isComplete: boolean;
  othersMissed: number | null;
  wasMarked?: boolean;
}

/** Kept on disk, or an agent that restarts while keys are silent would take that for usual. */
interface Remembered {
  readonly genesisMs: number;
  readonly usual: readonly (readonly [number, UsualMisses])[];
}

/** The validators that are followed. */
export interface Followed {
  readonly ids: readonly string[];
  /** Changes when they do. */
  readonly digest: string;
}

/**
 * Follows attestations. Liveness answers at once but is one beacon node's view, which may count an attestation that it
 * never published. So the chain's rewards have the last word.
 */
export class AttestationWatch {
  readonly #api: BeaconApi;
  readonly #now: () => number;
  readonly #epochs = new Map<number, Epoch>();
  readonly #usual: Map<number, UsualMisses>;
  readonly #file: StateFile<Remembered> | null;
  /** Since when the beacon node has been synced at every reading. */
  #contact: { readonly since: number; readonly clock: ChainClock } | null = null;
  #listed: { readonly digest: string; readonly epoch: number; readonly all: BeaconValidator[] } | null = null;
  #genesisMs: number | null;
  #committee: { readonly of: readonly BeaconValidator[]; readonly endsAt: number | null } | null = null;
  #rewardsDueAt = 0;
  #hasRewards = false;
  /** The rewards have contradicted it. Its marks would follow every missed epoch, and hide that they are in a row. */
  #distrustsLiveness = false;

  constructor(api: BeaconApi, now: () => number, statePath?: string) {
    this.#api = api;
    this.#now = now;
    this.#file = statePath === undefined ? null : stateFile(statePath);
    const remembered = this.#file?.read();
    this.#usual = new Map(remembered?.usual);
    this.#genesisMs = remembered?.genesisMs ?? null;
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
    // The mark of the epoch before may still depend on these rewards.
    for (const number of this.#epochs.keys()) if (number < oldest - 1) this.#epochs.delete(number);

    const errors: string[] = [];
    for (let number = Math.max(0, oldest); number <= current; number++) {
      const epoch = this.#epoch(number, validators);
      if (number === oldest) await this.#readRewards(number, epoch, clock);
      else if (this.#distrustsLiveness && this.#hasRewards) {
        for (const index of epoch.due) epoch.unseen.add(index);
        epoch.isComplete = false;
      } else {
        // Some beacon nodes show an attestation only once it is in a block, which may be in the next epoch.
        const isComplete = epochAt(since) < number && position >= number + 1.5;
        await this.#readLiveness(number, epoch, isComplete).catch((error: unknown) => errors.push(messageOf(error)));
      }
    }
    for (const [number, epoch] of this.#epochs) this.#mark(number, epoch, turns);
    await this.#file?.write({ genesisMs: clock.genesisMs, usual: [...this.#usual] });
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

  #mark(number: number, epoch: Epoch, turns: TurnLog): void {
    const before = this.#usualBefore(number);
    const mark = epochMark(epoch, before, this.#epochs.get(number + 1));
    epoch.wasMarked ||= mark !== null;
    if (epoch.wasMarked) turns.record(number, mark ?? MARKS.unread);
    if (epoch.isComplete && isSigned(mark ?? '') && !isChainWideDrop(epoch, before)) {
      this.#usual.set(number, { own: epoch.unseen.size / epoch.due.length, others: epoch.othersMissed });
    } else this.#usual.delete(number);
    if (this.#usual.size > USUAL_EPOCHS) this.#usual.delete(Math.min(...this.#usual.keys()));
  }

  #usualBefore(epoch: number): UsualMisses[] {
    return [...this.#usual].flatMap(([number, misses]) => (number < epoch ? misses : []));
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
      this.#usual.clear();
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
    const epoch = { due, unseen: new Set(due), isComplete: false, othersMissed: null };
    this.#epochs.set(number, epoch);
    return epoch;
  }

  async #readLiveness(number: number, epoch: Epoch, isComplete: boolean): Promise<void> {
    for (const index of await this.#api.seenLive(number, [...epoch.unseen])) epoch.unseen.delete(index);
    epoch.isComplete ||= isComplete;
  }

  async #readRewards(number: number, epoch: Epoch, { genesisMs, epochMs }: ChainClock): Promise<void> {
    if (epoch.due.length === 0 || this.#now() < this.#rewardsDueAt) return;
    this.#rewardsDueAt = this.#now() + epochMs / REWARD_TRIES_PER_EPOCH;
    try {
      const others = dueIn(number, await this.#api.validators(sampleBeside(epoch.due)));
      const included = await this.#api.inclusions(number, [...epoch.due, ...others]);
      const own = new Set(epoch.due);
      const ofOthers = [...included].filter(([index]) => !own.has(index));
      if (ofOthers.length > 0) epoch.othersMissed = ofOthers.filter(([, was]) => !was).length / ofOthers.length;
      this.#correct(epoch, included, this.#usualBefore(number));
      this.#hasRewards = true;
      this.#rewardsDueAt = genesisMs + (number + REWARDS_AFTER_EPOCHS + 1) * epochMs;
    } catch (error) {
      if (!(error instanceof BeaconFailure)) throw error;
      // The first try of an epoch may come before its first block.
      this.#hasRewards &&= this.#now() < genesisMs + (number + REWARDS_AFTER_EPOCHS + 0.5) * epochMs;
    }
  }

  #correct(epoch: Epoch, included: ReadonlyMap<string, boolean>, before: readonly UsualMisses[]): void {
    // A chain in trouble loses attestations that were published properly.
    const lost = isChainWideDrop(epoch, before)
      ? []
      : epoch.due.filter((index) => included.get(index) === false && !epoch.unseen.has(index));
    for (const index of epoch.due) if (included.get(index)) epoch.unseen.delete(index);
    for (const index of lost) epoch.unseen.add(index);
    epoch.isComplete = true;
    this.#distrustsLiveness = (this.#distrustsLiveness || lost.length > 0) && !isSigned(epochMark(epoch, before) ?? '');
  }
}

function messageOf(error: unknown): string {
  if (error instanceof BeaconFailure) return error.message;
  throw error;
}
