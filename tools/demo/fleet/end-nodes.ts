import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { type NodeToObserve, pidsOf } from '../report/observe-nodes.ts';

const GRACE_MS = 20_000;
const POLL_MS = 100;

/**
 * Stops the demo's nodes and their supervisors, which outlive the agents by design. A supervisor is signaled first, or
 * it would restart its node.
 */
export async function endNodes(nodes: readonly NodeToObserve[], folder: string): Promise<void> {
  const pids = (await Promise.all(nodes.map(({ home }) => pidsOf(home)))).flat();
  const parents = (await Promise.all(pids.map(parentOf))).flat();
  const supervisors = (await Promise.all(parents.map((pid) => ifOurs(pid, folder)))).flat();
  for (const pid of [...new Set(supervisors), ...pids]) sendSignal(pid, 'SIGTERM');
  const deadline = performance.now() + GRACE_MS;
  const all = [...supervisors, ...pids];
  while ((await Promise.all(all.map(lives))).some(Boolean)) {
    if (performance.now() > deadline) throw new Error(`Still running after ${GRACE_MS / 1000} s: ${all.join(', ')}`);
    await sleep(POLL_MS);
  }
}

async function parentOf(pid: number): Promise<number[]> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => ''); // it may have exited
  const parent = Number(/^PPid:\t(\d+)$/m.exec(status)?.[1] ?? 0);
  return parent > 1 ? [parent] : [];
}

/** The demo stops only processes whose command line contains its directory. */
async function ifOurs(pid: number, folder: string): Promise<number[]> {
  const words = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
  return words.includes(folder) ? [pid] : [];
}

/** A zombie counts as exited. */
async function lives(pid: number): Promise<boolean> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  return stat !== '' && stat.slice(stat.lastIndexOf(')') + 2)[0] !== 'Z';
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error; // it has already exited
  }
}
