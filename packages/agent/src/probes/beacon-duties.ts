import { parseJsonPath, selectJson } from '@hoodcloud/domain/health/json-path';
import { numberOf, type ProbeResponse } from '@hoodcloud/domain/health/probe-value';
import type { DutyWindow } from '@hoodcloud/domain/node/duty-windows';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { causeOf, ProbeFailure } from './http-exchange.ts';
import { requestJson, statusFailure } from './json-request.ts';

/** The Beacon API allows 64 ids in a query, and some servers limit the URL to 4 KB. */
const IDS_PER_REQUEST = 30;

/** The beacon node did not say what the duties are. The message names the request and the cause. */
export class DutiesUnknown extends Error {}

export interface BeaconQuery {
  readonly marginMs: number;
  readonly syncCommittee: boolean;
}

interface ChainClock {
  readonly genesisMs: number;
  readonly slotMs: number;
  readonly epochMs: number;
  readonly epochsPerPeriod: number;
}

/** Asks a beacon node, by the standard Beacon API, when some validators must be running. It only reads. */
export class BeaconDuties {
  readonly #name: string;
  readonly #endpoint: EndpointConfig;
  readonly #timeoutMs: number;

  /** @param name the endpoint's name, for messages */
  constructor(name: string, endpoint: EndpointConfig, timeoutMs: number) {
    this.#name = name;
    this.#endpoint = endpoint;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * The indices of those validators that the chain knows. One whose deposit is pending has no index, and no duties.
   * @throws DutiesUnknown
   */
  async indicesOf(ids: readonly string[], signal: AbortSignal): Promise<string[]> {
    const indices: string[] = [];
    for (let start = 0; start < ids.length; start += IDS_PER_REQUEST) {
      const query = `?id=${ids.slice(start, start + IDS_PER_REQUEST).join(',')}`;
      const found = await this.#ask(`/eth/v1/beacon/states/head/validators${query}`, signal, (response) =>
        listIn(response).map((validator) => String(numberAt(validator, 'index'))),
      );
      indices.push(...found);
    }
    return [...new Set(indices)];
  }

  /**
   * The duties from `now` on, as far as the margin reaches and the chain has assigned them.
   * @throws DutiesUnknown
   */
  async windows(
    indices: readonly string[],
    query: BeaconQuery,
    now: number,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const clock = await this.#clock(signal);
    const epochAt = (time: number) => Math.max(0, Math.floor((time - clock.genesisMs) / clock.epochMs));
    const epoch = epochAt(now);
    const windows = await this.#proposals(new Set(indices), epoch, clock, signal);
    // A request may take until the next epoch, so that one is always read.
    const next = await this.#proposals(new Set(indices), epoch + 1, clock, signal).catch((error: unknown) => {
      if (!(error instanceof DutiesUnknown)) throw error;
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

  async #clock(signal: AbortSignal): Promise<ChainClock> {
    const genesisMs = await this.#ask('/eth/v1/beacon/genesis', signal, (response) => {
      return numberAt(bodyOf(response), 'data.genesis_time') * 1000;
    });
    return this.#ask('/eth/v1/config/spec', signal, (response) => {
      const body = bodyOf(response);
      const slotMs = optionalNumberAt(body, 'data.SLOT_DURATION_MS') ?? numberAt(body, 'data.SECONDS_PER_SLOT') * 1000;
      const epochMs = slotMs * numberAt(body, 'data.SLOTS_PER_EPOCH');
      return { genesisMs, slotMs, epochMs, epochsPerPeriod: numberAt(body, 'data.EPOCHS_PER_SYNC_COMMITTEE_PERIOD') };
    });
  }

  async #proposals(
    own: ReadonlySet<string>,
    epoch: number,
    clock: ChainClock,
    signal: AbortSignal,
  ): Promise<DutyWindow[]> {
    const read = (response: ProbeResponse): DutyWindow[] =>
      listIn(response).flatMap((duty) => {
        const [index, slot] = [numberAt(duty, 'validator_index'), numberAt(duty, 'slot')];
        const from = clock.genesisMs + slot * clock.slotMs;
        const what = `validator ${index} proposes in slot ${slot}`;
        return own.has(String(index)) ? [{ from, until: from + clock.slotMs, what }] : [];
      });
    // Every client serves version 1, until it is removed in favor of version 2.
    const first = await this.#ask(`/eth/v1/validator/duties/proposer/${epoch}`, signal, (response) =>
      response.status === 404 || response.status === 410 ? null : read(response),
    );
    return first ?? this.#ask(`/eth/v2/validator/duties/proposer/${epoch}`, signal, read);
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
    return this.#ask(`/eth/v1/validator/duties/sync/${epoch}`, signal, read, indices);
  }

  async #ask<Value>(
    target: string,
    signal: AbortSignal,
    read: (response: ProbeResponse) => Value,
    body?: unknown,
  ): Promise<Value> {
    try {
      return read(await requestJson(this.#endpoint, target, signal, body));
    } catch (error) {
      const request = `${body === undefined ? 'GET' : 'POST'} ${target.split('?')[0]} on endpoint ${this.#name}`;
      throw new DutiesUnknown(`${request} ${causeOf(error, signal, this.#timeoutMs)}`, { cause: error });
    }
  }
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

function bodyOf(response: ProbeResponse): unknown {
  if (response.status !== 200) throw statusFailure(response);
  return response.body;
}

function listIn(response: ProbeResponse): readonly unknown[] {
  const { data } = Object(bodyOf(response)) as { data?: unknown };
  if (Array.isArray(data)) return data;
  throw new ProbeFailure('answered without a list in data');
}

function optionalNumberAt(document: unknown, path: string): number | null {
  const steps = parseJsonPath(path) ?? [];
  const { depth, value } = selectJson(document, steps);
  return depth === steps.length ? numberOf(value) : null;
}

function numberAt(document: unknown, path: string): number {
  const number = optionalNumberAt(document, path);
  if (number === null) throw new ProbeFailure(`answered without a number in ${path}`);
  return number;
}
