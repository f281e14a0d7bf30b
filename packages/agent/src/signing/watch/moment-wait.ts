import type { MomentWait } from '../../upgrade/executor/action.ts';
import { blockWait } from '../cometbft/block-wait.ts';
import { dutyWait } from '../ethereum/duty-wait.ts';
import type { SigningSource } from '../signing-reader.ts';
import type { SigningWatch } from './signing-watch.ts';

/**
 * How a component waits for a good moment to stop. It sends no request yet.
 * @param watches those of all components of its node
 * @returns null if its chain offers no such moment, or if the node has stopped signing and so has nothing to lose
 */
export function momentWait(
  source: SigningSource,
  watches: readonly Pick<SigningWatch, 'isMissingTurns'>[],
): MomentWait | null {
  return watches.some(({ isMissingTurns }) => isMissingTurns) ? null : (dutyWait(source) ?? blockWait(source));
}
