import type { RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import { canary } from './canary.ts';
import { GO, type RolloutStrategy } from './rollout-strategy.ts';

/** `batch_size` nodes at a time, one batch after the other. */
const rolling: RolloutStrategy = {
  hasCanaries: false,
  inOneBatch: false,
  shuffled: false,
  beforeBatch: () => GO,
  stopsOnHaltedChain: true,
};

/** Every node in one batch, for forks with a deadline. A halted chain may need exactly that. */
const allAtOnce: RolloutStrategy = {
  hasCanaries: false,
  inOneBatch: true,
  shuffled: false,
  beforeBatch: () => GO,
  stopsOnHaltedChain: false,
};

/** Every strategy of the specification; the compiler refuses one without an entry. */
export const STRATEGIES: Readonly<Record<RolloutStrategyName, RolloutStrategy>> = {
  rolling,
  canary,
  all_at_once: allAtOnce,
};
