import { readdir, readFile, readlink, stat } from 'node:fs/promises';
import { endianness } from 'node:os';
import { ageMs } from '../../host/process-table.ts';
import { variablesOf } from '../commands/unit-command.ts';
import type { ProcessFacts, Socket } from '../facts/host-facts.ts';

const LISTEN = '0A';

/** A process, with what is needed to assign it to a service. */
export interface HostProcess extends ProcessFacts {
  readonly controlGroups: readonly string[];
  readonly hasOwnRoot: boolean;
  /** The ID of its network namespace; null if that is the host's. */
  readonly network: string | null;
}

/** All processes except kernel threads and this one, oldest first. */
export async function readProcesses(): Promise<HostProcess[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number);
  const own = { root: await rootOf('self'), network: await readlink('/proc/self/ns/net') };
  const sockets = new Map<string, ReadonlyMap<string, Socket>>();
  const processes: (HostProcess & { startedAt: number })[] = [];

  async function read(pid: number): Promise<HostProcess & { startedAt: number }> {
    const text = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, 'utf8');
    const link = (name: string): Promise<string> => readlink(`/proc/${pid}/${name}`);
    const exe = await link('exe');
    const [status, statLine, commandLine, environment, cgroups, cwd, network, root, descriptors] = await Promise.all([
      ...([text('status'), text('stat'), text('cmdline'), text('environ'), text('cgroup')] as const),
      ...([link('cwd'), link('ns/net'), rootOf(pid), readdir(`/proc/${pid}/fd`)] as const),
    ]);
    const targets = await Promise.all(descriptors.map((fd) => link(`fd/${fd}`).catch(() => '')));
    if (!sockets.has(network)) {
      sockets.set(network, listeningSockets(`${await text('net/tcp')}${await text('net/tcp6').catch(() => '')}`));
    }
    const number = (name: string): number => Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(status)?.[1]);
    const startedAt = Number(statLine.slice(statLine.lastIndexOf(')') + 2).split(' ')[19]);
    const env = variablesOf(environment.split('\0'));
    const hasOwnRoot = root !== own.root;
    const home = env.HOME ?? (await homeOf(hasOwnRoot ? `/proc/${pid}/root` : '', number('Uid')));
    return {
      pid,
      startedAt,
      parent: number('PPid'),
      exe: exe.replace(/ \(deleted\)$/, ''),
      isReplaced: exe.endsWith(' (deleted)'),
      argv: commandLine.replace(/\0+$/, '').split('\0'),
      env,
      cwd,
      ageMs: await ageMs({ pid, startedAt }),
      account: { uid: number('Uid'), gid: number('Gid'), home },
      listens: targets.flatMap(
        (target) => sockets.get(network)?.get(/^socket:\[(\d+)\]$/.exec(target)?.[1] ?? '') ?? [],
      ),
      openFiles: targets.filter((target) => target.startsWith('/')),
      controlGroups: [...cgroups.matchAll(/^(?:0:|\d+:name=systemd):(.*)$/gm)].map(([, path = '']) => path),
      hasOwnRoot,
      network: network === own.network ? null : network,
    };
  }

  for (const pid of pids.filter((one) => one !== process.pid)) {
    // A kernel thread has no executable, and any process may exit meanwhile.
    const found = await read(pid).catch(() => null);
    if (found !== null) processes.push(found);
  }
  return processes.sort((one, other) => one.startedAt - other.startedAt || one.pid - other.pid);
}

async function rootOf(pid: number | 'self'): Promise<string> {
  const { dev, ino } = await stat(`/proc/${pid}/root`);
  return `${dev}:${ino}`;
}

async function homeOf(root: string, uid: number): Promise<string> {
  const path = `${root}/etc/passwd`;
  const isFile = (await stat(path).catch(() => null))?.isFile();
  const lines = isFile ? (await readFile(path, 'utf8')).split('\n') : [];
  return lines.map((line) => line.split(':')).find((fields) => fields[2] === String(uid))?.[5] ?? '/';
}

/** The listening sockets in the text of /proc/net/tcp and tcp6, by inode. */
export function listeningSockets(table: string): Map<string, Socket> {
  const sockets = new Map<string, Socket>();
  for (const line of table.split('\n')) {
    const [, local = '', , state, , , , , , inode] = line.trim().split(/\s+/);
    const [address = '', port = ''] = local.split(':');
    if (state === LISTEN && inode)
      sockets.set(inode, { address: addressText(address), port: Number.parseInt(port, 16) });
  }
  return sockets;
}

/** The kernel prints an address as 32-bit words in the processor's byte order. */
function addressText(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4 || bytes.toString('hex').startsWith(`${'0'.repeat(20)}ffff`))
    return bytes.subarray(-4).join('.');
  return new URL(`http://[${bytes.toString('hex').replace(/(.{4})(?!$)/g, '$1:')}]`).hostname.slice(1, -1);
}
