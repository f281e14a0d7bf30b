import { type AttemptRecord, type ConfigKeys, payloadOf } from '../../upgrade/record/attempt-record.ts';
import { readConfigEdit } from '../../upgrade/record/read-config-edits.ts';
import type { RollbackPlan } from './rollback-plan.ts';

/** A fork that a rollback goes back across. */
export interface CrossedFork {
  readonly height: number;
  /** Removes its halt height, if the rollback restores a config that has it. */
  readonly withoutHalt?: ConfigKeys | undefined;
}

/** @param records of the component, newest first */
export function forkCrossedBy({ kind, record }: RollbackPlan, records: readonly AttemptRecord[]): CrossedFork | null {
  if (kind === 'go_back') {
    const swap = inEffectSince(records, record).find((one) => forkOf(one) !== null);
    return swap ? { height: forkOf(swap) ?? 0, withoutHalt: withoutHalt(swap) } : null;
  }
  // Somebody may have started the release since, and the node crossed.
  const height = record.progress.keepsRelease ? forkOf(record) : null;
  return height === null ? null : { height };
}

function inEffectSince(records: readonly AttemptRecord[], undone: AttemptRecord): AttemptRecord[] {
  const completed = records.filter(({ outcome }) => outcome === 'completed');
  const isInEffect = ({ attemptId }: AttemptRecord): boolean =>
    !completed.some((later) => payloadOf(later).undoesAttemptId === attemptId && isInEffect(later));
  return completed.filter((one) => one.createdAtMs >= undone.createdAtMs && isInEffect(one));
}

/** A swap at a height without a plan or a halt config may have been no fork. */
function forkOf(record: AttemptRecord): number | null {
  const { activation, fork = activation, haltConfig, undoesAttemptId } = payloadOf(record);
  return fork && undoesAttemptId === '' && (fork.planName !== '' || haltConfig) ? Number(fork.height) : null;
}

function withoutHalt(swap: AttemptRecord): ConfigKeys | undefined {
  const { haltConfig } = payloadOf(swap);
  if (haltConfig === undefined) return undefined;
  const { path, edit } = readConfigEdit(haltConfig, 'halt_config');
  return { path, edit: { ...edit, keys: edit.keys.map((key) => ({ path: key.path, value: 0 })) } };
}
