import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { SetStage } from '../stage/stage.ts';
import { rolloutFlags } from './good-release.ts';

/** The state of the paused rollout, before the operator canceled it. */
export interface BadReleaseOutcome {
  readonly rollout: RolloutDetail;
  readonly nodes: readonly RolloutNodeView[];
}

/** Rolls out a release that can't read the chain's data. The canary is rolled back and the rollout pauses. */
export async function badRelease(stage: SetStage): Promise<BadReleaseOutcome> {
  const { narrator, operator } = stage;
  const bad = await stage.chain.releases.bad;
  narrator.scene(`A bad release: ${bad.version} claims to be compatible, but crashes`);
  await stage.files.offer(bad);
  await operator.types(['rollout', 'create', ...rolloutFlags(stage, bad)]);
  await operator.types(['rollout', 'start', 'latest', '--watch', '--reason', 'marked compatible'], [3]); // 3: paused
  const outcome = {
    rollout: await operator.asks<RolloutDetail>(['rollout', 'status', 'latest']),
    nodes: await operator.asks<RolloutNodeView[]>(['rollout', 'nodes', 'latest']),
  };
  await operator.types(['rollout', 'nodes', 'latest']);
  const failed = outcome.nodes.find(({ status }) => status === 'failed' || status === 'rolled_back');
  if (failed) await operator.types(['rollout', 'logs', 'latest', failed.node_name]);
  await operator.types(['rollout', 'cancel', 'latest', '--reason', `${bad.version} can't read our data`]);
  return outcome;
}
