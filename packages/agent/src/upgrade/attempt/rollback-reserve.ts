import { DiskReserve } from '../../host/disk-reserve.ts';
import { backupHomeOf } from '../../runtime/backup/backup-manifest.ts';
import { knownArtifact } from '../actions/wanted-checksum.ts';
import type { ActionParams, Component, UpgradeAction } from '../executor/action.ts';
import { type AttemptRecord, openOperations } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';

/** An upgrade that is neither confirmed nor recalled by then is not going to be. */
const UNCONFIRMED_MS = 24 * 3_600_000;
/** A record grows by its steps and results, each of which may have the failed version's log. */
const RECORD_GROWTH_BYTES = 128 * 1024;
/** The turn to the undo, its first step, its result, and one repetition after a crash. */
const RECORD_WRITES = 4;
const HOOK_LOG_BYTES = 16 * 1024;

export function reserveOf({ stateDir }: AttemptStore, { binaryName }: Pick<Component, 'binaryName'>): DiskReserve {
  return new DiskReserve(stateDir, binaryName);
}

/** Makes the last check before the stop also reserve what a rollback needs. If it cannot, the upgrade ends there. */
export function reserving(
  action: UpgradeAction,
  store: AttemptStore,
  component: Component,
  record: AttemptRecord,
): UpgradeAction {
  if (action.name !== 'verify_artifact') return action;
  const fill = (params: ActionParams) =>
    reserveOf(store, component).fill(record.attemptId, async (reserve) => {
      const { runtime, backupDir, signal } = params;
      const recordBytes = Buffer.byteLength(JSON.stringify(record, null, 2)) + RECORD_GROWTH_BYTES;
      await reserve.spares(store.stateDir, recordBytes, RECORD_WRITES);
      await reserve.spares(backupHomeOf(component), HOOK_LOG_BYTES, 2);
      await runtime.reserveForRollback?.(reserve, { artifact: knownArtifact(params), backupDir, signal });
    });
  return {
    ...action,
    isAlreadyDone: async (params) => {
      const isDone = await action.isAlreadyDone(params);
      // Only Cosmovisor gets here. It switches whatever the agent does, so there is nothing left to refuse.
      if (isDone) await fill(params).catch(() => undefined);
      return isDone;
    },
    execute: async (params) => {
      await action.execute(params);
      await fill(params);
    },
  };
}

/** Whether the component has a reserve that no rollback can need any more. */
export async function hasStaleReserve(store: AttemptStore, component: Component, now: number): Promise<boolean> {
  const owner = await reserveOf(store, component).owner();
  if (owner === null) return false;
  const record = owner === '' ? null : await store.load(owner);
  return record === null || !mayRollBack(record, now);
}

/** Whether the attempt may still be undone without an operator. */
export function mayRollBack(record: AttemptRecord, now: number): boolean {
  const { outcome, progress, confirmed, undoes, createdAtMs } = record;
  if (outcome === null || openOperations(record).length > 0) return true;
  if (outcome === 'failed_rollback') return progress.waitsForDisk === true;
  // A manual rollback has no health check that could recall it.
  return outcome === 'completed' && !confirmed && undoes === undefined && now - createdAtMs < UNCONFIRMED_MS;
}
