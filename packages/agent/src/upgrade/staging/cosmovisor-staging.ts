import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import { downloadName } from '../../runtime/kinds/single-file.ts';
import { cosmovisorOf } from '../../runtime/release/cosmovisor.ts';
import { forkWarnings, needsStoppedNode } from '../cosmovisor/cosmovisor-fork.ts';
import type { ExecutionParams } from '../executor/executor.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { UpgradeRequest } from '../record/upgrade-request.ts';
import type { StagedCommand } from './staged-commands.ts';

/**
 * Places a staged release where Cosmovisor looks for it, or removes it. Cosmovisor starts whatever is there at the
 * height, so it is there only while the upgrade is armed and the new binary needs nothing else.
 */
export async function offerToCosmovisor(
  order: StagedCommand,
  isArmed: boolean,
  request: UpgradeRequest,
  params: Pick<ExecutionParams, 'runtime' | 'artifact' | 'configFiles'>,
): Promise<void> {
  const { runtime, artifact } = params;
  const move = order.cosmovisor?.move;
  if (!move || move.followsFailure) return;
  if (!isArmed || (await needsStoppedNode(request, params))) return withdrawFromCosmovisor(order, runtime);
  const handle = await runtime.findAcquiredArtifact({ ...artifact, installedChecksum: order.installedChecksum });
  if (handle !== null) await (await cosmovisorOf(runtime))?.place(move, handle.location);
}

/** Adds the warnings that a plan shows to the result of staging, for rollouts that nobody planned. */
export async function noteForkWarnings(
  { progress }: AttemptRecord,
  runtime: RuntimeAdapter,
  due: AbortSignal = new AbortController().signal,
): Promise<void> {
  const warnings = await forkWarnings(runtime, due);
  const step = progress.steps.at(-1);
  if (step !== undefined && warnings.length > 0) step.errorMessage = warnings.join('. ');
}

/** The release stays on the disk as a download. */
export async function withdrawFromCosmovisor(order: StagedCommand, runtime: RuntimeAdapter): Promise<void> {
  const move = order.cosmovisor?.move;
  if (!move) return;
  await (await cosmovisorOf(runtime))?.withdraw(move, order.installedChecksum, downloadName(order.binaryName));
}

/** A patch changes the release that a fork replaces, and that its undo returns to. Call it while nothing is placed. */
export async function surveyedAgain(order: StagedCommand, runtime: RuntimeAdapter): Promise<StagedCommand> {
  const cosmovisor = await cosmovisorOf(runtime);
  if (!cosmovisor || !order.cosmovisor?.move || (await cosmovisor.hasSwitched(order.cosmovisor.move))) return order;
  const { nodeProcess, mainPid } = await runtime.status();
  return {
    ...order,
    cosmovisor: await cosmovisor.survey(order.cosmovisor.planName, nodeProcess?.pid ?? mainPid, null),
  };
}

/** Whether Cosmovisor has moved on to the staged release by itself. */
export async function hasCosmovisorSwitched(order: StagedCommand, runtime: RuntimeAdapter): Promise<boolean> {
  if (order.cosmovisor === undefined) return false;
  const { move } = order.cosmovisor;
  if (move !== null && !(await (await cosmovisorOf(runtime))?.hasSwitched(move))) return false;
  return runtime.isArtifactInstalled(order.installedChecksum);
}
