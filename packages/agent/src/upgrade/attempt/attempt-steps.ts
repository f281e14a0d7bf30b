import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { cosmovisorOf } from '../../runtime/release/cosmovisor.ts';
import { abortable, checkedBackup } from '../actions/action-list.ts';
import { acquireArtifact, installArtifact, verifyArtifact } from '../actions/artifact-actions.ts';
import { checkpointSteps } from '../actions/checkpoint-actions.ts';
import { type Attempt, momentSteps } from '../actions/choose-moment.ts';
import { dutyQuestion } from '../actions/duty-question.ts';
import { keepingRelease } from '../actions/keep-release.ts';
import { needsRestart, writeKey } from '../actions/restart-actions.ts';
import { startNode, stopNode } from '../actions/stop-and-start.ts';
import { awaitingInstaller } from '../actions/stop-conditions.ts';
import { vendorHookAction } from '../actions/vendor-hook.ts';
import { reloadDaemon, writeConfigsThen } from '../actions/write-configs.ts';
import { preUpgradeSteps, underCosmovisor } from '../cosmovisor/cosmovisor-actions.ts';
import { copiesCheckpoints, keepingPlans } from '../cosmovisor/cosmovisor-fork.ts';
import type { UpgradeAction } from '../executor/action.ts';
import type { RestartCause } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';
import { inRollback } from './rollback-hooks.ts';
import { reserving } from './rollback-reserve.ts';

type Steps = readonly UpgradeAction[];

export interface AttemptSteps {
  readonly upgrade: Steps;
  /** The first steps of `upgrade`, which leave the node alone and can run ahead of a fork. */
  readonly preparation: Steps;
  readonly confirmation: Steps;
  /** The steps of `upgrade` without its waits and its disk reserve, as a plan checks them and an undo reverses them. */
  readonly changes: Steps;
}

/**
 * The steps of an attempt in their order, for every runtime and purpose.
 * @param due aborts the steps before the stop, so that a download or a duty does not keep a halted node from its swap
 */
export async function stepsOf(
  attempt: Attempt & { readonly store: AttemptStore },
  due?: AbortSignal,
): Promise<AttemptSteps> {
  const { component, record, request, store } = attempt;
  if (record.restart) return restartSteps(attempt, record.restart);
  const cosmovisor = await cosmovisorOf(component.runtime);
  const fork = cosmovisor && record.cosmovisor && { ...record.cosmovisor, cosmovisor, request, record };
  const checkpoint = checkpointSteps(component, record, request);
  const adapt = (action: UpgradeAction): UpgradeAction => {
    const own = fork ? underCosmovisor(action, fork) : keepingPlans(action, cosmovisor?.layout, request);
    return inRollback(checkpoint.guard(own), request.hooks, record, store);
  };
  // Cosmovisor's own backup would copy a checkpoint that exists by then.
  const preparesLate = fork && copiesCheckpoints(fork.cosmovisor.layout);

  const first = [checkedBackup, acquireArtifact, verifyArtifact, ...(preparesLate ? [] : checkpoint.prepare)].map(
    adapt,
  );
  const beforeStop = hooksAt(attempt, 'before_stop').map(adapt);
  const duties = hooksAt(attempt, 'duty').map(adapt);
  const stop = adapt(stopNode);
  const afterStop = [
    ...(preparesLate ? checkpoint.prepare : []),
    ...hooksAt(attempt, 'before_install'),
    ...checkpoint.apply,
    installArtifact,
    writeConfigsThen(record.afterRestore),
    reloadDaemon,
    ...(fork ? preUpgradeSteps(fork) : []),
    ...hooksAt(attempt, 'after_install'),
    keepingRelease(startNode, record, checkpoint.restore),
  ].map(adapt);

  const yielding = (action: UpgradeAction): UpgradeAction => abortable(action, due);
  const preparation = first.map((action) => reserving(yielding(action), store, component, record));
  // Duty checks come last, so that their answer still holds at the stop.
  const timing = [...momentSteps(attempt), ...duties].map(yielding);
  return {
    upgrade: [
      ...preparation,
      ...beforeStop.map(yielding),
      ...timing,
      awaitingInstaller(stop, timing, due),
      ...afterStop,
    ],
    preparation,
    confirmation: hooksAt(attempt, 'after_health').map(adapt),
    changes: [...first, ...beforeStop, ...duties, stop, ...afterStop],
  };
}

/** The release stays. The key is written before the stop, so that a file that cannot be written costs no restart. */
function restartSteps(attempt: Attempt, cause: RestartCause): AttemptSteps {
  const write = cause === 'reconnect' ? [] : [writeKey(attempt.record, attempt.component, cause)];
  const upgrade = needsRestart(attempt.record.before)
    ? [
        ...hooksAt(attempt, 'before_stop'),
        ...momentSteps(attempt),
        ...hooksAt(attempt, 'duty'),
        ...write,
        stopNode,
        startNode,
      ]
    : write;
  return { upgrade, preparation: [], confirmation: [], changes: upgrade };
}

function hooksAt({ request }: Attempt, point: VendorHook['at']): UpgradeAction[] {
  return request.hooks.filter(({ at }) => at === point).map(point === 'duty' ? dutyQuestion : vendorHookAction);
}
