import { ManagedService } from '../../lifecycle/managed-service.ts';
import type { StateFile } from '../../lifecycle/state-file.ts';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';

/** Creates services that share one run intent, as the successive agents of a host do. */
export function servicesInMemory(): (runtime: RuntimeAdapter) => ManagedService {
  const parts = { intent: inMemory<never>(), rules: inMemory<never>(), recall: async () => null, now: Date.now };
  return (runtime) => new ManagedService({ ...parts, binaryName: 'node', runtime });
}

function inMemory<T>(): StateFile<T> {
  let stored: T | null = null;
  return {
    read: () => stored,
    write: async (value) => {
      stored = value;
      return true;
    },
  };
}
