import { printFigures } from './figures.ts';
import { type AgentOnNode, STABLE_MS } from './live-node/agent-on-node.ts';
import { besideFirstRelease } from './live-node/beside-first-release.ts';
import { type LiveNode, RELEASES } from './live-node/live-node.ts';
import { PortProbe } from './port-probe.ts';

/**
 * Upgrade time while a CometBFT node is still serving: checks, backup, getting the release, verification, and everything
 * after the start except the required uptime. It includes starting the benchmark's driver process, which a running agent
 * does not need. Today's agent takes turns with that of release 0.1.0. Two releases alternate, so only the first rounds
 * download a binary or export an image. Later ones find it in a backup.
 * `npm run bench -- tool-time [systemd|docker|all] [ROUNDS]`: defaults to all and 11.
 */
printFigures(
  await besideFirstRelease(process.argv.slice(2), {
    nameOf: (runtime) => `tool_time_per_node_${runtime}`,
    goalMs: 1_500,
    measure,
  }),
);

/** Milliseconds of one upgrade, excluding its downtime. */
async function measure(node: LiveNode, agent: AgentOnNode, round: number): Promise<number> {
  const probe = await PortProbe.start(node.host.ip, node.rpcPort);
  let wholeMs = 0;
  const closedMs = await probe
    .downtimeOf(async () => {
      const began = performance.now();
      await agent.upgrade(RELEASES[round % RELEASES.length] ?? RELEASES[0]);
      wholeMs = performance.now() - began;
    })
    .finally(() => probe.stop());
  await agent.confirm();
  return wholeMs - closedMs - STABLE_MS;
}
