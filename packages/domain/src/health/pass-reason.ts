import { type Reason, reason } from '../reasons/reasons.ts';
import { isSigningFault } from '../signing/signing-status.ts';
import { restartsSinceStart } from './failed-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';
import { growthTimes, STALL_TOLERANCE_MS } from './pace.ts';
import { readingsOfCheck } from './stops-by-hand.ts';

/**
 * What a passed check says. Only a node that passes every criterion is reported as healthy, and what could not be
 * checked is named.
 * @param outcome `note` is set for a validator that has signed again
 */
export function passReason(
  answered: readonly HealthReading[],
  last: HealthReading,
  input: HealthInput,
  { isHalted, note }: { readonly isHalted: boolean; readonly note: string | null },
): Reason {
  const { baseline, policy } = input;
  if (last.isProbedPartDown) {
    const what = `${last.othersDown?.join(', ')} does not run, so only the process of this component was checked`;
    return reason('passed_no_worse', { what });
  }
  if (isHalted) return reason('passed_on_halted_chain', { height: last.height ?? '?' });
  const signing = note ?? unprovenNote(last, input);
  const ofSigning = signing === null ? {} : { signing };
  if (last.applicationHealth === 'degraded' && baseline?.healthy === true) return reason('passed_degraded', ofSigning);
  const watchedMs = last.receivedAt - (answered[0]?.receivedAt ?? last.receivedAt);
  const noBlock = last.height !== null && watchedMs > STALL_TOLERANCE_MS && growthTimes(answered).length === 0;
  const unwell = [
    last.applicationHealth === 'degraded' && 'healthy_expression is false',
    last.runtimeHealth === 'unhealthy' && "the container's health check fails",
    policy.checksReady && last.ready !== true && 'ready_expression is not true',
    (noBlock || last.syncStatus === 'stalled') && 'its height is not increasing',
    isSigningFault(last.signing?.status) && `it is ${last.signing?.status.replace('_', ' ')}`,
  ].filter((text) => text !== false);
  if (unwell.length > 0) return reason('passed_no_worse', { what: unwell.join(' and '), ...ofSigning });
  if (last.syncStatus === 'syncing') return reason('passed_syncing', ofSigning);
  return reason('health_passed', {
    ...ofSigning,
    ...(last.unprobed && {
      detail: 'This component has no probe, so only its process and the rest of the node were checked.',
    }),
  });
}

/** A few restarts do not fail a check, but the release may crash again. */
export function withRestarts(said: Reason, input: HealthInput): Reason {
  const restarts = restartsSinceStart(readingsOfCheck(input), input);
  if (restarts === 0) return said;
  const warning = `it was restarted ${restarts === 1 ? 'once' : `${restarts} times`} during its health check`;
  return reason(said.code, { ...said.params, warning });
}

function unprovenNote({ signing }: HealthReading, { baseline, policy }: HealthInput): string | null {
  if (!policy.expectsSigning && !baseline?.signing?.isValidator) return null;
  if (signing?.status === 'inactive') return 'It is not in the active set.';
  return `Signing was not checked${signing?.cause ? `: ${signing.cause}` : ''}.`;
}
