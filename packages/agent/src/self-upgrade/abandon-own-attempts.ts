import { openOperations } from '../upgrade/record/attempt-record.ts';
import type { AttemptStore } from '../upgrade/record/attempt-store.ts';

/**
 * Drops open attempts on the agent itself when it is uninstalled, so that a later installation does not resume them.
 * @param binaryName the agent's own `binary_name`
 */
export async function abandonOwnAttempts(store: AttemptStore, binaryName: string): Promise<void> {
  for (const record of await store.list()) {
    const open = record.binaryName === binaryName ? openOperations(record) : [];
    for (const [operation] of open) delete record.operations[operation];
    if (open.length > 0) await store.save(record);
  }
}
