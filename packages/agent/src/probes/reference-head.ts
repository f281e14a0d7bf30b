import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { probeName, runProbe } from './json-probe.ts';

/** Public endpoints limit their request rate, and heartbeats come several times a second after a change. */
const REFRESH_MS = 10_000;

export interface ReferenceReading {
  /** The last height that the endpoint reported, even if it has failed since; null if it never did. */
  readonly height: number | null;
  /** Why the last request failed; empty if it succeeded. */
  readonly error: string;
}

/** Follows the chain's head on another server, in the background, so that a slow one delays no heartbeat. */
export class ReferenceHead {
  readonly #now: () => number;
  #last: ReferenceReading = { height: null, error: '' };
  #dueAt = Number.NEGATIVE_INFINITY;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Returns the last reading, and starts a request if one is due. */
  poll(probe: Probe, endpoint: EndpointConfig, timeoutMs: number): ReferenceReading {
    if (this.#now() >= this.#dueAt) void this.#refresh(probe, endpoint, timeoutMs);
    return this.#last;
  }

  async #refresh(probe: Probe, endpoint: EndpointConfig, timeoutMs: number): Promise<void> {
    this.#dueAt = Number.POSITIVE_INFINITY;
    const { samples, error, valueErrors } = await runProbe(probe, { ...endpoint, remote: true }, timeoutMs);
    const height = heightOf(samples);
    const cause = error || (Object.values(valueErrors)[0] ?? `${probeName(probe)} gave no height`);
    this.#last = height === null ? { height: this.#last.height, error: cause } : { height, error: '' };
    this.#dueAt = this.#now() + REFRESH_MS;
  }
}
