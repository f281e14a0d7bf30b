import type { CheckpointUse } from '../checkpoint/checkpoints.ts';
import { pause, untilTick } from '../host/timers.ts';
import { isCrashing } from '../lifecycle/crash-loop.ts';
import type { RunEnvironment } from './attempt/attempt-run.ts';
import { mayRollBack } from './attempt/rollback-reserve.ts';
import type { Component } from './executor/action.ts';
import { serviceOf } from './record/service-of.ts';
import { recordedRequest } from './record/upgrade-request.ts';

/** A migration can write gigabytes in this time, which the free-space floor allows for. */
const INTERVAL_MS = 5_000;

/** Deletes checkpoints that have expired or are about to fill a disk, also while an upgrade runs. */
export async function expireCheckpoints(
  environment: RunEnvironment,
  component: Component,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await sweepCheckpoints(environment, component).catch((error: unknown) =>
      environment.log.warn({ err: error, component: component.binaryName }, 'could not delete a checkpoint yet'),
    );
    await pause(untilTick(INTERVAL_MS), signal, { ref: false });
  }
}

export async function sweepCheckpoints(environment: RunEnvironment, component: Component): Promise<void> {
  const { store, log, now } = environment;
  const { checkpoints } = component;
  const useOf = async (attemptId: string): Promise<CheckpointUse> => {
    const record = await store.load(attemptId);
    if (record === null) return 'none';
    // The operator needs the checkpoint to repair a node that a failed undo has left down.
    const awaitsRepair =
      record.outcome === 'failed_rollback' && (await isLeftDownBy(environment, component, attemptId));
    if (!awaitsRepair && !mayRollBack(record, now())) return 'none';
    const { checkpoint } = recordedRequest(record);
    return checkpoint?.mode === 'required' || checkpoint?.downgradeDamages ? 'vital' : 'open';
  };
  for (const { attemptId, why } of (await checkpoints?.sweep(now(), useOf)) ?? []) {
    log.warn({ attempt: attemptId, reason: why }, 'a checkpoint was deleted');
  }
}

async function isLeftDownBy(environment: RunEnvironment, component: Component, attemptId: string): Promise<boolean> {
  const latest = (await environment.store.list()).find(
    ({ binaryName, outcome }) => binaryName === component.binaryName && outcome !== 'rolled_back',
  );
  if (latest?.attemptId !== attemptId || !(await serviceOf(environment, component).shouldRun())) return false;
  const status = await component.runtime.status();
  return status.mainPid === null || (await isCrashing(status, recordedRequest(latest).budgets.stableMs));
}
