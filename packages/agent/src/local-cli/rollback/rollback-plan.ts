import { AgentError } from '../../errors/agent-error.ts';
import { type AttemptRecord, payloadOf, undoneLocally } from '../../upgrade/record/attempt-record.ts';
import { recordedRequest } from '../../upgrade/record/upgrade-request.ts';
import { type UndoHooks, undoHooks } from './undo-hooks.ts';

/**
 * What `hoodcloud-agent rollback` does to a component.
 * - `finish`: an earlier manual rollback was interrupted, and is resumed.
 * - `take_back`: an attempt was abandoned while open, or its undo failed. It is undone from its record.
 * - `go_back`: the attempt completed. A new attempt restores its backup.
 */
export type RollbackPlan = { readonly kind: 'finish' | 'take_back'; readonly record: AttemptRecord } | GoBack;

export interface GoBack extends UndoHooks {
  readonly kind: 'go_back';
  readonly record: AttemptRecord;
  readonly configs: readonly ConfigToPutBack[];
}

/** A config, and the attempt whose backup has its earlier content. */
export interface ConfigToPutBack {
  readonly path: string;
  readonly attemptId: string;
}

/**
 * Decides how to roll back one component.
 * @param records of the component, newest first
 * @param wanted the attempt to roll back; null: the latest one that is still in effect
 * @param isUnderWay whether an attempt is being executed right now
 * @throws AgentError `attempt_under_way` | `rolled_back_already` | `unknown_attempt` | `nothing_to_roll_back`
 */
export function planRollback(
  records: readonly AttemptRecord[],
  wanted: string | null,
  isUnderWay: (attemptId: string) => boolean,
): RollbackPlan {
  const latest = records.find(({ outcome }) => outcome !== 'rolled_back');
  if (latest !== undefined && latest.outcome !== 'completed') return planUnsettled(latest, isUnderWay);
  const record = wanted === null ? latestInEffect(records) : named(records, wanted);
  if (record.before.installedChecksum === null) {
    const why = `nothing was installed before attempt ${record.attemptId}, so there is nothing to roll back to`;
    throw new AgentError('nothing_to_roll_back', why);
  }
  return { kind: 'go_back', record, configs: configsBefore(records, record), ...undoHooks(records, record) };
}

function planUnsettled(record: AttemptRecord, isUnderWay: (attemptId: string) => boolean): RollbackPlan {
  if (isUnderWay(record.attemptId)) {
    throw new AgentError(
      'attempt_under_way',
      `attempt ${record.attemptId} is in progress: see \`hoodcloud-agent status\`, and roll back when it has finished`,
    );
  }
  const kind = record.undoes !== undefined && record.progress.direction === 'forward' ? 'finish' : 'take_back';
  return { kind, record };
}

/** A second rollback must not reinstall the newer version, so undoing a rollback requires its id. */
function latestInEffect(records: readonly AttemptRecord[]): AttemptRecord {
  const latest = records.find(({ outcome }) => outcome === 'completed');
  if (latest === undefined) {
    throw new AgentError(
      'nothing_to_roll_back',
      'no upgrade of this component is in effect on this host: nothing to undo',
    );
  }
  const { undoesAttemptId, configFiles } = payloadOf(latest);
  // The control plane of 0.1.0 names the attempt only in the configs that it restores.
  const undone =
    latest.undoes || undoesAttemptId || configFiles.find((file) => file.restoreAttemptId)?.restoreAttemptId;
  if (!undone) return latest;
  const how = latest.undoes === undefined ? 'from the control plane' : 'manually';
  throw new AgentError(
    'rolled_back_already',
    `attempt ${undone} was already rolled back ${how}, by ${latest.attemptId}: to undo that rollback, pass --attempt ${latest.attemptId}; to restore an earlier state, pass the attempt that followed it`,
  );
}

function named(records: readonly AttemptRecord[], attemptId: string): AttemptRecord {
  const record = records.find((one) => one.attemptId === attemptId);
  if (record === undefined) {
    throw new AgentError('unknown_attempt', `there is no attempt ${attemptId} here: see \`hoodcloud-agent history\``);
  }
  if (record.outcome === 'completed' && undoneLocally(records, attemptId) === undefined) return record;
  const why =
    record.outcome === 'failed_rollback'
      ? 'has failed, and a later upgrade has replaced it'
      : 'was already rolled back';
  throw new AgentError('nothing_to_roll_back', `attempt ${attemptId} ${why}`);
}

/** Configs as they were before the attempt: each from the oldest backup since then that has it. */
function configsBefore(records: readonly AttemptRecord[], since: AttemptRecord): ConfigToPutBack[] {
  const found = new Map<string, string>();
  for (const record of records) {
    if (record.createdAtMs < since.createdAtMs || record.outcome !== 'completed') continue;
    for (const { path } of recordedRequest(record).configFiles) found.set(path, record.attemptId);
  }
  return [...found].map(([path, attemptId]) => ({ path, attemptId }));
}
