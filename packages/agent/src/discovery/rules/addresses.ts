import type { HostFacts, ProcessFacts, Service, Socket } from '../facts/host-facts.ts';

export interface Address {
  /** Empty if only a port is given. */
  readonly host: string;
  readonly port: number;
}

/** How the host reaches a socket of a service. */
export interface Route {
  readonly url: string;
  /** It stays the same when a container is recreated. */
  readonly isStable: boolean;
}

const ANY = /^(0\.0\.0\.0|::|\*|)$/;
const LOOPBACK = /^(localhost|127\.[\d.]+|::1)$/;
const HOST_FROM_CONTAINER = /^host\.(docker|containers)\.internal$/;

/** Reads `8545`, `:8545`, `host:8545` and `tcp://host:8545/path`. */
export function addressOf(text: string): Address | null {
  const [, host = '', port] =
    /^(?:\w+:\/\/)?(?:[^@/]*@)?(?:(\[[\da-f:.]+\]|[\w.*-]*):)?(\d{1,5})(?:\/.*)?$/i.exec(text.trim()) ?? [];
  const number = Number(port);
  return number >= 1 && number <= 65_535 ? { host: host.replace(/^\[|\]$/g, ''), port: number } : null;
}

/** What a process and its descendants listen on. A launcher that unpacks itself runs the node as a child. */
export function socketsOf({ processes }: Service, process: ProcessFacts | null): Socket[] {
  if (process === null) return [];
  const family = [process];
  for (const other of processes.slice(processes.indexOf(process) + 1)) {
    if (family.some(({ pid }) => pid === other.parent)) family.push(other);
  }
  return family.flatMap(({ listens }) => listens);
}

export function routeTo({ network }: Service, socket: Socket): Route | null {
  if (network === null) return { url: urlOf(socket), isStable: true };
  if (LOOPBACK.test(socket.address)) return null;
  const published = network.published.find(({ port }) => port === socket.port);
  if (published !== undefined) return { url: urlOf(published.on), isStable: true };
  const [own] = network.addresses
    .filter(({ ip }) => ip !== '' && (ANY.test(socket.address) || ip === socket.address))
    .sort((one, other) => Number(other.isFixed) - Number(one.isFixed));
  return own === undefined ? null : { url: urlOf({ address: own.ip, port: socket.port }), isStable: own.isFixed };
}

/** How this host names a machine that a service connects to; null for a name that only its container network knows. */
export function nameOnHost({ network }: Service, name: string): string | null {
  if (network === null) return name;
  if (HOST_FROM_CONTAINER.test(name)) return '127.0.0.1';
  return /[.:]/.test(name) && !LOOPBACK.test(name.replace(/^\[|\]$/g, '')) ? name : null;
}

function urlOf({ address, port }: Socket): string {
  const host = ANY.test(address) ? '127.0.0.1' : address;
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether an address that a service connects to is on the service's own machine. */
export function isNearby(host: HostFacts, address: Address): boolean {
  return (
    [LOOPBACK, ANY, HOST_FROM_CONTAINER].some((one) => one.test(address.host)) || host.addresses.includes(address.host)
  );
}

/**
 * Whether an address that one service connects to leads to another service.
 * @returns `maybe` if it leads to the right machine, but the other's ports are not known because it is not listening
 */
export function leadsTo(host: HostFacts, from: Service, address: Address, to: Service): 'yes' | 'maybe' | 'no' {
  const ports = to.processes.flatMap(({ listens }) => listens.map(({ port }) => port));
  const byPort = ports.includes(address.port) ? 'yes' : ports.length === 0 ? 'maybe' : 'no';
  const isLoopback = LOOPBACK.test(address.host) || ANY.test(address.host);
  if (isLoopback && from.network?.id === to.network?.id) return byPort;
  const isNeighbour = to.network?.addresses.some((one) =>
    from.network?.addresses.some(({ network }) => network === one.network),
  );
  if (isNeighbour && to.network?.aliases.includes(address.host)) return 'yes';
  if (address.host !== '' && to.network?.addresses.some(({ ip }) => ip === address.host)) return 'yes';
  const isThisHost = isLoopback
    ? from.network === null
    : host.addresses.includes(address.host) || HOST_FROM_CONTAINER.test(address.host);
  if (!isThisHost) return 'no';
  if (to.network === null) return byPort;
  return to.network.published.some(({ on }) => on.port === address.port) ? 'yes' : 'no';
}
