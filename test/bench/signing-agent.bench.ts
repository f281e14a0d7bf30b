import { setTimeout as sleep } from 'node:timers/promises';
import { addressOf, ValidatorRpcServer } from '@hoodcloud/agent/testing/validator-rpc-server';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { createLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { JsonServer } from '@hoodcloud/testkit/json-server';
import { AGENT, installDeb } from '../e2e/packaged-chain.ts';
import { ControlPlane } from '../e2e/stack/control-plane.ts';
import { bundlePrograms } from '../e2e/stack/programs.ts';
import { NODE_TYPE, writeRealChain } from '../e2e/stack/real-chain.ts';
import { OwnStores } from '../e2e/stack/stores.ts';
import { watchAgent } from './agent-cost.ts';
import { printFigures } from './figures.ts';

/**
 * Resource use of one packaged agent that follows ten validators at one block a second, beside another whose ten nodes
 * are no validators. Both use the `cosmos-sdk` preset, systemd units and a real gateway. The RPC ports are stand-ins,
 * with 180 signatures in each commit; each validator misses one block in 100.
 * `npm run bench -- signing-agent [SECONDS]`: how long the agents are observed (default 90).
 */
const WATCHED_S = Number(process.argv[2] ?? 90);
/** Time to connect, hash the binaries and read the first commits. */
const SETTLED_S = 30;
const NODES = 10;
const CHAIN = 'signing';

const lab = await createLab();
const [signers, followers] = [await lab.up('signers', { ownUsr: true }), await lab.up('followers', { ownUsr: true })];
const programs = await bundlePrograms();
const stores = await OwnStores.start();
const { databaseUrl, temporalAddress } = stores;
const plane = await ControlPlane.start({ programs, databaseUrl, temporalAddress, bind: lab.controlAddress });
const nodes: { rpc: ValidatorRpcServer; server: JsonServer }[] = [];
let blocks: NodeJS.Timeout | undefined;
try {
  const checksum = `sha256:${(await signers.must('sha256sum', '/usr/bin/sleep')).slice(0, 64)}`;
  const fields = { extends: 'cosmos-sdk' };
  const chain = { id: CHAIN, binary: 'noded', runtimeType: 'systemd', health: {}, fields } as const;
  await writeRealChain(plane.configDir, chain, { version: 'v1', checksum }, []);
  for (const host of [signers, followers]) await addNodes(host);
  blocks = setInterval(addBlock, 1000);
  for (const host of [signers, followers]) await host.must('systemctl', 'start', AGENT);
  console.log(`watching two agents for ${WATCHED_S} s`);
  await sleep(SETTLED_S * 1000);
  const [signing, plain] = await Promise.all([watchAgent(signers, WATCHED_S), watchAgent(followers, WATCHED_S)]);
  await requireAllRead();
  const of = { better: 'lower', watched_s: WATCHED_S } as const;
  printFigures([
    { ...of, name: 'agent_rss_ten_validators', value: signing.rssMb, unit: 'MB', goal: 100 },
    { ...of, name: 'agent_cpu_ten_validators', value: signing.cpuPct, unit: '% of a core', goal: 1 },
    { ...of, name: 'agent_cpu_ten_full_nodes', value: plain.cpuPct, unit: '% of a core' },
    { ...of, name: 'agent_cpu_ratio_to_full_nodes', value: signing.cpuPct / plain.cpuPct, unit: 'ratio' },
  ]);
} finally {
  clearInterval(blocks);
  await plane.dispose();
  await stores.dispose();
  programs.dispose();
  for (const { server } of nodes) await server.close();
  await lab.clean();
}

function addBlock(): void {
  for (const [index, { rpc }] of nodes.entries()) {
    const misses = (rpc.height + 10 * index) % 100 === 0;
    rpc.marks += misses ? 'M' : 'S';
    if (misses) rpc.slashing.missed = 1;
  }
}

async function addNodes(host: Host): Promise<void> {
  await installDeb(host);
  const entries = [];
  for (let nth = 1; nth <= NODES; nth++) {
    const name = `${host.name}${nth}`;
    const rpc = new ValidatorRpcServer(name);
    if (host === followers) rpc.address = addressOf(`unstaked ${name}`);
    const server = await rpc.listen(lab.controlAddress);
    nodes.push({ rpc, server });
    const [install_path, data_dir, unit] = [`/srv/${name}/noded`, `/srv/${name}/home`, `${name}.service`];
    await host.writeFile(`/etc/systemd/system/${unit}`, `[Service]\nExecStart=${install_path} infinity\n`);
    await host.sh(`mkdir -p ${data_dir}; cp /usr/bin/sleep ${install_path}; systemctl start ${unit}`);
    const [endpoints, runtime] = [{ rpc: { url: server.url } }, { type: 'systemd', unit }];
    entries.push({ name, components: [{ binary_name: 'noded', install_path, data_dir, endpoints, runtime }] });
  }
  const config = { control_plane: { address: plane.gateway }, state_dir: '/var/lib/hoodcloud', nodes: entries };
  await host.writeFile('/etc/hoodcloud/agent.yaml', JSON.stringify(config));
  for (const { name } of entries) {
    await host.must(AGENT, 'join', '--node', name, '--token', await plane.hoodctl.register(name, CHAIN, NODE_TYPE));
  }
}

/** An agent that skips nodes or commits would look too small. */
async function requireAllRead(): Promise<void> {
  const { items } = await plane.hoodctl.get<{ items: NodeView[] }>('/nodes');
  const healthy = items.filter(({ online, application_health }) => online && application_health === 'ok');
  const signing = healthy.filter(({ signing }) => signing?.status === 'signing' && !signing.turns.includes('?'));
  if (healthy.length !== 2 * NODES || signing.length !== NODES) {
    throw new Error(`${healthy.length} of ${2 * NODES} nodes are healthy, and ${signing.length} of ${NODES} sign`);
  }
}
