import type { RunIntent } from '@hoodcloud/domain/guards/run-intent';
import { ageMs, bootId } from '../host/process-table.ts';
import type { RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';

/** Two readings of one process's age differ by less. */
const SAME_START_MS = 1_000;

/** How long the service's main process has run; null if it has none. */
export async function mainAgeMs({ mainPid: pid, mainPidStartedAt: startedAt }: RuntimeStatus): Promise<number | null> {
  return pid === null || startedAt === null ? null : ageMs({ pid, startedAt });
}

/** The intent's `startedAtMs` after a look at the service. */
export async function lastStartMs(
  { startedAtMs: known, bootId: acceptedBoot }: RunIntent,
  status: RuntimeStatus,
  now: () => number,
): Promise<number | undefined> {
  // A restart by its restart policy is nobody's decision.
  const age = status.restarts === 0 ? await mainAgeMs(status) : null;
  if (age === null) return known;
  const seen = Math.round(now() - age);
  return seen < (known ?? 0) + SAME_START_MS || acceptedBoot !== (await bootId()) ? known : seen;
}

/** A release that has reached its fork, or that crashes at its start, seldom runs for so long. */
const WORKS_AFTER_MS = 120_000;

/** The intent's `seenInBootId` after a look at a service that is up. A start by its host counts only once it has lasted. */
export async function seenInBoot({ state, seenInBootId }: RunIntent, status: RuntimeStatus): Promise<string> {
  const boot = await bootId();
  if (seenInBootId === undefined || seenInBootId === boot || state !== 'run') return boot;
  return ((await mainAgeMs(status)) ?? 0) >= WORKS_AFTER_MS ? boot : seenInBootId;
}
