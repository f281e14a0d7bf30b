import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';

const LABEL = '[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?';
const HOST_NAME = new RegExp(`^(?=.{1,253}$)(?![\\d.]+$)${LABEL}(\\.${LABEL})*$`);

export function isHostName(name: string): boolean {
  return HOST_NAME.test(name);
}

/** The names and addresses by which this machine can be reached. */
export function machineNames(): string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const routable = addresses.filter(({ scopeid }) => !scopeid).map(({ address }) => address);
  return [...routable, ...[hostname().toLowerCase()].filter(isHostName), 'localhost', '127.0.0.1'];
}

/**
 * The address that other hosts most likely reach a listener at: its own if it has one, or else that of the interface
 * with the default route, rather than a container bridge's.
 */
export function likelyAddress(listenHost: string): string {
  if (listenHost !== '0.0.0.0' && listenHost !== '::') return listenHost;
  const interfaces = networkInterfaces();
  const candidates = [...defaultRouteInterfaces(routeTable()), ...Object.keys(interfaces)]
    .flatMap((name) => interfaces[name] ?? [])
    .filter(({ internal, scopeid, family }) => !internal && !scopeid && (family === 'IPv4' || listenHost === '::'));
  return (candidates.find(({ family }) => family === 'IPv4') ?? candidates[0])?.address ?? '127.0.0.1';
}

/** The interfaces with a default route in the text of /proc/net/route, the preferred one first. */
export function defaultRouteInterfaces(table: string): string[] {
  return table
    .split('\n')
    .map((line) => line.split(/\s+/))
    .map(([name = '', destination, , , , , metric, mask]) => ({ name, destination, metric: Number(metric), mask }))
    .filter(({ destination, mask }) => destination === '00000000' && mask === '00000000')
    .sort((a, b) => a.metric - b.metric)
    .map(({ name }) => name);
}

export function withPort(host: string, port: number): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

function routeTable(): string {
  try {
    return readFileSync('/proc/net/route', 'utf8');
  } catch {
    return ''; // not Linux
  }
}
