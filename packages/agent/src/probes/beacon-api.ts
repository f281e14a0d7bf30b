import { numberOf, type ProbeResponse } from '@hoodcloud/domain/health/probe-value';
import type { BeaconValidator } from '@hoodcloud/domain/signing/attestations';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { causeOf, ProbeFailure } from './http-exchange.ts';
import { bodyOf, lacksRoute, listIn, numberAt, requestJson, valueAt } from './json-request.ts';

/** The Beacon API allows 64 ids in a query, but Lodestar v1.44.0 refuses more than 20. */
const IDS_PER_QUERY = 20;
/** The answer for this many validators has about 500 KB. */
const IDS_PER_BODY = 1_000;
const VALIDATORS = '/eth/v1/beacon/states/head/validators';

/** The beacon node did not answer as its API specifies. The message names the request and the cause. */
export class BeaconFailure extends Error {}

export interface ChainClock {
  readonly genesisMs: number;
  readonly slotMs: number;
  readonly epochMs: number;
  readonly epochsPerPeriod: number;
}

/** Reads a beacon node by the standard Beacon API. Every method rejects with a `BeaconFailure`. */
export class BeaconApi {
  readonly #name: string;
  readonly #endpoint: EndpointConfig;
  readonly #timeoutMs: number;

  /**
   * @param name the endpoint's name, for messages
   * @param timeoutMs that of each request that is given no signal
   */
  constructor(name: string, endpoint: EndpointConfig, timeoutMs: number) {
    this.#name = name;
    this.#endpoint = endpoint;
    this.#timeoutMs = timeoutMs;
  }

  async clock(signal?: AbortSignal): Promise<ChainClock> {
    const genesisMs = await this.ask('/eth/v1/beacon/genesis', signal, (response) => {
      return numberAt(bodyOf(response), 'data.genesis_time') * 1000;
    });
    return this.ask('/eth/v1/config/spec', signal, (response) => {
      const body = bodyOf(response);
      const slotMs = numberOf(valueAt(body, 'data.SLOT_DURATION_MS')) ?? numberAt(body, 'data.SECONDS_PER_SLOT') * 1000;
      const epochMs = slotMs * numberAt(body, 'data.SLOTS_PER_EPOCH');
      if (epochMs <= 0) throw new ProbeFailure('answered that an epoch has no length');
      return { genesisMs, slotMs, epochMs, epochsPerPeriod: numberAt(body, 'data.EPOCHS_PER_SYNC_COMMITTEE_PERIOD') };
    });
  }

  /** An optimistic head counts: the execution client has yet to verify it, and no validator may attest to it. */
  isSyncing(): Promise<boolean> {
    return this.ask('/eth/v1/node/syncing', undefined, (response) => {
      const body = bodyOf(response);
      return numberAt(body, 'data.is_syncing') !== 0 || numberOf(valueAt(body, 'data.is_optimistic')) === 1;
    });
  }

  /** Those of the indices and public keys that the chain knows. A key whose deposit is pending is not among them. */
  async validators(ids: readonly string[], signal?: AbortSignal): Promise<BeaconValidator[]> {
    const read = (response: ProbeResponse): BeaconValidator[] => listIn(response).map(validatorOf);
    const found = await inBatches([...new Set(ids)], IDS_PER_BODY, async (batch) => {
      const posted = await this.ask(VALIDATORS, signal, ifServed(read), { ids: batch });
      return (
        posted ?? inBatches(batch, IDS_PER_QUERY, (few) => this.ask(`${VALIDATORS}?${query('id', few)}`, signal, read))
      );
    });
    return [...new Map(found.map((one) => [one.index, one])).values()];
  }

  /** Those of the validators that this beacon node has seen at work in the current or the previous epoch. */
  seenLive(epoch: number, indices: readonly string[]): Promise<string[]> {
    const route = '/eth/v1/validator/liveness';
    const read = (response: ProbeResponse): string[] =>
      listIn(response).flatMap((one) => (numberAt(one, 'is_live') === 1 ? String(numberAt(one, 'index')) : []));
    // Lodestar had this route before the standard one.
    const byQuery = (few: readonly string[]): Promise<string[]> =>
      this.ask(`${route}?epoch=${epoch}&${query('indices', few)}`, undefined, read);
    return inBatches(indices, IDS_PER_BODY, async (batch) => {
      const posted = await this.ask(`${route}/${epoch}`, undefined, ifServed(read), batch);
      return posted ?? inBatches(batch, IDS_PER_QUERY, byQuery);
    });
  }

  /** By index, whether the chain has included the validator's attestation. It is known once the next epoch has ended. */
  async inclusions(epoch: number, indices: readonly string[]): Promise<Map<string, boolean>> {
    // While the chain does not finalize, a correct vote earns 0. A miss is always negative.
    const read = (response: ProbeResponse): [string, boolean][] =>
      listIn(response, 'data.total_rewards').map((one) => [
        String(numberAt(one, 'validator_index')),
        numberAt(one, 'source') >= 0 || numberAt(one, 'target') >= 0,
      ]);
    const route = `/eth/v1/beacon/rewards/attestations/${epoch}`;
    // The beacon node replays the epoch for each request, so there are few of them.
    return new Map(await inBatches(indices, 10 * IDS_PER_BODY, (batch) => this.ask(route, undefined, read, batch)));
  }

  async ask<Value>(
    target: string,
    limit: AbortSignal | undefined,
    read: (response: ProbeResponse) => Value,
    body?: unknown,
  ): Promise<Value> {
    const signal = limit ?? AbortSignal.timeout(this.#timeoutMs);
    try {
      return read(await requestJson(this.#endpoint, target, signal, body));
    } catch (error) {
      const request = `${body === undefined ? 'GET' : 'POST'} ${target.split('?')[0]} on endpoint ${this.#name}`;
      throw new BeaconFailure(`${request} ${causeOf(error, signal, this.#timeoutMs)}`, { cause: error });
    }
  }
}

/** No request is sent for an empty list, which would stand for all validators of the chain. */
async function inBatches<Item>(
  ids: readonly string[],
  size: number,
  ask: (batch: readonly string[]) => Promise<Item[]>,
): Promise<Item[]> {
  const items: Item[][] = [];
  for (let start = 0; start < ids.length; start += size) items.push(await ask(ids.slice(start, start + size)));
  return items.flat();
}

function ifServed<Value>(read: (response: ProbeResponse) => Value): (response: ProbeResponse) => Value | null {
  return (response) => (lacksRoute(response) ? null : read(response));
}

function query(name: string, values: readonly string[]): string {
  return values.map((value) => `${name}=${value}`).join('&');
}

function validatorOf(entry: unknown): BeaconValidator {
  return {
    index: String(numberAt(entry, 'index')),
    status: String(valueAt(entry, 'status')),
    activationEpoch: numberOf(valueAt(entry, 'validator.activation_epoch')) ?? 0,
    exitEpoch: numberOf(valueAt(entry, 'validator.exit_epoch')) ?? Number.POSITIVE_INFINITY,
  };
}
