import {
  condition,
  continueAsNew,
  defineSignal,
  ParentClosePolicy,
  proxyLocalActivities,
  setHandler,
  setWorkflowOptions,
  startChild,
  uuid4,
  WorkflowIdReusePolicy,
} from '@temporalio/workflow';
import { ProfileDatabaseStep, WORKFLOW_TASK_TIMEOUT } from './activity-profiles.ts';
import type { ComponentStart, GroupActivities, GroupControlSignal, SignalledGroupControl } from './activity-types.ts';
import { isHistoryLong } from './history-limit.ts';
import { rolloutSearchAttributes } from './search-attributes.ts';
import { onNewBuild } from './versioning-behavior.ts';
import { rolloutWorkflowId } from './workflow-ids.ts';
import type { RolloutGroupInput, RolloutInput, SignalMark } from './workflow-input.ts';

/** Spec "RolloutGroupWorkflow". */
const CONTROL_SIGNALS: readonly GroupControlSignal[] = ['pause', 'resume', 'cancel', 'rollback', 'skip'];

const { UpdateGroupProgress } = proxyLocalActivities<GroupActivities>(ProfileDatabaseStep);

/**
 * Evaluates the group, acts on the result and sleeps until woken, for example by a component's status change. Component
 * rollouts are child workflows that are not awaited, so losing this workflow does not affect them.
 */
export async function RolloutGroupWorkflow(input: RolloutGroupInput): Promise<string> {
  const { groupId } = input;
  let woken = false;
  const byHand = [...((input.controlsByHand ?? []) as readonly SignalledGroupControl[])];
  for (const kind of CONTROL_SIGNALS) {
    setHandler(defineSignal<[SignalMark?]>(kind), (mark) => {
      woken = true;
      if (!mark?.stored) byHand.push({ id: uuid4(), kind });
    });
  }
  setHandler(defineSignal('wake'), () => {
    woken = true;
  });
  const goOn = () => continueAsNew<typeof RolloutGroupWorkflow>({ version: 1, groupId, controlsByHand: [...byHand] });
  for (;;) {
    woken = false;
    const answer = await UpdateGroupProgress({ groupId, controlsByHand: byHand.splice(0) });
    switch (answer.kind) {
      case 'start_component':
        await startComponent(answer.rollout);
        return await goOn();
      case 'finish':
        // A signal that arrived meanwhile, such as a rollback, may have reopened the group, so evaluate again.
        if (!woken) return answer.status;
        break;
      case 'wait':
        if (isHistoryLong()) return await goOn();
        if (answer.forMs === null) await condition(() => woken);
        else await condition(() => woken, Math.max(answer.forMs, 1));
        break;
    }
  }
}

// It runs for days and keeps no state, so it moves to the current build. Changing its steps requires patched().
setWorkflowOptions(onNewBuild('AUTO_UPGRADE'), RolloutGroupWorkflow);

/** Starts the workflow of a component's rollout; one that runs already is left alone. */
async function startComponent(rollout: ComponentStart): Promise<void> {
  const args: [RolloutInput] = [{ version: 1, rolloutId: rollout.id }];
  try {
    await startChild('RolloutWorkflow', {
      workflowId: rolloutWorkflowId(rollout.id),
      args,
      parentClosePolicy: ParentClosePolicy.ABANDON,
      workflowIdReusePolicy: WorkflowIdReusePolicy.ALLOW_DUPLICATE,
      workflowTaskTimeout: WORKFLOW_TASK_TIMEOUT,
      typedSearchAttributes: rolloutSearchAttributes(rollout),
    });
  } catch (error) {
    // By name: the class isn't among what workflow code may import.
    if (!(error instanceof Error && error.name === 'WorkflowExecutionAlreadyStartedError')) throw error;
  }
}
