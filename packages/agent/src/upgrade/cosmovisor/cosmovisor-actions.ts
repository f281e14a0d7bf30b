import { join } from 'node:path';
import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { hookPointOf, hookStepName } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import type { Cosmovisor, CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import { checkBeforeBackup } from '../actions/backup-state.ts';
import { ensureStopped } from '../actions/stop-conditions.ts';
import { hookLogName, howItEnded, keepWords } from '../actions/vendor-hook.ts';
import { requireAcquired, requireWantedChecksum, wantedChecksum } from '../actions/wanted-checksum.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { withinBudget } from '../executor/time-limit.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { UpgradeRequest } from '../record/upgrade-request.ts';
import { awaitSwitch } from './await-switch.ts';
import { needsStoppedNode } from './cosmovisor-fork.ts';

const CALL = { name: 'cosmovisor-pre-upgrade', command: ['{binary}', 'pre-upgrade'], timeoutMs: 3_600_000 };
/** Cosmovisor continues after every other exit status, such as 1 from a binary that has no such command. */
const FAILED = 30;
const RETRY = 31;

/** Effectively no limit, but still within the range of a timer. */
const TWO_WEEKS_MS = 14 * 24 * 3_600_000;

interface Fork extends CosmovisorFork {
  readonly cosmovisor: Cosmovisor;
  readonly request: UpgradeRequest;
  readonly record: AttemptRecord;
}

type Variant = (action: UpgradeAction, fork: Fork) => Partial<UpgradeAction>;

const never = async (): Promise<boolean> => false;

/**
 * Steps that Cosmovisor performs are recorded as executed, never as already done, because the executor does not undo a
 * step that was already done.
 */
const VARIANTS: Readonly<Partial<Record<UpgradeAction['name'], Variant>>> = {
  backup_state: (action, { cosmovisor, planName, move }) => ({
    execute: async (params) => {
      if (move === null) return action.execute(params);
      await checkBeforeBackup(params);
      const { backupDir, configFiles, signal } = params;
      await cosmovisor.backUp(planName, move, { backupDir, configPaths: configFiles.map(({ path }) => path), signal });
    },
  }),
  acquire_artifact: (action, fork) => ({
    isAlreadyDone: async (params) => {
      if (!(await isPlaced(fork, params))) return action.isAlreadyDone(params);
      params.learn({ installedChecksum: wantedChecksum(params) });
      return true;
    },
  }),
  // Cosmovisor starts a binary in its directory whatever a check says, and may move `current` in the middle of one.
  verify_artifact: (_, fork) => ({ isAlreadyDone: (params) => isPlaced(fork, params) }),
  stop_node: (action, fork) => ({
    timeoutMs: () => TWO_WEEKS_MS,
    // A refusal would not keep Cosmovisor from starting a binary that it already has.
    precondition: async (params) => ((await isPlaced(fork, params)) ? undefined : action.precondition?.(params)),
    execute: async (params) => {
      if (await letCosmovisorSwitch(fork, params)) return;
      await withinBudget(action.name, action.timeoutMs(params), (signal) => action.execute({ ...params, signal }));
    },
    compensate: async (params) => {
      // Cosmovisor may have switched during this step, in which case the install has no undo of its own.
      await params.runtime.restoreArtifact(params.backupDir, params.signal);
      await action.compensate(params);
    },
  }),
  install_artifact: (action, fork) => ({
    isAlreadyDone: never,
    execute: async (params) => {
      const isInstalled = await isWantedInstalled(params);
      if (isInstalled && !(await params.runtime.status()).held) return;
      await ensureStopped(params);
      if (fork.move !== null) await place(fork, params);
      else if (!isInstalled) await action.execute(params);
      await fork.cosmovisor.switchTo(fork);
      if (!isInstalled || params.inDoubt) fork.record.progress.switchedForCosmovisor = true;
    },
  }),
  // Starting a service that runs only watches it.
  start_node: () => ({ isAlreadyDone: never }),
};

/** A step of an upgrade for a plan under Cosmovisor, which does what it can of it. */
export function underCosmovisor(action: UpgradeAction, fork: Fork): UpgradeAction {
  // A halted node has no duty, and Cosmovisor does not wait for the check.
  if (hookPointOf(action.name) === 'duty') return { ...action, isAlreadyDone: async () => true };
  return { ...action, ...VARIANTS[action.name]?.(action, fork) };
}

export function preUpgradeSteps({ request, move, record }: Fork): UpgradeAction[] {
  const hasOwnHook = request.hooks.some(({ command }) => command.some((word) => word.includes('pre-upgrade')));
  // Without a move the release is in the plan's directory already, and Cosmovisor would not run the command either.
  return hasOwnHook || move === null ? [] : [preUpgrade(record)];
}

/** @returns whether the new binary is installed and nothing is left that needs a stop */
async function letCosmovisorSwitch(fork: Fork, params: ActionParams): Promise<boolean> {
  const { cosmovisor, planName, move } = fork;
  // After the switch it is too late for a checkpoint, and a stop would only interrupt the migration.
  const checkpoint = fork.request.checkpoint && (await isWantedInstalled(params)) ? null : fork.request.checkpoint;
  if (await needsStoppedNode({ ...fork.request, checkpoint }, params)) {
    // Without a binary Cosmovisor finishes its backup and exits. With one it has to be stopped before it starts it.
    if (move !== null && !(await isPlaced(fork, params))) await awaitSwitch(cosmovisor, fork, params);
    return false;
  }
  if (move !== null && (await cosmovisor.isDue(planName))) await place(fork, params);
  else if (!(await isWantedInstalled(params))) return false;
  await awaitSwitch(cosmovisor, fork, params);
  const { runningChecksum } = await params.runtime.status();
  const runsOther = runningChecksum !== null && runningChecksum !== requireWantedChecksum(params);
  // No stop even if Cosmovisor has exited after its switch: the runtime may be starting the new binary right now.
  return !runsOther && (await isWantedInstalled(params)) && !(await cosmovisor.isDue(planName));
}

async function place(fork: Fork, params: ActionParams): Promise<void> {
  if (fork.move === null || (await isPlaced(fork, params))) return;
  const handle = await requireAcquired(params);
  await fork.cosmovisor.place(fork.move, handle.location);
}

async function isPlaced({ cosmovisor, move }: Fork, params: ActionParams): Promise<boolean> {
  return move !== null && cosmovisor.holds(move, wantedChecksum(params));
}

function isWantedInstalled(params: ActionParams): Promise<boolean> {
  return params.runtime.isArtifactInstalled(requireWantedChecksum(params));
}

/** Runs the new binary's `pre-upgrade` as Cosmovisor would have, if the agent has switched in its place. */
function preUpgrade({ progress, cosmovisor }: AttemptRecord): UpgradeAction {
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
