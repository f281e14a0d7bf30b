import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hookStepBudgetMs } from '@hoodcloud/domain/attempt/activity-timeouts';
import { askAgainInMs, freeInSeconds, nextWindowText } from '@hoodcloud/domain/node/node-duty';
import { hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { AgentError } from '../../errors/agent-error.ts';
import { type CommandEnd, lastWords } from '../../host/run-command.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { hookLogName, howItEnded, keepWords } from './vendor-hook.ts';

/**
 * The duty check, the last step before the stop. It runs the chain's command until that reports the node as free. A
 * node that is not running has no duty to miss. If the answer is unknown, the node is not stopped.
 */
export function dutyQuestion(hook: VendorHook): UpgradeAction {
  return {
    name: hookStepName(hook),
    timeoutMs: () => hookStepBudgetMs(hook),
    isAlreadyDone: async ({ runtime }) => (await runtime.status()).mainPid === null,
    execute: async (params) => {
      if (params.inDoubt) await params.runtime.hooks.end(hook.name); // left by an agent that died
      await askUntilFree(hook, params);
    },
    compensate: ({ runtime }) => runtime.hooks.end(hook.name), // a duty check changes nothing
  };
}

/** @throws AgentError `hook_failed` if the check fails, `still_on_duty` if the node stays on duty for too long */
async function askUntilFree(hook: VendorHook, { runtime, backupDir, signal, onProgress }: ActionParams): Promise<void> {
  const { name, command, timeoutMs, askAgain } = hook;
  const { exitCodes = [], longestWaitMs = 0 } = askAgain ?? {};
  const file = join(backupDir, hookLogName(hookStepName(hook), 'step'));
  const began = performance.now();
  for (;;) {
    const end = await runtime.hooks.run({ name, command, timeoutMs }, signal);
    await keepWords(file, command, end);
    if (end.code === 0 && !end.timedOut) return;
    if (!isNotYet(end, exitCodes)) {
      const ended = howItEnded(end, timeoutMs);
      throw new AgentError('hook_failed', `the duty check ${name} failed: ${command.join(' ')} ${ended}`);
    }
    const freeIn = freeInSeconds(end.output);
    const waitMs = askAgainInMs(freeIn);
    if (performance.now() - began + waitMs > longestWaitMs) throw stillOnDuty(name, longestWaitMs, end.output);
    onProgress(0, `on duty (${name}): ${nextWindowText(freeIn)}, checking again in ${renderDuration(waitMs)}`);
    await sleep(waitMs, undefined, { signal });
  }
}

function isNotYet({ code, timedOut }: CommandEnd, exitCodes: readonly number[]): boolean {
  return timedOut || (code !== null && exitCodes.includes(code));
}

function stillOnDuty(name: string, longestWaitMs: number, output: string): AgentError {
  return new AgentError(
    'still_on_duty',
    `the node was on duty (${name}) for ${renderDuration(longestWaitMs)}, so it was not stopped${lastWords(output)}`,
  );
}
