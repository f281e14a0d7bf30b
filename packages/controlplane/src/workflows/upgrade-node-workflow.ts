import {
  ActivityFailure,
  continueAsNew,
  defineSignal,
  proxyActivities,
  proxyLocalActivities,
  setHandler,
  setWorkflowOptions,
  TimeoutFailure,
  upsertSearchAttributes,
  workflowInfo,
} from '@temporalio/workflow';
import { ProfileDatabaseStep, ProfileHealthValidation, ProfileUpgradeDefault } from './activity-profiles.ts';
import type {
  AttemptRef,
  CommandEnd,
  NodeActivities,
  OpenedHealthCheck,
  SentCommand,
  ValidationEnd,
} from './activity-types.ts';
import { incurable } from './incurable-error.ts';
import { CORRELATION_ID } from './search-attributes.ts';
import { onNewBuild } from './versioning-behavior.ts';
import type { UpgradeNodeInput } from './workflow-input.ts';

const steps = proxyLocalActivities<NodeActivities>(ProfileDatabaseStep);

/** How a run ended; the row has the details. */
export type UpgradeNodeOutcome = 'nothing_to_do' | 'succeeded' | 'failed';

/**
 * One upgrade or rollback attempt on one node (spec). Every step is idempotent by the rows, so a restarted workflow
 * continues where the previous run stopped.
 */
export async function UpgradeNodeWorkflow(input: UpgradeNodeInput): Promise<UpgradeNodeOutcome> {
  const { rolloutId, nodeId, attempt } = input;
  let woken = false;
  setHandler(defineSignal('wake'), () => {
    woken = true;
  });
  const outcome = await runAttempt({ rolloutId, nodeId, attempt });
  // A retry requested while this run was finishing was signaled to it. Start a new run for the next attempt.
  if (woken) await continueAsNew<typeof UpgradeNodeWorkflow>({ ...input, attempt: attempt + 1 });
  return outcome;
}

// An attempt takes minutes, so it finishes on the build that started it.
setWorkflowOptions(onNewBuild('PINNED'), UpgradeNodeWorkflow);

async function runAttempt(ref: AttemptRef): Promise<UpgradeNodeOutcome> {
  const check = await steps.PreCheckNode(ref);
  if (check.kind === 'nothing_to_do') return 'nothing_to_do';
  keepCorrelationId(check.attemptId);
  if (check.wholeHost) return await changeHost(ref);
  const upgrade = await takeNodeAndSend(ref);
  if (upgrade === null || (await waitForCommand(upgrade)) !== 'completed') return await fail(ref);
  const proof = await steps.UpdateNodeBinaryVersion(ref);
  const checked = proof.kind === 'validate' ? await waitForValidation(proof) : 'passed';
  if (checked !== 'passed') {
    // An unhealthy rollback stays on the old version, since the operator rejected the new one (spec, Tier 3).
    if (check.direction === 'upgrade' && checked === 'failed') {
      await waitForCommand(await steps.SendUpgradeCommand({ ...ref, operation: 'COMPENSATE' }));
    }
    return await fail(ref);
  }
  // The confirmation is normally not awaited: the node has passed, and an offline agent gets it later. It is awaited if
  // it runs hooks, because the agent undoes the upgrade when one fails.
  const confirmation = await steps.SendUpgradeCommand({ ...ref, operation: 'CONFIRM' });
  if (confirmation.isAwaited && (await waitForCommand(confirmation)) !== 'completed') return await fail(ref);
  const wasStopped = proof.kind === 'skip' && proof.why === 'left_stopped';
  await steps.UpdateNodeState({ ...ref, to: wasStopped ? 'prior' : 'syncing' });
  await steps.MarkNodeUpgradeSucceeded(ref);
  return 'succeeded';
}

/** Changes several components of the node together. The rows decide each step, and the workflow only waits. */
async function changeHost(ref: AttemptRef): Promise<UpgradeNodeOutcome> {
  const errors: string[] = [];
  const checks = new Map<string, Promise<unknown>>();
  for (;;) {
    const next = await steps.AdvanceHost({ ...ref, errors }).catch((error: unknown) => {
      const sentence = incurable(error);
      if (sentence === null || errors.length > 1) throw error;
      errors.push(sentence);
    });
    if (!next) continue;
    if (next.kind === 'end') return next.outcome;
    for (const command of next.commands) await waitForCommand(command);
    for (const check of next.checks.filter(({ validationId }) => !checks.has(validationId))) {
      checks.set(check.validationId, waitForValidation(check));
    }
    if (next.checks.length > 0) await Promise.race(next.checks.map(({ validationId }) => checks.get(validationId)));
  }
}

/** After continue-as-new, the run still has the search attribute of the previous attempt. */
function keepCorrelationId(attemptId: string): void {
  const { typedSearchAttributes } = workflowInfo();
  if (typedSearchAttributes.get(CORRELATION_ID) === attemptId) return;
  upsertSearchAttributes([{ key: CORRELATION_ID, value: attemptId }]);
}

/** A non-retryable error, such as a missing template variable, fails the attempt before the host is touched. */
async function takeNodeAndSend(ref: AttemptRef): Promise<SentCommand | null> {
  try {
    await steps.UpdateNodeState({ ...ref, to: 'maintenance' });
    return await steps.SendUpgradeCommand({ ...ref, operation: 'UPGRADE' });
  } catch (error) {
    const sentence = incurable(error);
    if (sentence === null) throw error;
    await steps.MarkNodeUpgradeFailed({ ...ref, error: sentence });
    return null;
  }
}

async function fail(ref: AttemptRef): Promise<UpgradeNodeOutcome> {
  await steps.MarkNodeUpgradeFailed(ref);
  return 'failed';
}

/**
 * Waits until the command's row has finished. The row decides, never Temporal's timeout: if the activity times out
 * while the row is open, because its deadline was extended for a slow stop, the wait starts again.
 */
async function waitForCommand(command: SentCommand): Promise<CommandEnd> {
  const { WaitForCommandCompletion } = proxyActivities<NodeActivities>(ProfileUpgradeDefault(command));
  return await untilRowEnds(() => WaitForCommandCompletion({ commandId: command.commandId }));
}

async function waitForValidation(validation: OpenedHealthCheck): Promise<ValidationEnd> {
  const { WaitForHealthValidation } = proxyActivities<NodeActivities>(ProfileHealthValidation(validation));
  return await untilRowEnds(() => WaitForHealthValidation({ validationId: validation.validationId }));
}

async function untilRowEnds<End>(wait: () => Promise<End>): Promise<End> {
  for (;;) {
    try {
      return await wait();
    } catch (error) {
      if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) throw error;
    }
  }
}
