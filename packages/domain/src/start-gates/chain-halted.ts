import { isHalted } from '../chain-height.ts';
import { type DecisionContext, isForced } from '../decision-context.ts';
import { isoTime } from '../iso-time.ts';
import { type Reason, reason } from '../reasons.ts';
import { STRATEGIES } from '../rollout-strategy/strategies.ts';
import { OPEN, type StartGate } from './start-gate.ts';

/** The reason, with the chain's current height. */
export function chainHaltedReason({ snapshot }: Pick<DecisionContext, 'snapshot'>): Reason {
  const { bestHeight, heightGrewAt } = snapshot.chain;
  return reason('chain_halted', {
    height: bestHeight ?? '?',
    since: heightGrewAt === null ? '?' : isoTime(heightGrewAt),
  });
}

/**
 * No more nodes are stopped while the chain is halted. Retries, rollbacks, forced rollouts and `all_at_once` pass,
 * because they may be the fix.
 */
export const chainHalted: StartGate = ({ purpose }, context) => {
  const { rollout, chain } = context.snapshot;
  if (purpose !== 'first' || isForced(context) || !STRATEGIES[rollout.strategy].stopsOnHaltedChain) return OPEN;
  return isHalted(chain, context.now) ? { kind: 'stop', reason: chainHaltedReason(context) } : OPEN;
};
