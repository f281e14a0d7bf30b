import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { AGENT_ON_HOST, agentBundle } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { mustRun } from '../../../tools/compat/must-run.ts';
import { checkOutRelease } from '../../../tools/compat/release-tree.ts';
import { type Figure, medianOf, ratiosOf } from '../figures.ts';
import { AgentOnNode } from './agent-on-node.ts';
import { nodeInDocker } from './in-docker.ts';
import { type Binaries, type LiveNode, RELEASES } from './live-node.ts';
import { nodeOnSystemd } from './on-systemd.ts';

const NODES: Readonly<Record<string, (binaries: Binaries) => Promise<LiveNode>>> = {
  systemd: nodeOnSystemd,
  docker: (binaries) => nodeInDocker(binaries, 'host_network'),
};

interface Programs {
  readonly agent: Buffer;
  /** Absent for today's. */
  readonly driver?: Buffer;
}

export interface Comparison {
  /** The name of the figure for a runtime. */
  readonly nameOf: (runtime: string) => string;
  /** For today's time, whatever that of 0.1.0 is. */
  readonly goalMs: number;
  /** Measures once, in milliseconds. Rounds count from 1. */
  readonly measure: (node: LiveNode, agent: AgentOnNode, round: number) => Promise<number>;
}

/**
 * Measures today's agent and that of release 0.1.0 in turns, each on a live node of its own.
 * @param args the benchmark's arguments: a runtime or `all`, and the number of rounds
 */
export async function besideFirstRelease(args: readonly string[], comparison: Comparison): Promise<Figure[]> {
  const [wanted = 'all', rounds = '11'] = args;
  const chosen = Object.entries(NODES).filter(([name]) => wanted === 'all' || name === wanted);
  if (chosen.length === 0) throw new Error(`unknown runtime ${wanted}: choose systemd, docker or all`);
  const [binaries, agent, first] = await Promise.all([ensureCometbftReleases(RELEASES), agentBundle(), firstRelease()]);
  const figures: Figure[] = [];
  for (const [runtime, open] of chosen) {
    const name = comparison.nameOf(runtime);
    const sides: { node: LiveNode; programs: Programs; seen: number[] }[] = [];
    try {
      for (const programs of [{ agent }, first]) sides.push({ node: await open(binaries), programs, seen: [] });
      const installed = await Promise.all(
        sides.map(async (side) => {
          await side.node.host.writeFile(AGENT_ON_HOST.program, side.programs.agent);
          return { ...side, agent: await AgentOnNode.install(side.node, side.programs.driver) };
        }),
      );
      for (let round = 1; round <= Number(rounds); round += 1) {
        for (const side of round % 2 === 0 ? installed : installed.toReversed())
          side.seen.push(await comparison.measure(side.node, side.agent, round));
        const [today, before] = sides.map(({ seen }) => seen.at(-1)?.toFixed(0));
        console.log(`${name}: round ${round} of ${rounds}: today ${today} ms, 0.1.0 ${before} ms`);
      }
    } finally {
      for (const { node } of sides) await node.dispose();
    }
    const [today = [], before = []] = sides.map(({ seen }) => seen);
    figures.push(
      { name, ...medianOf(today), unit: 'ms', better: 'lower', goal: comparison.goalMs },
      { name: `${name}_in_0_1_0`, ...medianOf(before), unit: 'ms', better: 'lower' },
      { name: `${name}_ratio_to_0_1_0`, ...medianOf(ratiosOf(today, before)), unit: '×', better: 'lower', goal: 1 },
    );
  }
  return figures;
}

/** Bundled from the release's sources by its own build. */
async function firstRelease(): Promise<Programs> {
  const tree = await checkOutRelease('0.1.0');
  const bundled = async (entry: string): Promise<Buffer> => {
    const file = join(tree.root, 'program.mjs');
    await mustRun(process.execPath, ['tools/build/bundle-program.mjs', entry, file], tree.root);
    return readFile(file);
  };
  try {
    return { agent: await bundled('agent'), driver: await bundled('packages/agent/src/upgrade/drive-upgrade.ts') };
  } finally {
    tree.dispose();
  }
}
