import type { EndpointName } from '@hoodcloud/contracts/presets/clients/preset';
import { plainName } from '../discovery/commands/invocation.ts';
import type { Service } from '../discovery/facts/host-facts.ts';
import type { Part } from '../discovery/rules/part.ts';
import type { Compared } from './compare-paths.ts';
import { APPLY_IT, type Difference, type FieldEdit, type HostReading, portOf, REFRESH } from './host-change.ts';

const NAMES = ['rpc', 'metrics', 'beacon', 'keymanager'] as const satisfies EndpointName[];
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\]|0\.0\.0\.0)$/;

export interface ComparedEndpoints extends Compared {
  /** What discovery makes of the service's settings alone, which is what its next start would be. */
  readonly next: Part | undefined;
  /** The other clients of the host. */
  readonly others: readonly Part[];
  /** The operator's `--answer` for an endpoint. */
  readonly answer: (name: EndpointName) => string | undefined;
}

/**
 * Finds the endpoints of a running service that have moved, or will move at its next start. A URL that works is kept
 * even if discovery would write another, because it may be the operator's proxy.
 */
export async function compareEndpoints(host: HostReading, compared: ComparedEndpoints): Promise<Difference[]> {
  const { component, service, part } = compared;
  if (!part?.isRunning) return [];
  const differences: Difference[] = [];
  for (const name of NAMES) {
    const text = name === 'metrics' ? component.metrics_url : component.endpoints?.[name]?.url;
    const url = urlOf(text);
    const discovered = part.endpoints[name];
    const hasNoProbe = component.endpoints === undefined && component.metrics_url === null;
    if (url !== null && isLocal(host, service, url)) {
      const difference = portsOf(service).includes(portOf(url))
        ? movesAtRestart(compared, name, url)
        : await hasMoved(host, compared, name, url);
      if (difference !== null) differences.push({ ...difference, port: portOf(url) });
    } else if (hasNoProbe && discovered !== undefined && part.preset !== null) {
      differences.push({
        found: `${service.name} has the ${name} endpoint ${discovered.url}, which agent.yaml lacks`,
        advice: APPLY_IT,
        fix: [name === 'metrics' ? [['metrics_url'], discovered.url] : [['endpoints', name], discovered]],
      });
    }
  }
  return differences;
}

async function hasMoved(
  host: HostReading,
  compared: ComparedEndpoints,
  name: EndpointName,
  url: URL,
): Promise<Difference | null> {
  const { service, part, next } = compared;
  const port = portOf(url);
  const beacon = name === 'beacon' ? part?.validatorClient?.beaconUrl : null;
  const now = urlOf(part?.endpoints[name]?.url ?? beacon);
  // The node is starting, or the operator has prepared the file for its next start.
  if ([now, urlOf(next?.endpoints[name]?.url)].some((one) => one !== null && portOf(one) === port)) return null;
  const isTaken = now !== null && !beacon && isOfAnotherNode(host, compared, port);
  if (!isTaken && !(await host.isClosed(url))) return null;
  const field: FieldEdit[0] = name === 'metrics' ? ['metrics_url'] : ['endpoints', name, 'url'];
  const closed = `${service.name} does not listen on port ${port}, its ${name} endpoint in agent.yaml`;
  const answer = compared.answer(name);
  if (answer === 'none') return { found: closed, advice: APPLY_IT, fix: [[field.slice(0, 2), undefined]] };
  const isOfProxy = host.facts.services.some(
    (other) =>
      other !== service && mentions(other.command?.argv, port) && other.processes.length === 0 && other.isInUse,
  );
  const isAlike = now?.protocol === url.protocol && now.pathname === url.pathname;
  if (now !== null && (answer !== undefined || (isAlike && !isOfProxy))) {
    const moved = Object.assign(new URL(url), { hostname: now.hostname, port: now.port });
    return {
      found: `The ${name} endpoint of ${service.name} has moved from port ${port} to ${portOf(now)}`,
      advice: APPLY_IT,
      breaks: 'health',
      fix: [[field, answer ?? moved.href.replace(/^(\w+:\/\/[^/]+)\/$/, '$1')]],
    };
  }
  const ports = portsOf(service);
  const isOwn = name !== 'beacon' || part?.role === 'consensus';
  const isStarting =
    service.processes.some(({ argv }) => mentions(argv, port)) || (!part?.preset && ports.length === 0);
  if (!isOwn || isStarting || name === 'keymanager') return null;
  return {
    found: `${closed} (its ports: ${ports.join(', ') || 'none'})`,
    advice: `Open it again, or give the new URL or "none" on the host: ${REFRESH} --answer ${service.name}:${name}=URL`,
    ...((name !== 'metrics' || compared.component.endpoints === undefined) && { breaks: 'probe' }),
  };
}

/** A container's command cannot change while it runs, and without its process its files cannot be located. */
function movesAtRestart({ service, part, next }: ComparedEndpoints, name: EndpointName, url: URL): Difference | null {
  if (service.container !== null) return null;
  const port = portOf(url);
  const coming = urlOf(next?.endpoints[name]?.url);
  const [main] = service.processes;
  const argv = service.command?.argv ?? [];
  const isDropped = main?.argv[0] === argv[0] && mentions(main?.argv, port) && !mentions(argv, port);
  const isKnown = coming !== null && part?.preset != null;
  if (isKnown ? portsOf(service).includes(portOf(coming)) : !isDropped) return null;
  return {
    found: `At its next start, ${service.name} will move its ${name} endpoint from port ${port}${isKnown ? ` to ${portOf(coming)}` : ''}`,
    advice: `Undo that edit, or restart the service and then run on the host: ${REFRESH}`,
    breaks: 'health',
  };
}

/** Then the port answers, but with the health of the wrong node. */
function isOfAnotherNode({ facts }: HostReading, { service, part, others }: ComparedEndpoints, port: number): boolean {
  const owner = facts.services.find(
    (other) => other !== service && portsOf(other).includes(port) && other.network === null,
  );
  const known = others.find((other) => portsOf(other.service).includes(port));
  if (known !== undefined) return known.role !== null && known.role === part?.role;
  return owner?.processes.some(({ exe }) => plainName(exe) === part?.name) ?? false;
}

/** The ports at which the host reaches the service. */
function portsOf({ processes, network }: Service): number[] {
  const ports = processes.flatMap(({ listens }) => listens.map(({ port }) => port));
  if (network === null) return [...new Set(ports)];
  return network.published.filter(({ port }) => ports.includes(port)).map(({ on }) => on.port);
}

function isLocal({ facts }: HostReading, { network }: Service, { hostname }: URL): boolean {
  const addresses = [...facts.addresses, ...(network?.addresses.map(({ ip }) => ip) ?? [])];
  return LOOPBACK.test(hostname) || addresses.includes(hostname);
}

function mentions(argv: readonly string[] | undefined, port: number): boolean {
  return argv?.some((word) => word.split(/[\s=:,]/).includes(String(port))) ?? false;
}

function urlOf(text: string | null | undefined): URL | null {
  return text && URL.canParse(text) ? new URL(text) : null;
}
