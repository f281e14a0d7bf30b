import { setTimeout as sleep } from 'node:timers/promises';
import { AGENT_VERSION } from '@hoodcloud/agent/connection/agent-version';
import type { JoinTokenView, NodeView } from '@hoodcloud/contracts/http/nodes';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { PageServer } from '../e2e/layouts/page-server.ts';
import { startTinyService } from '../e2e/layouts/tiny-service.ts';
import { AGENT, builtFile, CHAIN, installPackage, installTinyNode, writePackagedChain } from '../e2e/packaged-chain.ts';
import { ControlPlane } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { OwnStores } from '../e2e/stack/stores.ts';
import { BINARY, NODE_TYPE } from '../e2e/stack/tiny-host.ts';
import { releaseOf, tinyRelease } from '../e2e/stack/tiny-release.ts';
import { type AgentCost, watchAgent } from './agent-cost.ts';
import { median, printFigures } from './figures.ts';

/**
 * Resource use of an idle agent: installed from its package, joined to a real gateway, with two systemd components (a
 * node with a metrics endpoint, and the agent itself) and heartbeats at the gateway's interval.
 * `npm run bench -- agent-footprint [SECONDS] [STARTS]`: how long each agent is observed (default 120), and on how many
 * fresh hosts (default 7). The memory goal applies to the worst start. One more host runs ten nodes under one agent.
 */
const WATCHED_S = Number(process.argv[2] ?? 120);
const STARTS = Number(process.argv[3] ?? 7);
/** Time for the agent to join, send its first heartbeats and hash its binaries. */
const SETTLED_S = 20;
const MANY_NODES = 10;

const lab = await createLab();
const firstHost = await lab.up('bench1', { ownUsr: true }); // the lab's network comes with its first host
const artifacts = await ArtifactServer.listen(lab.controlAddress);
const pages = await PageServer.listen(lab.controlAddress);
const programs = await bundlePrograms();
const stores = await OwnStores.start();
const plane = await ControlPlane.start({
  programs,
  databaseUrl: stores.databaseUrl,
  temporalAddress: stores.temporalAddress,
  bind: lab.controlAddress,
});
try {
  const node = tinyRelease('v1');
  const program = releaseOf(AGENT_VERSION, await builtFile('agent-program'));
  writePackagedChain(plane.configDir, [node], program);
  const hosts = [firstHost];
  for (let nth = 1; nth <= STARTS; nth++) {
    const host = hosts[nth - 1] ?? (await lab.up(`bench${nth}`, { ownUsr: true }));
    hosts[nth - 1] = host;
    await installTinyNode(host, node);
    await installPackage(host, plane, artifacts);
  }
  const shared = await lab.up('shared', { ownUsr: true });
  await installTinyNode(shared, node);
  await installPackage(shared, plane, artifacts);
  await addNodes(shared, MANY_NODES - 1);
  console.log(`watching ${STARTS + 1} idle agents for ${WATCHED_S} s`);
  await sleep(SETTLED_S * 1000);
  const [starts, many] = await Promise.all([Promise.all(hosts.map(startOf)), watchAgent(shared, WATCHED_S)]);
  await requireAllHealthy();
  for (const start of starts) console.log(startText(start));
  const debBytes = (await builtFile('debian-package')).length;
  const seen = { watched_s: WATCHED_S, components: 2, starts: STARTS };
  const of = (key: keyof Start) => starts.map((start) => start[key]);
  printFigures([
    {
      name: 'agent_rss',
      value: Math.max(...of('rssMb')),
      unit: 'MB',
      goal: 80,
      better: 'lower',
      worst_of: 'starts',
      ...seen,
    },
    { name: 'agent_rss_median', value: median(of('rssMb')), unit: 'MB', better: 'lower', ...seen },
    { name: 'agent_rss_ten_nodes', value: many.rssMb, unit: 'MB', goal: 100, better: 'lower', watched_s: WATCHED_S },
    {
      name: 'agent_idle_cpu_ten_nodes',
      value: many.cpuPct,
      unit: '% of a core',
      better: 'lower',
      watched_s: WATCHED_S,
    },
    { name: 'agent_idle_cpu', value: median(of('cpuPct')), unit: '% of a core', goal: 0.5, better: 'lower', ...seen },
    { name: 'agent_idle_cpu_worst', value: Math.max(...of('cpuPct')), unit: '% of a core', better: 'lower', ...seen },
    {
      name: 'agent_idle_cpu_of_its_children',
      value: median(of('childrenPct')),
      unit: '% of a core',
      better: 'lower',
      ...seen,
    },
    {
      name: 'agent_first_report',
      value: median(of('firstReportMs')),
      unit: 'ms',
      goal: 1000,
      better: 'lower',
      ...seen,
    },
    { name: 'agent_program_size', value: program.content.length / 2 ** 20, unit: 'MB', better: 'lower' },
    { name: 'agent_deb_size', value: debBytes / 2 ** 20, unit: 'MB', better: 'lower' },
  ]);
} finally {
  await plane.dispose();
  await stores.dispose();
  programs.dispose();
  await artifacts.close();
  await pages.close();
  await lab.clean();
}

interface Start extends AgentCost {
  /** From process start until the gateway has its first report and has accepted it. */
  readonly firstReportMs: number;
}

/** Adds nodes to the host's agent, each with its own user, unit, binary and metrics page. */
async function addNodes(host: Host, count: number): Promise<void> {
  const path = '/etc/hoodcloud/agent.yaml';
  const nodes = [];
  for (let nth = 1; nth <= count; nth++) {
    const name = `node${nth}`;
    const { component } = await startTinyService({ pages }, host, { name });
    nodes.push({ name, components: [{ ...component, binary_name: BINARY }] });
  }
  await host.writeFile(path, JSON.stringify({ ...JSON.parse(await host.readFile(path)), nodes }));
  for (const { name } of nodes) {
    await plane.hoodctl.does('node', 'add', name, '--chain', CHAIN, '--type', NODE_TYPE);
    const { join_token } = await plane.hoodctl.asks<JoinTokenView>('node', 'join-token', name);
    await host.must(AGENT, 'join', '--node', name, '--token', join_token);
  }
  await host.must('systemctl', 'restart', AGENT);
}

/** An agent that serves fewer nodes than it should would look too small. */
async function requireAllHealthy(): Promise<void> {
  const { items } = await plane.hoodctl.get<{ items: NodeView[] }>('/nodes');
  const healthy = items.filter(({ online, application_health }) => online && application_health === 'ok').length;
  if (healthy !== STARTS + MANY_NODES) throw new Error(`only ${healthy} of ${items.length} nodes are healthy`);
}

async function startOf(host: Host): Promise<Start> {
  return { ...(await watchAgent(host, WATCHED_S)), firstReportMs: await firstReportMs(host) };
}

function startText({ rssMb, cpuPct, childrenPct, firstReportMs }: Start): string {
  const cpu = `${cpuPct.toFixed(2)} % of a core, ${childrenPct.toFixed(2)} of it its children's`;
  return `  ${rssMb.toFixed(1)} MB, ${cpu}, first report after ${firstReportMs.toFixed(0)} ms`;
}

/** Compares systemd's timestamp with the journal's; they use the same clock. */
async function firstReportMs(host: Host): Promise<number> {
  const started = await host.must('systemctl', 'show', AGENT, '-p', 'ExecMainStartTimestampMonotonic', '--value');
  const log = await host.must('journalctl', '-u', AGENT, '-o', 'json', '--no-pager');
  // Not the warning "not connected to the gateway".
  const connected = log.split('\n').find((line) => line.includes('"connected to the gateway'));
  if (connected === undefined) throw new Error('the agent has never reached its gateway');
  return (Number(JSON.parse(connected).__MONOTONIC_TIMESTAMP) - Number(started)) / 1000;
}
