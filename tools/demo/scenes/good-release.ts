import type { DemoRelease } from '../chain/demo-chain.ts';
import { NODE_TYPE } from '../chain/demo-chain.ts';
import type { SetStage } from '../stage/stage.ts';

/** The flags of the demo's rollouts. */
export function rolloutFlags(stage: SetStage, release: DemoRelease): string[] {
  const { chainProfileId } = stage.chain;
  return [
    ...['--chain', chainProfileId, '--type', NODE_TYPE, '--upgrade', release.version],
    ...['--strategy', 'canary', '--canary-size', '1', '--batch-size', '1'],
  ];
}

/** Plans a canary rollout on the running chain, starts it and watches it finish. */
export async function goodRelease(stage: SetStage, release: DemoRelease): Promise<void> {
  const { narrator, operator } = stage;
  const { old } = stage.chain.releases;
  narrator.scene(`Rolling out ${release.version}: one canary, then one node at a time`);
  if (release === old) narrator.say('The nodes already run the newer release, so this run installs the older one.');
  await stage.files.offer(release);
  const flags = rolloutFlags(stage, release);
  await operator.types(['rollout', 'plan', ...flags], [4]); // 4: the plan has changes
  await operator.types(['rollout', 'create', ...flags]);
  await operator.types(['rollout', 'start', 'latest', '--watch', '--reason', `move to ${release.version}`]);
  await operator.types(['rollout', 'nodes', 'latest']);
}
