import type { ProbeResponse } from '@hoodcloud/domain/health/probe-value';
import type { DutyWindow } from '@hoodcloud/domain/node/node-duty';
import { syncCommitteeEnd } from '@hoodcloud/domain/signing/sync-committee';
import { type BeaconApi, BeaconFailure, type ChainClock } from './beacon-api.ts';
import { listIn, numberAt } from './json-request.ts';

export interface BeaconQuery {
  readonly marginMs: number;
  readonly syncCommittee: boolean;
}

/** Asks a beacon node, by the standard Beacon API, when some validators must be running. It only reads. */
export class BeaconDuties {
  readonly #api: BeaconApi;

  constructor(api: BeaconApi) {
    this.#api = api;
  }

  /**
   * The duties from `now` on, as far as the margin reaches and the chain has assigned them.
   * @throws BeaconFailure
   */
  async windows(
    indices: readonly string[],
    query: BeaconQuery,
    now: number,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const clock = await this.#api.clock(signal);
    const epochAt = (time: number) => Math.max(0, Math.floor((time - clock.genesisMs) / clock.epochMs));
    const epoch = epochAt(now);
    const windows = await this.#proposals(new Set(indices), epoch, clock, signal);
    // A request may take until the next epoch, so that one is always read.
    const next = await this.#proposals(new Set(indices), epoch + 1, clock, signal).catch((error: unknown) => {
      if (!(error instanceof BeaconFailure)) throw error;
      return [unassigned(epoch + 1, clock, query.marginMs)];
    });
    windows.push(...next);
    if (!query.syncCommittee) return windows;
    const periodOf = (one: number) => Math.floor(one / clock.epochsPerPeriod);
    const nextPeriod = (periodOf(epoch) + 1) * clock.epochsPerPeriod;
    const epochs = epochAt(now + query.marginMs + clock.slotMs) >= nextPeriod ? [epoch, nextPeriod] : [epoch];
    for (const one of epochs) windows.push(...(await this.#syncCommittee(indices, one, clock, signal)));
    return windows;
  }

  /**
   * The slots in which they attest, in this epoch and the next. Aggregation keeps an attester busy until its slot ends.
   * @throws BeaconFailure
   */
  async attestations(
    indices: readonly string[],
    epoch: number,
    clock: ChainClock,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const read = (response: ProbeResponse) => listIn(response).map((duty) => slotWindow(duty, 'attests', clock));
    const ask = (one: number) => this.#api.ask(`/eth/v1/validator/duties/attester/${one}`, signal, read, indices);
    return (await Promise.all([ask(epoch), ask(epoch + 1)])).flat();
  }

  /**
   * When they leave the sync committee; null if there is no such end to wait for.
   * @throws BeaconFailure
   */
  async syncCommitteeEnd(
    indices: readonly string[],
    epoch: number,
    clock: ChainClock,
    signal: AbortSignal,
  ): Promise<number | null> {
    const next = epoch - (epoch % clock.epochsPerPeriod) + clock.epochsPerPeriod;
    const seats = await Promise.all([epoch, next].map((one) => this.#syncCommittee(indices, one, clock, signal)));
    return syncCommitteeEnd(seats.flat(), clock.genesisMs + next * clock.epochMs);
  }

  async #proposals(
    own: ReadonlySet<string>,
    epoch: number,
    clock: ChainClock,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const read = (response: ProbeResponse): DutyWindow[] =>
      listIn(response)
        .filter((duty) => own.has(String(numberAt(duty, 'validator_index'))))
        .map((duty) => slotWindow(duty, 'proposes', clock));
    // Every client serves version 1, until it is removed in favor of version 2.
    const first = await this.#api.ask(`/eth/v1/validator/duties/proposer/${epoch}`, signal, (response) =>
      response.status === 404 || response.status === 410 ? null : read(response),
    );
    return first ?? this.#api.ask(`/eth/v2/validator/duties/proposer/${epoch}`, signal, read);
  }

  #syncCommittee(
    indices: readonly string[],
    epoch: number,
    clock: ChainClock,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const first = epoch - (epoch % clock.epochsPerPeriod);
    const end = first + clock.epochsPerPeriod;
    // A member signs from the slot before its period on.
    const from = clock.genesisMs + first * clock.epochMs - clock.slotMs;
    const read = (response: ProbeResponse): DutyWindow[] =>
      listIn(response).map((duty) => ({
        from,
        until: clock.genesisMs + end * clock.epochMs,
        what: `validator ${numberAt(duty, 'validator_index')} is in the sync committee of epochs ${first} to ${end - 1}`,
      }));
    return this.#api.ask(`/eth/v1/validator/duties/sync/${epoch}`, signal, read, indices);
  }
}

function slotWindow(duty: unknown, verb: string, { genesisMs, slotMs }: ChainClock): DutyWindow {
  const slot = numberAt(duty, 'slot');
  const from = genesisMs + slot * slotMs;
  return { from, until: from + slotMs, what: `validator ${numberAt(duty, 'validator_index')} ${verb} in slot ${slot}` };
}

/**
 * Some beacon nodes list an epoch's proposers only once it has begun, and any of its slots may be ours. With a long
 * margin that would block every moment, so the first half of the epoch before it stays free.
 */
function unassigned(epoch: number, { genesisMs, epochMs }: ChainClock, marginMs: number): DutyWindow {
  const start = genesisMs + epoch * epochMs;
  const what = `the proposers of epoch ${epoch} are not known yet`;
  return { from: start + Math.max(0, marginMs - epochMs / 2), until: start, what };
}
