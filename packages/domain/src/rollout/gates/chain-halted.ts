import { isHalted } from '../../health/chain-height.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import { type DecisionContext, isForced } from '../snapshot/decision-context.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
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
