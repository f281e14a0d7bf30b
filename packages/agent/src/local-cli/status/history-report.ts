import { join } from 'node:path';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { AgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { FAILED_VERSION_LOG } from '../../upgrade/attempt/attempt-run.ts';
import { type AttemptRecord, openOperations, payloadOf, undoneLocally } from '../../upgrade/record/attempt-record.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { isFolder } from '../../upgrade/record/backup-retention.ts';

/** One attempt, as `hoodcloud-agent history` reports it. */
export interface PastAttempt {
  readonly attempt_id: string;
  /** Only on a host with several nodes. */
  readonly local_node?: string;
  readonly binary_name: string;
  /** RFC 3339, the host's clock. */
  readonly began_at: string;
  readonly from_version: string;
  readonly to_version: string;
  /** `open`, the outcome on the host, or `rolled_back_by_hand` after a manual rollback. */
  readonly outcome: 'open' | 'completed' | 'rolled_back' | 'failed_rollback' | 'rolled_back_by_hand';
  readonly confirmed: boolean;
  /** From its first step to the end of its last, in milliseconds. */
  readonly duration_ms: number;
  /** The reason for the failure; null on success. */
  readonly reason: string | null;
  readonly failed_action: string | null;
  /** For a manual rollback: the attempt that it rolled back. */
  readonly undoes: string | null;
  /** Null if the backup was pruned or never made. */
  readonly backup: string | null;
  /** The failed version's last lines; null when there are none. */
  readonly log: string | null;
  readonly steps: readonly { readonly name: string; readonly state: string; readonly duration_ms: number }[];
}

/** The attempts recorded on this host, newest first. Read-only and local. */
export async function historyReport(config: AgentConfig, binaryName: string | null): Promise<PastAttempt[]> {
  const records = await AttemptStore.look(config.state_dir, () => undefined).list();
  const wanted = records.filter((record) => binaryName === null || record.binaryName === binaryName);
  return Promise.all(wanted.map((record) => pastAttempt(config, records, record)));
}

/**
 * The log of the version that failed in an attempt, from its backup. Falls back to the lines in the record.
 * @throws AgentError `unknown_attempt` | `no_log`
 */
export async function failedVersionLog(config: AgentConfig, attemptId: string): Promise<string> {
  const record = await AttemptStore.look(config.state_dir, () => undefined).load(attemptId);
  if (record === null) {
    throw new AgentError('unknown_attempt', `there is no attempt ${attemptId} here: see \`hoodcloud-agent history\``);
  }
  const dir = backupDirIn(config, record);
  const kept = dir && (await readTextIfThere(join(dir, FAILED_VERSION_LOG)));
  if (kept) return kept.trimEnd();
  if (record.logTail.length > 0) return record.logTail.map(oneLine).join('\n');
  throw new AgentError(
    'no_log',
    `attempt ${attemptId} has no log of a failed version: none was started, or it logged nothing`,
  );
}

async function pastAttempt(
  config: AgentConfig,
  records: readonly AttemptRecord[],
  record: AttemptRecord,
): Promise<PastAttempt> {
  const { steps, failure } = record.progress;
  const { sourceVersion, targetVersion } = payloadOf(record);
  const dir = backupDirIn(config, record);
  const backup = dir !== null && (await isFolder(dir)) ? dir : null;
  const log = backup === null ? null : join(backup, FAILED_VERSION_LOG);
  return {
    attempt_id: record.attemptId,
    binary_name: record.binaryName,
    began_at: new Date(record.createdAtMs).toISOString(),
    from_version: sourceVersion || 'unknown',
    to_version: targetVersion || 'unknown',
    outcome: outcomeOf(records, record),
    confirmed: record.confirmed,
    duration_ms: steps.reduce((sum, { durationMs }) => sum + durationMs, 0),
    reason: failure?.message ?? null,
    failed_action: failure?.action ?? null,
    undoes: record.undoes ?? null,
    backup,
    log: log !== null && (await readTextIfThere(log)) !== null ? log : null,
    steps: steps.map(({ name, state, durationMs }) => ({ name, state, duration_ms: durationMs })),
  };
}

function outcomeOf(records: readonly AttemptRecord[], record: AttemptRecord): PastAttempt['outcome'] {
  if (record.outcome === null || openOperations(record).length > 0) return 'open';
  if (record.outcome === 'completed' && undoneLocally(records, record.attemptId)) return 'rolled_back_by_hand';
  return record.outcome;
}

/** Null for a component that is no longer configured. */
function backupDirIn(config: AgentConfig, { binaryName, attemptId }: AttemptRecord): string | null {
  const component = config.components.find(({ binary_name }) => binary_name === binaryName);
  return component === undefined ? null : join(backupRoot(component.backup_dir ?? component.data_dir), attemptId);
}
