import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hookStepBudgetMs } from '@hoodcloud/domain/attempt/activity-timeouts';
import { applies } from '@hoodcloud/domain/guards/guard-table';
import { askAgainInMs, blockingDuty, freeInSeconds, nextWindowText } from '@hoodcloud/domain/node/node-duty';
import { type BeaconDuty, hookStepName, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { AgentError } from '../../errors/agent-error.ts';
import { type CommandEnd, lastWords } from '../../host/run-command.ts';
import { BeaconApi, BeaconFailure } from '../../probes/beacon-api.ts';
import { BeaconDuties } from '../../probes/beacon-duties.ts';
import { ProbeFailure } from '../../probes/http-exchange.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { hookLogName, howItEnded, keepWords } from './vendor-hook.ts';

/** Why a node may not be stopped now. */
export interface Busy {
  /** Null if it is unknown when the node is free. */
  readonly freeInSeconds: number | null;
  readonly reason: string;
}

/** A plan waits for its hosts only briefly. */
const PLAN_TIMEOUT_MS = 3_000;

/**
 * The duty check, the last step before the stop. It asks the chain's command or the beacon node until the node is free.
 * A node that is not running, or has halted for a fork, has no duty to miss. If the answer is unknown, the node is not
 * stopped.
 */
export function dutyQuestion(hook: VendorHook): UpgradeAction {
  const endCommand = async ({ runtime }: ActionParams): Promise<void> => {
    if (!hook.beacon) await runtime.hooks.end(hook.name);
  };
  return {
    name: hookStepName(hook),
    timeoutMs: () => hookStepBudgetMs(hook),
    isAlreadyDone: async ({ runtime, purpose }) =>
      !applies('duty_checks', purpose) || (await runtime.status()).mainPid === null,
    // A command is not run for a plan, because only the Beacon API is known to change nothing.
    check: async (params) => {
      const busy = hook.beacon && (await askBeacon({ ...hook, timeoutMs: PLAN_TIMEOUT_MS }, hook.beacon, params));
      return { notes: busy ? [dutyText(hook, busy)] : [] };
    },
    execute: async (params) => {
      if (params.inDoubt) await endCommand(params); // left by an agent that died
      await askUntilFree(hook, params);
    },
    compensate: endCommand, // a duty check changes nothing
  };
}

/** @throws AgentError `hook_failed` if the check fails, `still_on_duty` if the node stays on duty for too long */
async function askUntilFree(hook: VendorHook, params: ActionParams): Promise<void> {
  const { beacon, askAgain } = hook;
  const { longestWaitMs = 0, thenProceed = false } = askAgain ?? {};
  const began = performance.now();
  for (let isLast = false; ;) {
    const busy = beacon ? await askBeacon(hook, beacon, params) : await askCommand(hook, params);
    if (busy === null) return;
    const leftMs: number = isLast ? 0 : longestWaitMs - (performance.now() - began);
    const duty = dutyText(hook, busy);
    if (leftMs <= 0 && thenProceed) return params.onProgress(0, `${duty}; stopping it, as the longest wait is over`);
    if (leftMs <= 0) throw stillOnDuty(hook, busy);
    const waitMs = Math.min(askAgainInMs(busy.freeInSeconds), leftMs);
    isLast = waitMs === leftMs;
    const limit = `${thenProceed ? 'stopping it anyway' : 'giving up'} in ${renderDuration(leftMs)}`;
    params.onProgress(0, `${duty}, checking again in ${renderDuration(waitMs)}, ${limit}`);
    await sleep(waitMs, undefined, { signal: params.signal });
  }
}

function dutyText({ name, beacon }: VendorHook, busy: Busy): string {
  return `on duty (${name}): ${beacon ? `${busy.reason}; ` : ''}${nextWindowText(busy.freeInSeconds)}`;
}

async function askCommand(hook: VendorHook, { runtime, backupDir, signal }: ActionParams): Promise<Busy | null> {
  const { name, command, timeoutMs, askAgain } = hook;
  const end = await runtime.hooks.run({ name, command, timeoutMs }, signal);
  await keepWords(join(backupDir, hookLogName(hookStepName(hook), 'step')), command, end);
  if (end.code === 0 && !end.timedOut) return null;
  if (isNotYet(end, askAgain?.exitCodes ?? [])) return { freeInSeconds: freeInSeconds(end.output), reason: end.output };
  throw new AgentError(
    'hook_failed',
    `the duty check ${name} failed: ${command.join(' ')} ${howItEnded(end, timeoutMs)}`,
  );
}

function isNotYet({ code, timedOut }: CommandEnd, exitCodes: readonly number[]): boolean {
  return timedOut || (code !== null && exitCodes.includes(code));
}

function stillOnDuty({ name, beacon, askAgain }: VendorHook, busy: Busy): AgentError {
  const waited = renderDuration(askAgain?.longestWaitMs ?? 0);
  const detail = beacon ? `: ${busy.reason}; ${nextWindowText(busy.freeInSeconds)}` : lastWords(busy.reason);
  return new AgentError(
    'still_on_duty',
    `the node was on duty (${name}) for ${waited}, so it was not stopped${detail}`,
  );
}

/**
 * Asks the beacon node whether the host's validators are free; null if they are. No answer counts as busy.
 * @throws AgentError `invalid_config` if agent.yaml lacks the endpoint or the validators
 */
async function askBeacon(
  { name, timeoutMs }: VendorHook,
  duty: BeaconDuty,
  { probes, validatorKeys, signal }: Pick<ActionParams, 'probes' | 'validatorKeys' | 'signal'>,
): Promise<Busy | null> {
  const lacks = (field: string) =>
    new AgentError('invalid_config', `the duty ${name} needs ${field} for this component in agent.yaml`);
  try {
    const validators = probes?.validators ?? (await validatorKeys?.()) ?? null;
    if (validators === null) throw lacks('validators (or validators: [] if it has none) or endpoints.keymanager');
    if (validators.length === 0) return null;
    const endpoint = probes?.endpoint(duty.endpoint) ?? null;
    if (endpoint === null) throw lacks(`endpoints.${duty.endpoint}`);

    const beacon = new BeaconApi(duty.endpoint, endpoint, timeoutMs);
    const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const indices = (await beacon.validators(validators, limit)).map(({ index }) => index);
    if (indices.length === 0 && !probes?.validators) return null; // loaded keys whose deposits are pending
    if (indices.length === 0) throw new BeaconFailure('the beacon node knows none of the validators in agent.yaml');
    const windows = await new BeaconDuties(beacon).windows(indices, duty, Date.now(), limit);
    const now = Date.now();
    const found = blockingDuty(windows, now, duty.marginMs);
    return found && { freeInSeconds: Math.ceil((found.freeAt - now) / 1000), reason: found.first.what };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof BeaconFailure || error instanceof ProbeFailure)) throw error;
    return { freeInSeconds: null, reason: `its duties are unknown, because ${error.message}` };
  }
}
