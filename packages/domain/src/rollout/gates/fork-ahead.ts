import { knownForkText } from '../../fork/known-fork.ts';
import { isOverridden } from '../../policy/rule-override.ts';
import { reason } from '../../reasons/reasons.ts';
import { HEIGHT_RULE, scheduledHeight } from './scheduled-height.ts';
import { OPEN, type StartGate, wait } from './start-gate.ts';

/** The calendar does not wake a rollout. */
const ASK_AGAIN_MS = 5_000;

/**
 * A fork's release crashes or hangs on the blocks before the fork, so no node gets it early, whatever the rollout was
 * created with. Nothing overrides this; an upgrade that is no fork can be dismissed from the calendar.
 */
export const forkAhead: StartGate = (candidate, context) => {
  const { snapshot, now } = context;
  const fork = snapshot.fleet.get(candidate.row.nodeId)?.awaitedFork;
  if (fork === undefined || candidate.purpose === 'rollback') return OPEN;
  const isHeldByItsHeight =
    fork.scheduled &&
    scheduledHeight(candidate, context).kind === 'wait' &&
    !isOverridden(HEIGHT_RULE, snapshot.overrides, now);
  if (isHeldByItsHeight) return OPEN;
  return wait({ reason: reason('release_before_fork', { fork: knownForkText(fork) }), until: now + ASK_AGAIN_MS });
};
