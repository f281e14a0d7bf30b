import { join } from 'node:path';
import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { hookStepName } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { ensureStopped } from '../actions/ensure-stopped.ts';
import { hookLogName, howItEnded, keepWords } from '../actions/vendor-hook.ts';
import type { UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';

const CALL = { name: 'cosmovisor-pre-upgrade', command: ['{binary}', 'pre-upgrade'], timeoutMs: 3_600_000 };
/** Cosmovisor continues after every other exit status, such as 1 from a binary that has no such command. */
const FAILED = 30;
const RETRY = 31;

/** Runs the new binary's `pre-upgrade` as Cosmovisor would have, if the agent has switched in its place. */
export function preUpgrade({ progress, cosmovisor }: AttemptRecord): UpgradeAction {
  const name = hookStepName({ at: 'after_install', name: CALL.name });
  const { preUpgradeRetries = 0, hasCustomScript = false } = cosmovisor?.settings ?? {};
  return {
    name,
    timeoutMs: () => CALL.timeoutMs + HOOK_END_MS,
    isAlreadyDone: async () => progress.switchedForCosmovisor !== true,
    execute: async (params) => {
      const { runtime, signal, backupDir, inDoubt, onProgress } = params;
      if (inDoubt) await runtime.hooks.end(CALL.name);
      await ensureStopped(params);
      let end = await runtime.hooks.run(CALL, signal);
      for (let left = preUpgradeRetries; end.code === RETRY && left > 0; left--)
        end = await runtime.hooks.run(CALL, signal);
      const log = join(backupDir, hookLogName(name, 'step'));
      await keepWords(log, CALL.command, end);
      if (end.timedOut || end.code === null || end.code === FAILED || end.code === RETRY) {
        throw new AgentError('hook_failed', `pre-upgrade ${howItEnded(end, CALL.timeoutMs)}; see ${log}`);
      }
      const skipped = `copy the data${hasCustomScript ? ' or run COSMOVISOR_CUSTOM_PREUPGRADE' : ''}`;
      const note = `the agent switched in Cosmovisor's place and ran pre-upgrade; it did not itself ${skipped}`;
      const step = progress.steps.findLast((one) => one.name === name);
      if (step !== undefined) step.errorMessage = note;
      onProgress(100, note);
    },
    // The command has no undo. A checkpoint restores what it did to the data.
    compensate: ({ runtime }) => runtime.hooks.end(CALL.name),
  };
}
