import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import { type ProbeResponse, probeValueOf } from '@hoodcloud/domain/health/probe-value';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { isAllowedRead } from './allowed-reads.ts';
import { namingFailure, ProbeFailure } from './http-exchange.ts';
import { type Endpoint, messageIn, requestJson, statusFailure } from './json-request.ts';
import type { MetricSample, Scrape } from './metrics-scrape.ts';

/** The values of a probe as metrics, or why the request failed. */
export interface ProbeReading extends Scrape {
  /** Per value that is missing although the request did not fail: the reason. */
  readonly valueErrors: Readonly<Record<string, string>>;
}

/** Sends one HTTP JSON or JSON-RPC request and extracts its values. Never throws. */
export function runProbe(probe: Probe, endpoint: Endpoint, timeoutMs: number): Promise<ProbeReading> {
  const read = async (signal: AbortSignal): Promise<ProbeReading> =>
    valuesOf(probe, await askProbe(probe, endpoint, signal));
  return namingFailure(probeName(probe), timeoutMs, read).catch(({ message }: ProbeFailure) => ({
    samples: [],
    valueErrors: {},
    error: message,
  }));
}

/** Names the endpoint instead of its URL, whose path may hold an API key. */
export function probeName({ endpoint, method, path }: Probe): string {
  return `${method || `GET ${path}`} on endpoint ${endpoint}`;
}

/** Sends a probe's request if the endpoint allows it. @throws ProbeFailure, or a network error */
export async function askProbe(probe: Probe, endpoint: Endpoint, signal: AbortSignal): Promise<ProbeResponse> {
  const { method, path, paramsJson } = probe;
  const [name = ''] = method === '' ? path.split('?') : [method];
  if (!isAllowedRead(name, endpoint.allow) || name.startsWith('/') !== (method === '')) {
    throw new ProbeFailure(`is not allowed: if it only reads, add ${name} to the endpoint's allow list in agent.yaml`);
  }
  if (method === '') return withAcceptedStatus(probe, await requestJson(endpoint, path, signal));
  const params = JSON.parse(paramsJson || '[]');
  const response = await requestJson(endpoint, '', signal, { jsonrpc: '2.0', id: 1, method, params });
  // The error comes first, because Bitcoin Core sends it with status 404 or 500.
  const { error } = Object(response.body) as { error?: unknown };
  if (error !== undefined && error !== null) {
    const { code } = Object(error) as { code?: unknown };
    if (typeof code === 'number' && probe.acceptedErrorCodes.includes(code)) return response;
    const message = messageIn(typeof error === 'string' ? { message: error } : error);
    throw new ProbeFailure(`answered ${typeof code === 'number' ? `error ${code}` : 'an error'}${message}`);
  }
  if (Object.hasOwn(Object(withAcceptedStatus(probe, response).body), 'result')) return response;
  throw new ProbeFailure('answered something that is not a JSON-RPC response');
}

function withAcceptedStatus({ acceptedStatuses }: Probe, response: ProbeResponse): ProbeResponse {
  const { status } = response;
  if ((status >= 200 && status < 300) || acceptedStatuses.includes(status)) return response;
  throw statusFailure(response);
}

function valuesOf(probe: Probe, response: ProbeResponse): ProbeReading {
  // A default must not make up a value from some other server's page.
  const needsJson = probe.values.some(({ type, path }) => type !== 'status' && path !== '.');
  if (needsJson && typeof response.body === 'string') throw new ProbeFailure('answered something that is not JSON');
  const samples: MetricSample[] = [];
  const problems: [string, string][] = [];
  for (const rule of probe.values) {
    const result = probeValueOf(rule, response);
    if ('value' in result) samples.push({ name: rule.name, labels: {}, value: result.value });
    else problems.push([rule.name, `${probeName(probe)} gave no ${rule.name}: ${result.problem}`]);
  }
  return { samples, valueErrors: Object.fromEntries(problems), error: '' };
}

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
