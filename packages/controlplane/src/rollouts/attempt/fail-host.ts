import { isAtFault } from '@hoodcloud/domain/group/host-step';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../../db/database.ts';
import { skipNodes } from '../store/rollout-node-transition.ts';
import { type AttemptEnd, type CommandEvidence, endWithHost, evaluateAttemptEnd, keptWithHost } from './attempt-end.ts';
import type { ComponentAttempt } from './host-attempt.ts';
import type { Attempt } from './latest-attempts.ts';
import { errorCode, failureMessage, loadEvidence, recordFailure } from './mark-node-failed.ts';

/** Worst first. */
const NODE_STATES: readonly AttemptEnd['nodeState'][] = ['down', 'degraded', 'syncing'];
/** An undo that was not sent, because the host had already missed an earlier one. */
const UNSENT: CommandEvidence = { status: 'expired', outcome: null, error: '', begun: [] };

/**
 * Ends every attempt of a host that failed. A component that is at fault ends as it would alone, and the others name it.
 * @param error what kept the control plane from going on, if anything did
 * @param oneWay the component whose old version cannot run, if the host was not undone for that reason
 */
export async function failHost(
  tx: Db,
  host: Attempt,
  components: readonly ComponentAttempt[],
  error: string | null,
  oneWay?: string,
): Promise<void> {
  const isLeftAsItIs = components.some(
    ({ check }) => check === 'abandoned' || (check === 'failed' && host.row.attempt_direction === 'rollback'),
  );
  const faults = new Map<ComponentAttempt, AttemptEnd>();
  for (const component of components.filter(isAtFault)) {
    const evidence = await loadEvidence(tx, component.ref, component.row, null);
    const abandoned = components.some(({ check }) => check === 'abandoned');
    faults.set(component, evaluateAttemptEnd({ ...evidence, abandoned, compensate: evidence.compensate ?? UNSENT }));
  }
  const [culprit, fault] = [...faults][0] ?? [];
  const why: Reason =
    culprit && fault
      ? reason('other_component_failed', {
          binary: culprit.rollout.binary_name,
          why: failureMessage(culprit.row, fault.reason),
        })
      : reason('internal_error', { error: error ?? 'the attempt was interrupted and undone' });
  const ends = new Map<Attempt, AttemptEnd>(faults);
  const begun = components.filter(({ hasBegun }) => hasBegun);
  for (const attempt of begun.some(({ row }) => row.id === host.row.id) ? begun : [host, ...begun]) {
    if (ends.has(attempt)) continue;
    const evidence = await loadEvidence(tx, attempt.ref, attempt.row, null);
    const end = oneWay && evidence.upgrade ? keptWithHost(why, oneWay) : endWithHost(evidence, why, !isLeftAsItIs);
    ends.set(attempt, { ...end, errorCode: culprit ? await errorCode(tx, culprit.ref) : null });
  }
  const ofHost = hostEnd([...ends.values()]);
  for (const [{ ref, row }, end] of ends)
    await recordFailure(tx, ref, row, row.id === host.row.id ? { ...end, ...ofHost } : end);
  for (const { ref } of components.filter(({ hasBegun }) => !hasBegun))
    await skipNodes(tx, ref.rolloutId, new Map([[ref.nodeId, why]]));
}

/** The leader's row ends the maintenance and counts against the failure limits, so it gets the worst of its host. */
function hostEnd(ends: readonly AttemptEnd[]): Pick<AttemptEnd, 'nodeState' | 'errorCode'> {
  return {
    nodeState: NODE_STATES.find((state) => ends.some(({ nodeState }) => nodeState === state)) ?? 'prior',
    ...(ends.some(({ phase }) => phase === 'FAILED_ROLLBACK') && { errorCode: 'restore_failed' }),
  };
}
