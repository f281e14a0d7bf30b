import { connect } from 'node:net';
import type { ComponentConfig } from '../config/agent-config.ts';
import { execStartOf } from '../discovery/commands/unit-command.ts';
import type { Service } from '../discovery/facts/host-facts.ts';
import { readLiveHost } from '../discovery/live/live-host.ts';
import { errnoOf } from '../errors/agent-error.ts';
import { DockerApi } from '../runtime/docker/api/docker-api.ts';
import { Systemctl } from '../runtime/systemd/systemctl.ts';
import { type HostReading, portOf, serviceNames } from './host-change.ts';

const TIMEOUT_MS = 10_000;
const CONNECT_MS = 1_000;

/**
 * Reads the host for a comparison with these components. It runs no node's binary.
 * @param extent `configured` leaves out other services, which is much faster; only `thorough` sends requests to nodes
 */
export async function readHost(
  components: readonly ComponentConfig[],
  extent: 'configured' | 'all' | 'thorough',
): Promise<HostReading> {
  const names = components.flatMap(serviceNames);
  const live = await readLiveHost(extent === 'configured' ? names : undefined);
  const missing = new Set<string>();
  for (const component of components) {
    for (const name of serviceNames(component)) {
      if (!live.services.some((one) => one.name === name) && (await isMissing(component, name))) missing.add(name);
    }
  }
  const services = await Promise.all(
    live.services.map((one) => (one.needsReload && names.includes(one.name) ? asOnDisk(one) : one)),
  );
  const query = extent === 'thorough' ? live.query : async (): Promise<null> => null;
  return {
    facts: { ...live, services, query, outputOf: async () => null, goModuleVersion: async () => null },
    missing,
    isClosed,
  };
}

/** Asks by name, because systemd does not list every stopped unit, and a stopped engine lists nothing. */
async function isMissing({ runtime }: ComponentConfig, name: string): Promise<boolean> {
  try {
    if (runtime.type === 'docker') return (await new DockerApi(runtime.socket).container(name)) === null;
    const unit = name.slice(name.indexOf('/') + 1);
    return (await systemctl(runtime.user, 'show', '-p', 'LoadState', '--', unit)).trim() === 'LoadState=not-found';
  } catch {
    return false; // doctor and the heartbeat report a runtime that does not answer
  }
}

/** An edited unit takes effect at the next reload, which an upgrade may cause. */
async function asOnDisk(service: Service): Promise<Service> {
  const { runtime, command } = service;
  if (runtime?.type !== 'systemd' || command === null) return service;
  const text = await systemctl(runtime.user ?? null, 'cat', '--', runtime.unit);
  const joined = text.replace(/^\s*[#;].*\n/gm, '').replace(/\\\n/g, ' ');
  const line = [...joined.matchAll(/^\s*ExecStart\s*=(.*)$/gm)].at(-1)?.[1]?.trim().replace(/\s+/g, ' ') ?? '';
  // Only systemd can resolve prefixes, specifiers and escapes.
  if (!/^\/[^%\\]*$/.test(line)) return service;
  const property = `{ path=${line.split(' ')[0]} ; argv[]=${line.replace(/["']/g, '')} ; ignore_errors=`;
  return { ...service, command: { ...command, argv: execStartOf(property, command.env) ?? command.argv } };
}

async function systemctl(user: string | null, ...args: string[]): Promise<string> {
  const manager = user === null ? new Systemctl() : new Systemctl().forUser(user);
  return (await manager.call('systemctl', ['--no-pager', ...args], AbortSignal.timeout(TIMEOUT_MS))).stdout;
}

function isClosed(url: URL): Promise<boolean> {
  const socket = connect({ host: url.hostname.replace(/^\[|\]$/g, ''), port: portOf(url), timeout: CONNECT_MS });
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(false)).on('timeout', () => resolve(false));
    socket.on('error', (error) => {
      const causes: unknown[] = error instanceof AggregateError ? error.errors : [error];
      resolve(causes.some((cause) => errnoOf(cause) === 'ECONNREFUSED'));
    });
  }).finally(() => socket.destroy());
}
