import { createHash } from 'node:crypto';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { readClientToken } from '../../probes/authorization.ts';
import { namingFailure, ProbeFailure } from '../../probes/http-exchange.ts';
import { type Endpoint, lacksRoute, listIn, messageIn, requestJson, textAt } from '../../probes/json-request.ts';

const TIMEOUT_MS = 10_000;
/** After a start, a list that lacks keys is believed once it has not changed for this long. */
const LOADING_MS = 60_000;
/** A Prysm wallet is local or remote, and the route for the other kind answers 500 with one of these. */
const OTHER_WALLET = /not of type Web3Signer|not stored locally/;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** Public keys, sorted and in lower case. */
export interface KeyList {
  readonly all: readonly string[];
  readonly local: readonly string[];
  readonly digest: string;
}

/** Follows the keys of a component's validator clients. Their tokens could also delete keys, so it sends only GET. */
export class LoadedKeys {
  readonly #endpoints: ReadonlyMap<string, EndpointConfig>;
  readonly #now: () => number;
  #last: KeyList | null = null;
  /** Set from a start until its list is believed. */
  #loading: { readonly digest: string; readonly since: number } | 'started' | null = 'started';

  /** @param endpoints of the keymanager API, by name */
  constructor(endpoints: ReadonlyMap<string, EndpointConfig>, now: () => number) {
    this.#endpoints = endpoints;
    this.#now = now;
  }

  restarted(): void {
    this.#loading = 'started';
  }

  /** @throws ProbeFailure if a client does not answer, or may still be loading */
  async read(): Promise<KeyList> {
    const list = await listKeys(this.#endpoints).catch((error: unknown) => {
      // A validator client in an additional unit restarts without a new main process.
      this.restarted();
      throw error;
    });
    if (this.#loading !== null && this.#mayBeIncomplete(list)) {
      if (this.#loading === 'started' || this.#loading.digest !== list.digest) {
        this.#loading = { digest: list.digest, since: this.#now() };
      }
      if (this.#now() - this.#loading.since < LOADING_MS) {
        const count = this.#last === null ? 'no' : `${list.all.length} of its ${this.#last.all.length}`;
        throw new ProbeFailure(`the validator client lists ${count} keys, and may still be loading them`);
      }
    }
    this.#loading = null;
    this.#last = list;
    return list;
  }

  /** A key that was not there before can get its validator slashed, so that never waits. */
  #mayBeIncomplete({ all }: KeyList): boolean {
    if (this.#last === null) return all.length === 0;
    const before = new Set(this.#last.all);
    return all.length < before.size && all.every((key) => before.has(key));
  }
}

/** @throws ProbeFailure */
export async function listKeys(endpoints: ReadonlyMap<string, EndpointConfig>): Promise<KeyList> {
  const [stored, remote] = [new Set<string>(), new Set<string>()];
  for (const [name, endpoint] of endpoints) {
    const keystores = await keysAt(name, endpoint, '/eth/v1/keystores', 'validating_pubkey');
    const remotekeys = await keysAt(name, endpoint, '/eth/v1/remotekeys', 'pubkey');
    if (keystores === null && remotekeys === null) {
      throw new ProbeFailure(`endpoint ${name} does not serve the keymanager API: check its url in agent.yaml`);
    }
    for (const key of keystores ?? []) stored.add(key);
    for (const key of remotekeys ?? []) remote.add(key);
  }
  const all = [...new Set([...stored, ...remote])].sort();
  const digest = createHash('sha256').update(all.join()).digest('hex').slice(0, 16);
  // Lighthouse lists the keys of a remote signer among its keystores too.
  return { all, local: all.filter((key) => !remote.has(key)), digest };
}

/** Null if the client has no such list. Any other failure must not look like an empty one. */
async function keysAt(name: string, endpoint: EndpointConfig, path: string, field: string): Promise<string[] | null> {
  return namingFailure(`GET ${path} on endpoint ${name}`, TIMEOUT_MS, async (signal) => {
    const response = await requestJson(await connectionTo(endpoint), path, signal);
    if (lacksRoute(response) || OTHER_WALLET.test(messageIn(response.body))) return null;
    const keys = listIn(response).map((entry) => textAt(entry, field).toLowerCase());
    if (keys.every((key) => /^0x[\da-f]{96}$/.test(key))) return keys;
    throw new ProbeFailure(`answered a ${field} that is not a public key`);
  });
}

async function connectionTo({ url, auth }: EndpointConfig): Promise<Endpoint> {
  const file = auth?.type === 'bearer' ? auth.token_file : undefined;
  return {
    url,
    auth: file === undefined ? auth : { type: 'bearer', token: await readClientToken(file) },
    // Teku insists on TLS, with a certificate of the operator's own. On this host that is no weaker than plain HTTP.
    selfSigned: LOOPBACK.test(new URL(url).hostname),
  };
}
