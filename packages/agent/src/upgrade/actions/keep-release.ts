import { oneWayCauseOf } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { isCrashing } from '../../lifecycle/crash-loop.ts';
import { keepDown } from '../../lifecycle/keep-down.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { type AttemptRecord, payloadOf } from '../record/attempt-record.ts';

// The old release cannot pass a fork. So the automatic undo of a new one that crashes takes back only its data, and
// whoever starts the node next, even without the control plane, starts the release that can.

/** Whether the undo that is about to begin leaves the new release installed. */
export async function keepsRelease(
  record: AttemptRecord,
  { service, configFiles, budgets }: Pick<ActionParams, 'service' | 'configFiles' | 'budgets'>,
): Promise<boolean> {
  const { failure, steps, wasStarted } = record.progress;
  const payload = payloadOf(record);
  const isUpgrade = record.restart === undefined && payload.undoesAttemptId === '';
  if (!isUpgrade || oneWayCauseOf(payload) !== 'fork' || !service.canStayDown) return false;
  // A retry or a fix would repeat the hook without its undo, or take the file for an edit by hand.
  const ranHook = steps.some(({ name, state }) => hookPointOf(name)?.endsWith('_install') && state !== 'already_done');
  if (ranHook || configFiles.some(({ edit }) => edit === undefined)) return false;
  if (failure?.code === 'start_failed') return failure.action === 'start_node';
  if (failure?.code !== 'compensate_ordered' || !wasStarted) return false;
  const status = await service.parts.runtime.status();
  return status.runningChecksum === null || isCrashing(status, budgets.stableMs);
}

/** Lets the undo of the start be the last one, if the release is kept. */
export function keepingRelease(
  start: UpgradeAction,
  { progress, binaryName }: AttemptRecord,
  restoreData: (params: ActionParams) => Promise<void>,
): UpgradeAction {
  return {
    ...start,
    compensate: async (params) => {
      await start.compensate(params);
      if (!progress.keepsRelease) return;
      await restoreData(params);
      await keepDown(params.service);
      throw new AgentError(
        'release_kept',
        `the new release stays installed, because the old one cannot pass the fork. If the host was at fault, repair it and run \`hoodctl rollout retry\`, or without the control plane \`hoodcloud-agent start-node ${binaryName}\`, which says if it needs --force. Otherwise cancel the rollout and roll out a fixed release`,
      );
    },
  };
}
