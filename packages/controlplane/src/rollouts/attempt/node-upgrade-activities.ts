import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import { CompleteAsyncError } from '@temporalio/activity';
import type { Database } from '../../db/database.ts';
import { retryableOnly } from '../../temporal/activity-errors.ts';
import { commandEnd, validationEnd } from '../../temporal/awaited-rows.ts';
import type { NextHealthCheck, NodeActivities, PreCheck, SentCommand } from '../../workflows/activity-types.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { advanceHost } from './advance-host.ts';
import { markNodeUpgradeFailed } from './mark-node-failed.ts';
import { markNodeUpgradeSucceeded, sendUpgradeCommand, updateNodeState } from './node-upgrade-steps.ts';
import { preCheckNode } from './pre-check-node.ts';
import { sharedStep } from './shared-step.ts';
import { updateNodeBinaryVersion } from './update-binary-version.ts';

/**
 * Activities of `UpgradeNodeWorkflow`. The two waiting activities hold no worker slot: the relay completes them by id
 * when their row finishes. One that is retried or created late reads the result from the row.
 */
export function nodeUpgradeActivities(db: Database, sources: TargetSources): NodeActivities {
  const moveTo = (to: 'maintenance' | 'syncing' | 'prior') => sharedStep<void>((all) => updateNodeState(db, all, to));
  const send = (operation: AgentOperation) =>
    sharedStep<SentCommand>((all) => sendUpgradeCommand(db, sources, all, operation));
  const moves = { maintenance: moveTo('maintenance'), syncing: moveTo('syncing'), prior: moveTo('prior') };
  const sends = { UPGRADE: send('UPGRADE'), COMPENSATE: send('COMPENSATE'), CONFIRM: send('CONFIRM') };
  return retryableOnly({
    PreCheckNode: sharedStep<PreCheck>((all) => preCheckNode(db, sources, all)),
    AdvanceHost: ({ errors, ...ref }) => advanceHost(db, sources, ref, errors),
    UpdateNodeState: ({ to, ...ref }) => moves[to](ref),
    SendUpgradeCommand: ({ operation, ...ref }) => sends[operation](ref),
    WaitForCommandCompletion: async ({ commandId }) => (await commandEnd(db, commandId)) ?? waitForRelay(),
    UpdateNodeBinaryVersion: sharedStep<NextHealthCheck>((all) => updateNodeBinaryVersion(db, all)),
    WaitForHealthValidation: async ({ validationId }) => (await validationEnd(db, validationId)) ?? waitForRelay(),
    MarkNodeUpgradeSucceeded: sharedStep<void>((all) => markNodeUpgradeSucceeded(db, all)),
    MarkNodeUpgradeFailed: ({ error, ...ref }) => markNodeUpgradeFailed(db, ref, error, sources.payloads),
  });
}

function waitForRelay(): never {
  throw new CompleteAsyncError();
}
