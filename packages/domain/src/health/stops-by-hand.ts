import { newRestarts, restartsSinceStart } from './failed-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';

/** The readings that count for a check, oldest first. */
export function readingsOfCheck({ readings, commandEndedAt }: HealthInput): HealthReading[] {
  return readings
    .filter(({ receivedAt }) => receivedAt > commandEndedAt)
    .toSorted((a, b) => a.receivedAt - b.receivedAt);
}

export interface CheckSinceStop {
  readonly input: HealthInput;
  /** Epoch milliseconds; null unless the node is still stopped. */
  readonly stoppedSince: number | null;
}

/**
 * What a person does to a node in its check says nothing about the release. So the check begins again after a stop, and
 * a node that did not sign may return with another key, as in a failover. Neither holds once the release has crashed.
 */
export function sinceStopByHand(input: HealthInput): CheckSinceStop {
  const readings = readingsOfCheck(input);
  const untilStop = readings.slice(0, readings.findLastIndex(({ stopped }) => stopped) + 1);
  const stop = untilStop.at(-1);
  const isByHand = stop
    ? !hasCrashed(untilStop, input)
    : !hasCrashed(readings, input) && restartsSinceStart(readings, input) > 0;
  if (!isByHand) return { input, stoppedSince: null };
  const { baseline } = input;
  const began = readings[readings.findLastIndex(({ stopped }) => !stopped) + 1];
  return {
    input: {
      ...input,
      ...(stop && { commandEndedAt: stop.receivedAt, restartsAtStart: stop.restarts }),
      ...(baseline?.signing?.standing === 'inactive' && {
        baseline: { ...baseline, signing: { ...baseline.signing, keys: null } },
      }),
    },
    stoppedSince: began?.receivedAt ?? null,
  };
}

function hasCrashed(readings: readonly HealthReading[], { restartsAtStart }: HealthInput): boolean {
  return readings.some(({ crashed }) => crashed) || newRestarts(readings, restartsAtStart) > 0;
}

/** A node that was down before the upgrade, such as a retired validator, can show nothing about its sidecar or its agent. */
export function besideStoppedNode(input: HealthInput): HealthInput {
  const { baseline, policy } = input;
  if (!baseline?.othersDown.length) return input;
  const last = readingsOfCheck(input).at(-1);
  if (!last?.isProbedPartDown || !last.othersDown?.every((name) => baseline.othersDown.includes(name))) return input;
  return {
    ...input,
    baseline: { ...baseline, signing: null },
    policy: { ...policy, checksApplication: false, checksSync: false, checksReady: false, checksHeight: false },
  };
}
