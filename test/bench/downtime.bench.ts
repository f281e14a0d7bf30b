import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { downtimeFigures } from './downtime/downtime-figures.ts';
import { measureDowntime } from './downtime/measure-downtime.ts';
import { printFigures } from './figures.ts';
import { nodeAsProcess } from './live-node/as-process.ts';
import { nodeInDocker } from './live-node/in-docker.ts';
import { type Binaries, type LiveNode, RELEASES } from './live-node/live-node.ts';
import { nodeOnSystemd } from './live-node/on-systemd.ts';

/**
 * How long an upgrade closes a CometBFT node's RPC port, compared with shell scripts on the same node. The port is
 * probed every millisecond from outside the host.
 * `npm run bench -- downtime [systemd|docker|process|all] [ROUNDS]`: defaults to all and 21.
 */
const [wanted = 'all', rounds = '21'] = process.argv.slice(2);
const NODES: Readonly<Record<string, (binaries: Binaries) => Promise<LiveNode>>> = {
  systemd: nodeOnSystemd,
  docker_host_network: (binaries) => nodeInDocker(binaries, 'host_network'),
  docker_published_port: (binaries) => nodeInDocker(binaries, 'published_port'),
  process: nodeAsProcess,
};
const chosen = Object.entries(NODES).filter(([name]) => wanted === 'all' || name.startsWith(wanted));
if (chosen.length === 0) throw new Error(`unknown runtime ${wanted}: choose systemd, docker, process or all`);

const binaries = await ensureCometbftReleases(RELEASES);
const figures = [];
for (const [name, open] of chosen) {
  const node = await open(binaries);
  try {
    const seen = await measureDowntime(node, Number(rounds), (line) => console.log(`${name}: ${line}`));
    figures.push(...downtimeFigures(name, seen));
  } finally {
    await node.dispose();
  }
}
printFigures(figures);
