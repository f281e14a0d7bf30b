import type { EndpointName, EndpointRecognition, Query, Setting } from '@hoodcloud/contracts/presets/clients/preset';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { parseJsonPath, selectJson } from '@hoodcloud/domain/health/probe-value';
import type { EndpointConfig } from '../../config/probe-fields.ts';
import { isWithin } from '../../host/resolve-links.ts';
import { storedPath } from '../facts/host-facts.ts';
import { addressOf, type Route, routeTo, socketsOf } from './addresses.ts';
import { type ClientSettings, isOn } from './client-settings.ts';
import type { Interview } from './interview.ts';

/** A node may replay blocks or load its index for this long before it listens. */
const STARTING_MS = 10 * 60_000;

export interface Endpoints {
  /** For agent.yaml. */
  readonly configs: Partial<Record<EndpointName, EndpointConfig>>;
  /** Asks the node; null unless its own process listens on that endpoint and answers. */
  readonly ask: (query: Query | undefined) => Promise<string | null>;
}

export async function endpointsOf(settings: ClientSettings, interview: Interview): Promise<Endpoints> {
  const { host, service, client } = settings;
  const configs: Endpoints['configs'] = {};
  const listening: Endpoints['configs'] = {};
  const needs = presetNamed(client.preset)?.endpoints ?? [];
  for (const [name, endpoint] of Object.entries(client.endpoints ?? {}) as [EndpointName, EndpointRecognition][]) {
    const need = needs.find((one) => one.name === name);
    const { route, isListening, problem } = findEndpoint(settings, endpoint);
    const scheme = endpoint.tls && isOn(settings.value(endpoint.tls)) ? 'https' : 'http';
    const found = route && `${route.url.replace('http', scheme)}${endpoint.path ?? ''}`;
    const isUsable = problem === null && route?.isStable === true;
    const isOff = problem === null && route === null;
    const url = interview.settle(service, name, isUsable ? found : isOff || need?.required === false ? 'none' : null, {
      text: `${service.name} ${problem ?? UNSTABLE}. What is the URL of its ${name} endpoint (or none)?`,
      suggestion: found,
    });
    if (url === 'none' && need?.required) {
      interview.note(service, `has no ${name} endpoint, so its health will be unknown. ${need.how_to_enable}`);
    }
    const auth = url === 'none' ? {} : await authOf(settings, endpoint, interview);
    if (url !== null && url !== 'none') configs[name] = { url, ...auth };
    // The operator's token is for the agent. Discovery sends only the credentials that it found in the node's own files.
    if (found !== null && isListening && endpoint.auth?.type !== 'bearer') listening[name] = { url: found, ...auth };
  }
  const ask = async (query: Query | undefined): Promise<string | null> => {
    const endpoint = query && listening[query.endpoint];
    if (query === undefined || endpoint === undefined) return null;
    const path = parseJsonPath(query.value) ?? [];
    const { depth, value } = selectJson(await host.query(endpoint, query.request), path);
    return depth === path.length && typeof value !== 'object' && value !== '' ? String(value) : null;
  };
  return { configs, ask };
}

const UNSTABLE =
  'is reachable only at its container address, which changes when the container is recreated: ' +
  'publish the port on 127.0.0.1, or give the container a fixed address';

interface Finding {
  /** Null if the endpoint is off, or cannot be reached. */
  readonly route: Route | null;
  readonly isListening: boolean;
  readonly problem: string | null;
}

function findEndpoint(settings: ClientSettings, endpoint: EndpointRecognition): Finding {
  const { host, service, invocation } = settings;
  const { process } = invocation;
  const none = (problem: string | null): Finding => ({ route: null, isListening: false, problem });
  if (endpoint.enabled && !settings.isIncomplete && !isOn(settings.value(endpoint.enabled))) return none(null);
  const configured = settings.value(endpoint.port);
  const candidates = [configured, ...settings.defaults(endpoint.port)].flatMap((text) => addressOf(text ?? '') ?? []);
  const listens = socketsOf(service, process);
  for (const { port } of candidates) {
    const sockets = listens.filter((socket) => socket.port === port);
    const [route] = sockets
      .flatMap((socket) => routeTo(service, socket) ?? [])
      .sort((one, other) => rankOf(one) - rankOf(other));
    if (route !== undefined) return { route, isListening: true, problem: null };
    if (sockets.length > 0) return none(`listens on port ${port}, which this host cannot reach`);
  }
  if (configured === null && !settings.isIncomplete && settings.explicit(endpoint.port) === undefined)
    return none(null);
  const address = addressOf(configured ?? '');
  if (address === null) return none('has no TCP port that can be read from its settings');
  if (process !== null && process.ageMs > STARTING_MS) {
    const ports = [...new Set(listens.map(({ port }) => port))].join(', ') || 'none';
    return none(`is configured for port ${address.port} but does not listen on it (its ports: ${ports})`);
  }
  const rival = host.services.find(
    (other) =>
      other.network?.id === service.network?.id &&
      other !== service &&
      other.processes.some(({ listens }) => listens.some(({ port }) => port === address.port)),
  );
  if (rival !== undefined) return none(`is configured for port ${address.port}, on which ${rival.name} listens`);
  const bound =
    address.host || (endpoint.host && settings.value(endpoint.host)) || (service.network ? '0.0.0.0' : '127.0.0.1');
  const route = routeTo(service, { address: bound, port: address.port });
  return route === null ? none(`does not publish port ${address.port}`) : { route, isListening: false, problem: null };
}

/** IPv4 loopback first, because it is there after any change of the host's network. */
function rankOf({ url }: Route): number {
  return url.startsWith('http://127.') ? 0 : url.includes('[') ? 2 : 1;
}

async function authOf(
  settings: ClientSettings,
  { auth }: EndpointRecognition,
  interview: Interview,
): Promise<Pick<EndpointConfig, 'auth'>> {
  const { host, service, account, variables } = settings;
  if (auth === undefined) return {};
  if (auth.type === 'token_file') {
    const text = `Which file holds the keymanager token of ${service.name} (or none)?`;
    const file = interview.settle(service, 'token_file', (await tokenFileOf(settings, auth.file)) ?? 'none', { text });
    if (file !== null && file !== 'none') return { auth: { type: 'bearer', token_file: file } };
    interview.note(
      service,
      `has no keymanager token that this host can read. If it needs one: --answer ${service.name}:token_file=PATH`,
    );
    return {};
  }
  if (auth.type === 'bearer') {
    const command = settings.fill(auth.command) ?? auth.command;
    const text = `${service.name} needs a token, which \`${command}\` prints. Which file holds it (or none)?`;
    const file = interview.settle(service, 'token_file', null, { text });
    return file === null || file === 'none' ? {} : { auth: { type: 'bearer', token_file: file } };
  }
  const [username, password] = [settings.value(auth.username), settings.value(auth.password)];
  if (username && password && !username.includes(':')) return { auth: { type: 'basic', username, password } };
  const usual = settings.absolute(settings.defaults(auth.file)[0] ?? variables.data_dir ?? '/');
  const inside = settings.absolute(settings.value(auth.file) ?? '', `${usual}/..`);
  const file = inside && variables.data_dir !== undefined ? storedPath(service, inside) : null;
  // The node chooses the path, and must not be able to have another user's file sent to it.
  const owner = file === null ? undefined : (await host.file(file))?.uid;
  const isOwn =
    owner === undefined ? file?.startsWith(`${storedPath(service, variables.data_dir ?? '')}/`) : owner === account.uid;
  if (file !== null && isOwn) return { auth: { type: 'cookie', file } };
  interview.note(service, 'needs RPC credentials that were not found: set `auth` of its endpoint in agent.yaml.');
  return {};
}

/** The client chooses the path, so it must be a file that its user can read, or will write into its data directory. */
async function tokenFileOf(settings: ClientSettings, setting: Setting): Promise<string | null> {
  const { host, service, account, variables, invocation } = settings;
  const explicit = settings.explicit(setting);
  const paths = (explicit ? [explicit] : settings.defaults(setting)).flatMap((path) => settings.absolute(path) ?? []);
  for (const path of paths.flatMap((inside) => storedPath(service, inside) ?? [])) {
    if ((await host.file(path)) !== null) return (await host.read(path, account)) === null ? null : path;
  }
  const [first] = paths;
  const hasStarted = socketsOf(service, invocation.process).length > 0;
  if (first === undefined || hasStarted || variables.data_dir === undefined) return null;
  return isWithin(variables.data_dir, first) ? storedPath(service, first) : null;
}
