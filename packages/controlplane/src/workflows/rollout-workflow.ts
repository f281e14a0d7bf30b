import {
  condition,
  continueAsNew,
  defineSignal,
  ParentClosePolicy,
  proxyActivities,
  proxyLocalActivities,
  setHandler,
  setWorkflowOptions,
  sleep,
  startChild,
  uuid4,
  WorkflowIdReusePolicy,
} from '@temporalio/workflow';
import { ProfileDatabaseStep, ProfileEveryRow } from './activity-profiles.ts';
import type { ControlSignal, NodeOffer, RolloutActivities, RolloutAnswer, SignalledControl } from './activity-types.ts';
import { isHistoryLong } from './history-limit.ts';
import { incurable } from './incurable-error.ts';
import { nodeSearchAttributes } from './search-attributes.ts';
import { onNewBuild } from './versioning-behavior.ts';
import { nodeWorkflowId } from './workflow-ids.ts';
import type { RolloutInput, SignalMark } from './workflow-input.ts';

const CONTROL_SIGNALS: readonly ControlSignal[] = ['pause', 'resume', 'cancel', 'force', 'approve_canary'];

const steps = proxyLocalActivities<RolloutActivities>(ProfileDatabaseStep);
const { ResolveRolloutTargets, FinalizeRollout } = proxyActivities<RolloutActivities>(ProfileEveryRow);

/**
 * Evaluates the rollout, acts on the result and sleeps until woken. Its state lives in the database. Child workflows
 * are not awaited, so losing this workflow does not affect them.
 */
export async function RolloutWorkflow(input: RolloutInput): Promise<string> {
  const { rolloutId } = input;
  const inbox = openInbox(input);
  for (;;) {
    inbox.woken = false;
    const controlsByHand = inbox.byHand.splice(0);
    const answer = await steps.UpdateRolloutProgress({ rolloutId, controlsByHand });
    switch (answer.kind) {
      case 'resolve_targets':
        await resolveTargets(rolloutId);
        break;
      case 'roll_back':
        await steps.BeginRollback({ rolloutId, reason: answer.reason });
        break;
      case 'run':
        await Promise.all(answer.nodes.map((node) => startNode(rolloutId, node)));
        return continueWith(rolloutId, inbox.byHand);
      case 'finish': {
        const { final } = await FinalizeRollout({ rolloutId, status: answer.status, reason: answer.reason });
        // A signal that arrived meanwhile, such as a rollback, may reopen the rollout, so evaluate again.
        if (final && !inbox.woken) return answer.status;
        break;
      }
      case 'wait':
        if (isHistoryLong()) return continueWith(rolloutId, inbox.byHand);
        await wait(inbox, answer);
        break;
    }
  }
}

/** A non-retryable error, such as a missing template variable, fails the rollout with the error's message. */
async function resolveTargets(rolloutId: string): Promise<void> {
  try {
    await ResolveRolloutTargets({ rolloutId });
  } catch (error) {
    const sentence = incurable(error);
    if (sentence === null) throw error;
    const reason = { code: 'internal_error', params: { error: sentence } } as const;
    await FinalizeRollout({ rolloutId, status: 'failed', reason });
  }
}

// It runs for days and keeps no state, so it moves to the current build. Changing its steps requires patched().
setWorkflowOptions(onNewBuild('AUTO_UPGRADE'), RolloutWorkflow);

interface Inbox {
  woken: boolean;
  /** Signals that are not stored yet, in order of arrival. */
  readonly byHand: SignalledControl[];
}

function openInbox(input: RolloutInput): Inbox {
  const inbox: Inbox = { woken: false, byHand: [...((input.controlsByHand ?? []) as readonly SignalledControl[])] };
  for (const kind of CONTROL_SIGNALS) {
    setHandler(defineSignal<[SignalMark?]>(kind), (mark) => {
      inbox.woken = true;
      if (!mark?.stored) inbox.byHand.push({ id: uuid4(), kind });
    });
  }
  setHandler(defineSignal('wake'), () => {
    inbox.woken = true;
  });
  return inbox;
}

/** Carries unstored signals over to the next run. Wake-ups can be dropped, because that run evaluates immediately. */
function continueWith(rolloutId: string, controlsByHand: readonly SignalledControl[]): Promise<never> {
  return continueAsNew<typeof RolloutWorkflow>({ version: 1, rolloutId, controlsByHand: [...controlsByHand] });
}

/** The answer alone decides which timers start, so that histories with the answers of earlier releases still replay. */
async function wait(inbox: Inbox, answer: Extract<RolloutAnswer, { kind: 'wait' }>): Promise<void> {
  const { forMs, afterWakeMs = 0, gatherMs = 0 } = answer;
  const endsAt = Date.now() + (forMs ?? Number.POSITIVE_INFINITY);
  if (forMs === null) await condition(() => inbox.woken);
  else await condition(() => inbox.woken, Math.max(forMs, 1));
  if (gatherMs > 0) await sleep(gatherMs);
  if (afterWakeMs > 0 && inbox.woken) await sleep(Math.max(1, Math.min(afterWakeMs, endsAt - Date.now())));
}

/** Starts a node's workflow; one that runs already is left alone (one run at a time makes a second offer harmless). */
async function startNode(rolloutId: string, { nodeId, attempt, attemptId }: NodeOffer): Promise<void> {
  try {
    await startChild('UpgradeNodeWorkflow', {
      workflowId: nodeWorkflowId(rolloutId, nodeId),
      args: [{ version: 1, rolloutId, nodeId, attempt }],
      parentClosePolicy: ParentClosePolicy.ABANDON,
      workflowIdReusePolicy: WorkflowIdReusePolicy.ALLOW_DUPLICATE,
      typedSearchAttributes: nodeSearchAttributes({ rolloutId, nodeId, attemptId }),
    });
  } catch (error) {
    // By name: the class isn't among what workflow code may import.
    if (!(error instanceof Error && error.name === 'WorkflowExecutionAlreadyStartedError')) throw error;
  }
}
