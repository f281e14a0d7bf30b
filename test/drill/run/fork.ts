import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { softwareUpgrade } from '@hoodcloud/testkit/chains/sdk-proposals';
import { lastLineOf } from '../lab/release-site.ts';
import type { ReleaseKind } from './releases.ts';
import type { Run } from './run.ts';

const { binary, planFile, unit } = FORKD_ON_HOST;
/** Disturbances of armed nodes begin this long before the height, so that most of them last across it. */
const LAST_BLOCKS = 10;

/** Passes the plan `v2`, at which the other operators swap by a script. @returns its height */
export async function passPlan(run: Run, inBlocks: number): Promise<number> {
  const { network, others } = run.fleet;
  const height = run.latest.height + inBlocks;
  run.note(`the plan v2 is proposed for height ${height}`);
  await network.vote(await network.submit({ title: 'v2', messages: [softwareUpgrade('v2', height)] }), 'yes');
  const swap = `until [ -e ${planFile} ]; do sleep 1; done; sleep 3; mv ${binary}.next ${binary}.variant; systemctl restart ${unit}`;
  for (const host of others) {
    await host.writeFile(`${binary}.next`, lastLineOf({ Release: 'v2.0.0', Plans: 'v2' }));
    await host.must('systemd-run', 'sh', '-c', swap);
  }
  run.forkFlags = ['--fork-plan', 'v2', '--fork-height', String(height)];
  return height;
}

/** Returns when the product calls every node ready, or the height is near. */
export async function arm(run: Run, height: number, release: string, kind: ReleaseKind): Promise<void> {
  run.history.fork = { height, release };
  await run.type([...(await run.release(release, kind)), ...run.forkFlags, '--no-watch'], { goal: run.goal({}) });
  await run.sees(120, ({ said, nodes, height: now }) => {
    const ready = said?.rollout?.version === release ? said.rollout.readyForFork : [];
    return (
      now >= height - LAST_BLOCKS || Object.keys(nodes).every((name) => ready.includes(name) || !nodes[name]?.process)
    );
  });
}

/** Lets the chain run through the fork, and watches the rollout. */
export async function cross(
  run: Run,
  height: number,
  release: string,
  reach: (moment: 'armed') => Promise<void>,
): Promise<void> {
  const goal = run.goal({ release });
  await run.needs('the fork to come near', (sample) => sample.height >= height - LAST_BLOCKS, 600);
  if (run.latest.height >= height - 2) throw new Error('the fork came before the operator had armed it');
  await reach('armed');
  await run.needs('the chain to cross the fork', (sample) => sample.height > height, 300);
  await run.sees(120, ({ said }) => said);
  await run.type(['hoodctl', 'rollout', 'status', 'latest', '--watch', '--timeout', '3m'], { goal });
}
