import { createHash } from 'node:crypto';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type ForkScheduleSchema,
  type KnownForkSchema,
  type Probe,
  ProbeSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { asRecord } from '@hoodcloud/domain/release/import/announcement';
import {
  consensusSchedule,
  executionSchedule,
  type ForkAnswer,
  type ForkLayer,
  type KnownFork,
  layerOfProbe,
  MAX_FORK_PARAMETERS,
} from '@hoodcloud/domain/timed-fork/fork-schedule';
import { namingFailure, ProbeFailure } from './http-exchange.ts';
import { askProbe } from './json-probe.ts';
import type { Endpoint } from './json-request.ts';

const TIMEOUT_MS = 10_000;
/** A client's forks change only when it restarts or passes one, and both are noticed without asking. */
const REFRESH_MS = 300_000;
/** The pause after a request that gave no schedule. It doubles up to the longest. */
const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 60_000;
/** From a fork's time until the client has passed it, it is asked this often. */
const AT_FORK_MS = 5_000;

const SYNCING = { unknown: 'is syncing' };
const NOT_ASKED = { unknown: 'has not answered since it started' };

export type ForkReport = MessageInitShape<typeof ForkScheduleSchema>;

/** A component that can be asked for its forks. */
export interface ForkSource {
  readonly layer: ForkLayer;
  readonly endpoint: Endpoint;
}

/** Recognises an Ethereum client by the profile's probes. Null for any other component. */
export function forkSourceOf(
  probes: readonly Probe[],
  endpointOf: (name: string) => Endpoint | null,
): ForkSource | null {
  for (const probe of probes) {
    const [layer, endpoint] = [layerOfProbe(probe.method || probe.path), endpointOf(probe.endpoint)];
    if (layer !== null && endpoint !== null) return { layer, endpoint };
  }
  return null;
}

/** What a heartbeat has just found out about the component. */
export interface Observed {
  /** Changes with each start; null while it does not run. */
  readonly process: string | null;
  /** Whether its health probes were answered. */
  readonly answers: boolean;
}

/** Follows the forks that one client knows, in the background, so that no heartbeat waits for it. */
export class KnownForks {
  readonly #now: () => number;
  #source: ForkSource | null = null;
  #seen: Observed = { process: null, answers: true };
  /** Replaced at each start, so that a late answer of the previous process is dropped. */
  #reading = firstReading();

  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  /**
   * Returns what the running process last answered, and asks it again if that is due.
   * @param source null if it is no Ethereum client; undefined between sessions, when no probes are known
   */
  poll(source: ForkSource | null | undefined, seen: Observed): ForkReport | null {
    if (source !== undefined) this.#source = source;
    if (seen.process !== this.#seen.process) this.#reading = firstReading();
    // A client behind a wrapper script restarts without a new main process.
    if (seen.answers && !this.#seen.answers) this.#reading.dueAt = 0;
    this.#seen = seen;
    if (this.#source === null) return null;
    const { layer } = this.#source;
    if (seen.process === null) return { layer, unknown: 'is not running' };
    if (!this.#reading.asking && this.#now() >= this.#reading.dueAt) void this.#refresh(this.#source);
    return { layer, ...this.#reading.report };
  }

  async #refresh(source: ForkSource): Promise<void> {
    const reading = this.#reading;
    reading.asking = true;
    reading.dueAt = Number.POSITIVE_INFINITY;
    const answer = await askForks(source);
    const now = this.#now();
    reading.asking = false;
    if ('unknown' in answer) {
      reading.report = answer;
      reading.dueAt = Math.min(reading.dueAt, now + reading.retryMs);
      reading.retryMs = Math.min(reading.retryMs * 2, LONGEST_RETRY_MS);
      return;
    }
    const { current, next } = answer;
    reading.report = { current: wireFork(current), ...(next && { next: wireFork(next) }) };
    reading.retryMs = FIRST_RETRY_MS;
    // A head that stays before the fork is asked about less and less often.
    const atFork =
      next === null ? Number.POSITIVE_INFINITY : Math.max(next.at, now + AT_FORK_MS + (now - next.at) / 10);
    reading.dueAt = Math.min(reading.dueAt, now + REFRESH_MS, atFork);
  }
}

function firstReading(): { report: ForkReport; dueAt: number; retryMs: number; asking: boolean } {
  return { report: NOT_ASKED, dueAt: 0, retryMs: FIRST_RETRY_MS, asking: false };
}

/** Asks a client once. A syncing one is not believed, because it names the forks around its head. Never rejects. */
async function askForks({ layer, endpoint }: ForkSource): Promise<ForkAnswer> {
  const ask = async (name: string): Promise<unknown> => {
    const probe = create(ProbeSchema, layer === 'execution' ? { method: name } : { path: name });
    const { body } = await namingFailure(name, TIMEOUT_MS, (signal) =>
      askProbe(probe, { ...endpoint, allow: [name] }, signal),
    );
    return asRecord(body)?.[layer === 'execution' ? 'result' : 'data'];
  };
  try {
    if (layer === 'execution') {
      return (await ask('eth_syncing')) === false ? executionSchedule(await ask('eth_config')) : SYNCING;
    }
    const syncing = await ask('/eth/v1/node/syncing');
    if (asRecord(syncing)?.is_syncing !== false) return SYNCING;
    const forks = await ask('/eth/v1/config/fork_schedule');
    const spec = await ask('/eth/v1/config/spec');
    return consensusSchedule({ syncing, forks, spec, genesis: await ask('/eth/v1/beacon/genesis') });
  } catch (error) {
    return { unknown: `did not say: ${error instanceof ProbeFailure ? error.message : String(error)}` };
  }
}

/** Parameters travel as digests, because every heartbeat repeats them. */
function wireFork({ at, id, name, parameters }: KnownFork): MessageInitShape<typeof KnownForkSchema> {
  const digests = Object.entries(parameters)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .slice(0, MAX_FORK_PARAMETERS)
    .map(([field, text]) => [field.slice(0, 50), createHash('sha256').update(text).digest('base64url').slice(0, 11)]);
  return { timeMs: BigInt(at), id, name, parameters: Object.fromEntries(digests) };
}
