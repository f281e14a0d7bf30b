import { isSigned, turnsFrom } from '@hoodcloud/domain/signing/turns';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { BeaconApi } from '../../probes/beacon-api.ts';
import { ProbeFailure } from '../../probes/http-exchange.ts';
import { withNetwork } from '../network-reader.ts';
import type { RunningProcess, SigningReader, SigningReading, SigningSource, TurnLog } from '../signing-reader.ts';
import { AttestationWatch, type Followed } from './attestation-watch.ts';
import { LoadedKeys } from './loaded-keys.ts';

const BEACON_TIMEOUT_MS = 20_000;
const NO_KEYS =
  "the validator client's keys are unknown: turn on its keymanager API and set endpoints.keymanager in agent.yaml, " +
  'or list its validators there';
const NO_BEACON = "attestations can't be read: set endpoints.beacon in agent.yaml to the URL of its beacon node";

/** Where a component's validators are listed, and who knows what they do. */
export interface EthereumSigner {
  readonly keymanagers: ReadonlyMap<string, EndpointConfig>;
  /** The indices or public keys in agent.yaml. */
  readonly ids: readonly string[] | null;
  readonly beacon: BeaconApi | null;
}

/** Null unless the component runs Ethereum validators, or agent.yaml says that some depend on it. */
export function ethereumSigner(source: SigningSource): EthereumSigner | null {
  const own = source.component.probes;
  const keymanagers = new Map<string, EndpointConfig>();
  for (const name of own.endpointNames) {
    const endpoint = own.endpoint(name);
    if (endpoint && /^keymanager(-|$)/.test(name)) keymanagers.set(name, endpoint);
  }
  if (keymanagers.size === 0 && !own.isValidatorClient && !own.validators?.length) return null;
  const node = [own, ...source.siblings.map(({ probes }) => probes)];
  const name = source.probes.find(({ path }) => path.startsWith('/eth/v1/node/'))?.endpoint ?? 'beacon';
  const [beacon = null] = [...new Set(['beacon', name])].flatMap((one) =>
    node.flatMap((probes) => probes.endpoint(one) ?? []).map((found) => new BeaconApi(one, found, BEACON_TIMEOUT_MS)),
  );
  const ids = node.find(({ validators }) => validators?.length)?.validators ?? null;
  return { keymanagers, ids, beacon };
}

export function ethereumReader(source: SigningSource, now: () => number = Date.now): SigningReader | null {
  const signer = ethereumSigner(source);
  if (signer === null) return null;
  const { keymanagers, ids, beacon } = signer;
  const reader = new EthereumReader(
    keymanagers.size === 0 ? null : new LoadedKeys(keymanagers, now),
    beacon ? new AttestationWatch(beacon, now, source.statePath) : null,
    ids ? { ids, digest: 'agent.yaml' } : null,
  );
  return withNetwork(source, reader);
}

class EthereumReader implements SigningReader {
  readonly unit = 'epoch';
  readonly #keys: LoadedKeys | null;
  readonly #attestations: AttestationWatch | null;
  /** Outlasts a validator client that is down or has lost all keys, so that their misses are seen. */
  #followed: Followed | null;
  /** The first epoch in which the client was seen without any key. */
  #emptySince: number | undefined;
  #process: RunningProcess | null = null;

  constructor(keys: LoadedKeys | null, attestations: AttestationWatch | null, listed: Followed | null) {
    this.#keys = keys;
    this.#attestations = attestations;
    this.#followed = listed;
  }

  async read(process: RunningProcess, turns: TurnLog): Promise<SigningReading> {
    if (process !== this.#process) {
      this.#process = process;
      this.#keys?.restarted();
      this.#attestations?.interrupted();
    }
    const ofKeys = await this.#readKeys(turns);
    if (this.#followed === null) return { error: NO_KEYS, ...ofKeys };
    const ofChain = (await this.#attestations?.read(this.#followed, turns)) ?? { error: NO_BEACON };
    this.#emptySince = ofKeys.keys?.count === 0 ? (this.#emptySince ?? ofChain.currentTurn) : undefined;
    const error = [ofKeys.error, ofChain.error].filter(Boolean).join('; ');
    return { ...ofKeys, ...ofChain, ...(error && { error }) };
  }

  async #readKeys(turns: TurnLog): Promise<SigningReading> {
    if (this.#keys === null) return {};
    try {
      const { all, local, digest } = await this.#keys.read();
      const haveMoved = this.#emptySince !== undefined && [...turnsFrom(turns, this.#emptySince + 1)].some(isSigned);
      if (all.length > 0 || this.#followed === null || haveMoved) this.#followed = { ids: all, digest };
      return { keys: { identity: digest, count: all.length }, localKeys: local.map((key) => key.slice(2, 18)) };
    } catch (error) {
      if (error instanceof ProbeFailure) return { error: error.message };
      throw error;
    }
  }
}
