import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { DemoRelease } from '../chain/demo-chain.ts';
import type { ObservedNode } from '../report/observe-nodes.ts';
import type { Operator } from '../stage/operator.ts';
import { DEMO_COMMAND } from '../stage/programs.ts';

/** The demo cannot continue from the state of an earlier run. The message says how to reset it. */
export class DemoLeftOver extends Error {
  readonly code = 'demo_left_over';

  constructor(what: string) {
    super(`${what} To start over, run: ${DEMO_COMMAND} --reset`);
  }
}

/** @throws DemoLeftOver when an earlier run was interrupted in the middle of a rollout */
export async function refuseOpenRollout(operator: Operator): Promise<void> {
  const rollouts = await operator.asks<RolloutView[]>(['rollout', 'list']);
  const open = rollouts.find(({ status }) => !isEndedRollout(status));
  if (open)
    throw new DemoLeftOver(`An earlier run exited while its rollout to ${open.target_version} was ${open.status}.`);
}

/**
 * The release to roll out: the newer one, or the older one if the nodes already run the newer. Both read the same data.
 * @throws DemoLeftOver when the nodes run different releases
 */
export function releaseToRoll(old: DemoRelease, good: DemoRelease, running: readonly ObservedNode[]): DemoRelease {
  const all = (release: DemoRelease) => running.every(({ sha256 }) => sha256 === release.sha256);
  if (all(old)) return good;
  if (all(good)) return old;
  throw new DemoLeftOver('An earlier run left the nodes on different releases.');
}
