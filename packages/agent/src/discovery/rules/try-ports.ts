import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { probeValueOf } from '@hoodcloud/domain/health/probe-value';
import { valuesOfOptions } from '../commands/arguments.ts';
import { addressOf, routeTo, socketsOf } from './addresses.ts';
import type { HealthSource } from './findings.ts';
import { healthAmong, jsonValues, metricValues } from './health-values.ts';
import type { Program } from './install-path.ts';

/** What the ports of a client without a preset answered. */
export interface PortFindings {
  readonly urls: Partial<Record<'metrics' | 'rpc' | 'beacon', string>>;
  /** With the endpoint that it is read from. */
  readonly health: { readonly endpoint: keyof PortFindings['urls']; readonly source: HealthSource } | null;
}

/** APIs that many clients share, each by a preset that reads it. A CometBFT chain may serve Ethereum's too. */
const COMMON_APIS = [
  ['cometbft', 'rpc'],
  ['polkadot', 'rpc'],
  ['lighthouse', 'beacon'],
  ['geth', 'rpc'],
] as const;

/** Ports for peers, remote signers and applications, where a stranger's connection may take the place of the real one. */
const PRIVATE_OPTIONS = /p2p|gossip|priv|sign|abci|proxy|auth|engine|admin/i;
const PRIVATE_PORTS = [1234, 8551, 26656, 26658, 26659, 30303, 30333];
const MAX_PORTS = 16;
const TIMEOUT_MS = 3_000;

type Ask = (url: string, request: string) => Promise<unknown>;

/** Sends requests that only read, without credentials, to ports on which the program itself listens. */
export async function tryPorts(program: Program): Promise<PortFindings> {
  const ask: Ask = (url, request) => program.host.query({ url }, request, TIMEOUT_MS);
  const all = await Promise.all(urlsOf(program).map(async (url) => ({ url, page: await ask(url, '/metrics') })));
  // A port that does not speak HTTP gets no second request.
  const answered = all.filter(({ page }) => page !== null);
  const pages = answered.flatMap(({ url, page }) => {
    const values = metricValues(page);
    return values === null ? [] : [{ url: `${url}/metrics`, source: healthAmong(values) }];
  });
  const telling = pages.filter(({ source }) => source !== null);
  const [metrics] = [telling, pages].find((some) => some.length === 1) ?? [];
  const urls = metrics ? { metrics: metrics.url } : {};
  for (const [like, endpoint] of COMMON_APIS) {
    const fits = await Promise.all(answered.map(({ url }) => answersLike(like, url, ask)));
    const [found, second] = answered.filter((_, index) => fits[index]);
    // A parachain's node also serves its relay chain, which goes on while the parachain is stuck.
    if (second !== undefined) return { urls: {}, health: null };
    if (found) return { urls: { ...urls, [endpoint]: found.url }, health: { endpoint, source: { like } } };
  }
  if (metrics?.source) return { urls, health: { endpoint: 'metrics', source: metrics.source } };
  const statuses = (await Promise.all(answered.map(({ url }) => statusPageOf(url, ask)))).filter((one) => one !== null);
  const [status] = statuses;
  if (status === undefined || statuses.length > 1) return { urls, health: null };
  return { urls: { ...urls, rpc: status.url }, health: { endpoint: 'rpc', source: status.source } };
}

function urlsOf({ service, invocation: { process, args } }: Program): string[] {
  const named = valuesOfOptions(args, PRIVATE_OPTIONS).flatMap((value) => addressOf(value)?.port ?? []);
  const byPort = new Map<number, string>();
  for (const socket of socketsOf(service, process)) {
    const route = [...PRIVATE_PORTS, ...named].includes(socket.port) ? null : routeTo(service, socket);
    if (route?.isStable && !byPort.has(socket.port)) byPort.set(socket.port, route.url);
  }
  return [...byPort.values()].slice(0, MAX_PORTS);
}

/** Whether the endpoint gives every value that a preset's probes cannot do without. */
async function answersLike(preset: string, url: string, ask: Ask): Promise<boolean> {
  for (const { rpc, get = '', params, values } of presetNamed(preset)?.health.probes ?? []) {
    if (params !== undefined) continue;
    const response = { status: 200, body: await ask(url, rpc ?? get) };
    for (const value of Object.values(values)) {
      const {
        path = '',
        type = 'number',
        equals,
        default: fallback,
      } = typeof value === 'string' ? { path: value } : value;
      if ('problem' in probeValueOf({ path, type, equals, fallback }, response)) return false;
    }
  }
  return true;
}

async function statusPageOf(url: string, ask: Ask): Promise<{ url: string; source: HealthSource } | null> {
  for (const page of ['/status', '/']) {
    const source = healthAmong(jsonValues(await ask(url, page)));
    if (source !== null) return { url, source: { page, ...source } };
  }
  return null;
}
