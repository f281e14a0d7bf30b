import { chown, mkdtemp, readdir, rm } from 'node:fs/promises';
import { hostname, networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../../host/run-command.ts';
import { query } from '../../probes/json-request.ts';
import { packageOf } from '../../runtime/artifacts/package-owner.ts';
import type { Account, Command, HostFacts, Service } from '../facts/host-facts.ts';
import { readContainers } from './read-containers.ts';
import { fileFacts, goModuleVersion, readAs, readJsonString } from './read-files.ts';
import { type HostProcess, readProcesses } from './read-processes.ts';
import { readUnits } from './read-units.ts';

const VERSION_TIMEOUT_MS = 20_000;

/**
 * Takes one reading of this host. Each file, endpoint and binary is consulted once, however often the rules run.
 * @param only the services of interest; the processes of the others may then be listed without their service
 */
export async function readLiveHost(only?: readonly string[]): Promise<HostFacts> {
  const gaps: string[] = [];
  if (process.getuid?.() !== 0) gaps.push("Other users' processes and files were not examined: run this as root.");
  const processes = await readProcesses();
  const containers = only?.every((name) => name.endsWith('.service')) ? [] : await readContainers(processes, gaps);
  const outside = (services: readonly Service[]): HostProcess[] => {
    const taken = new Set(services.flatMap((service) => service.processes.map(({ pid }) => pid)));
    return processes.filter(({ pid }) => !taken.has(pid));
  };
  const services = [...(await readUnits(outside(containers), gaps, only)), ...containers];
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return {
    services: [...services, ...outside(services).map(looseProcess)],
    addresses: [hostname(), ...interfaces.map(({ address }) => address)],
    gaps,
    file: once(fileFacts),
    packageOf: once((path) => packageOf(path).catch(() => null)),
    namesIn: (directory) => readdir(directory).catch(() => []),
    read: once(readAs),
    readJsonString: once(readJsonString),
    goModuleVersion: once(goModuleVersion),
    query: once(query),
    outputOf: once(outputOf),
  };
}

function looseProcess(process: HostProcess): Service {
  const { pid, exe, account, hasOwnRoot } = process;
  return {
    name: `pid-${pid}`,
    runtime: null,
    processes: [process],
    command: null,
    account,
    isInUse: true,
    isPackaged: false,
    obstacle: hasOwnRoot
      ? `runs ${exe} in a container that no Docker or Podman socket lists. For Podman, start podman.socket.`
      : `runs ${exe} outside systemd and Docker, so nothing could start it again. Run it as a unit.`,
    root: hasOwnRoot ? `/proc/${pid}/root` : '/',
    network: process.network === null ? null : { id: process.network, addresses: [], aliases: [], published: [] },
    container: null,
  };
}

/** The empty home directory keeps the binary away from the node's data and keys. */
async function outputOf({ argv, env }: Pick<Command, 'argv' | 'env'>, { uid, gid }: Account): Promise<string | null> {
  const isRoot = process.getuid?.() === 0;
  const home =
    isRoot || process.getuid?.() === uid ? await mkdtemp(join(tmpdir(), 'hoodcloud-version-')).catch(() => null) : null;
  if (home === null) return null;
  try {
    if (isRoot) await chown(home, uid, gid);
    const [program = '', ...args] = argv;
    const variables = { ...env, PATH: '/usr/bin:/bin', HOME: home, TMPDIR: home, LANG: 'C' };
    const call = {
      program,
      args,
      env: variables,
      cwd: home,
      timeoutMs: VERSION_TIMEOUT_MS,
      ...(isRoot && { uid, gid }),
    };
    const { code, output } = await runCommand(call, new AbortController().signal);
    return code === 0 ? output : null;
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

function once<Args extends unknown[], Result>(read: (...args: Args) => Result): (...args: Args) => Result {
  const results = new Map<string, Result>();
  return (...args) => {
    const key = JSON.stringify(args);
    const result = results.get(key) ?? read(...args);
    results.set(key, result);
    return result;
  };
}
