import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { AGENT } from '../e2e/packaged-chain.ts';
import { median } from './figures.ts';

const SAMPLE_S = 5;
/** Clock ticks a second in /proc/PID/stat; 100 on every Linux that Node runs on. */
const TICKS = 100;

export interface AgentCost {
  readonly rssMb: number;
  readonly cpuPct: number;
  readonly childrenPct: number;
}

interface Sample {
  readonly rssMb: number;
  readonly ownTicks: number;
  /** CPU of the child processes that have exited, such as `systemctl show`. */
  readonly childTicks: number;
}

async function mainPid(host: Host): Promise<string> {
  return (await host.must('systemctl', 'show', AGENT, '-p', 'MainPID', '--value')).trim();
}

/** Medians of the agent's /proc figures. CPU time covers the whole period and includes its children. */
export async function watchAgent(host: Host, forSeconds: number): Promise<AgentCost> {
  const pid = await mainPid(host);
  const began = performance.now();
  const samples = [await sample(host, pid)];
  while (performance.now() - began < forSeconds * 1000) {
    await sleep(SAMPLE_S * 1000);
    samples.push(await sample(host, pid));
  }
  const seconds = (performance.now() - began) / 1000;
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined) throw new Error('no samples of the agent were taken');
  const pctOf = (ticks: number) => (100 * ticks) / TICKS / seconds;
  const children = last.childTicks - first.childTicks;
  return {
    rssMb: median(samples.map(({ rssMb }) => rssMb)),
    cpuPct: pctOf(last.ownTicks - first.ownTicks + children),
    childrenPct: pctOf(children),
  };
}

/** @throws Error if the process is gone, because a restarted agent is not an idle one */
async function sample(host: Host, pid: string): Promise<Sample> {
  const text = await host.sh(`sed -n 's/^VmRSS:[^0-9]*//p' /proc/${pid}/status; cat /proc/${pid}/stat`);
  const [rss = '', stat = ''] = text.split('\n');
  const fields = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number); // from field 3 on (proc(5))
  const [user = 0, system = 0, childUser = 0, childSystem = 0] = fields.slice(11, 15);
  return { rssMb: Number.parseInt(rss, 10) / 1024, ownTicks: user + system, childTicks: childUser + childSystem };
}
