import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import type { Database } from '../../db/database.ts';
import * as steps from '../../rollouts/attempt/node-upgrade-steps.ts';
import * as preCheck from '../../rollouts/attempt/pre-check-node.ts';
import type { Attempts } from '../../rollouts/attempt/shared-step.ts';
import * as version from '../../rollouts/attempt/update-binary-version.ts';
import type { TargetSources } from '../../rollouts/targets/evaluate-targets.ts';
import type { AttemptRef, NextHealthCheck, PreCheck, SentCommand } from '../../workflows/activity-types.ts';

// The steps of `UpgradeNodeWorkflow` for one node, each call in a transaction of its own.

export function preCheckNode(db: Database, sources: TargetSources, ref: AttemptRef): Promise<PreCheck> {
  return only(preCheck.preCheckNode(db, sources, alone(ref)));
}

export function updateNodeState(db: Database, ref: AttemptRef, to: 'maintenance' | 'syncing' | 'prior'): Promise<void> {
  return steps.updateNodeState(db, alone(ref), to);
}

export function sendUpgradeCommand(
  db: Database,
  sources: TargetSources,
  ref: AttemptRef,
  operation: AgentOperation,
): Promise<SentCommand> {
  return only(steps.sendUpgradeCommand(db, sources, alone(ref), operation));
}

export function updateNodeBinaryVersion(db: Database, ref: AttemptRef): Promise<NextHealthCheck> {
  return only(version.updateNodeBinaryVersion(db, alone(ref)));
}

function alone(ref: AttemptRef): Attempts {
  return { rolloutId: ref.rolloutId, refs: [ref] };
}

async function only<Answer>(answers: Promise<readonly Answer[]>): Promise<Answer> {
  const [answer] = await answers;
  if (answer === undefined) throw new Error('the step gave no answer');
  return answer;
}
