import { hasMainProcess, runsExpectedVersion } from './health-criteria.ts';
import type { HealthInput, HealthPolicy, HealthReading } from './health-input.ts';

const MIGRATION_STARTUP_MS = 600_000;

/** Whether stopping the node while it starts may destroy its data, or put it on a binary that can't run. */
export function mayBeMigrating({ kind }: HealthPolicy): boolean {
  return kind === 'breaking' || kind === 'fork';
}

/** When a node that is still starting has taken too long. A container's own start period is a lower bound. */
export function startupDeadline({ policy, commandEndedAt }: HealthInput, last: HealthReading | undefined): number {
  const usual = policy.kind === 'none' ? policy.waitMs : Math.max(policy.waitMs, MIGRATION_STARTUP_MS);
  return commandEndedAt + Math.max(policy.startupTimeoutMs ?? usual, last?.startPeriodMs ?? 0);
}

/** Whether the probe gave what the profile's expressions need. Many nodes serve an incomplete page while they start. */
export function isAnswered({ applicationHealth, syncStatus }: HealthReading, { policy }: HealthInput): boolean {
  if (policy.checksApplication && applicationHealth === 'unknown') return false;
  return !policy.checksSync || syncStatus !== 'unknown';
}

/** Whether the service is alive and may yet become the new release: the release itself, or what starts it. */
export function mayBeStarting(reading: HealthReading, { expectedSha256 }: HealthInput): boolean {
  if (reading.activating) return true;
  return hasMainProcess(reading) && (reading.runningSha256 === null || runsExpectedVersion(reading, expectedSha256));
}
