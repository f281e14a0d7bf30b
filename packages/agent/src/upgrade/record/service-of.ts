import { join } from 'node:path';
import type { RunState } from '@hoodcloud/domain/guards/run-intent';
import { readJsonIfIntact } from '../../host/record-file.ts';
import { ManagedService, type ServiceParts } from '../../lifecycle/managed-service.ts';
import { intentFile, rulesFile } from '../../lifecycle/state-file.ts';
import type { AttemptStore } from './attempt-store.ts';

export interface ServiceEnvironment extends Pick<ServiceParts, 'now' | 'firstContact' | 'watchDuring'> {
  readonly store: AttemptStore;
}

/** A component's service, with the run intent and the start rules in its node's state directory. */
export function serviceOf(
  { store, now, firstContact, watchDuring }: ServiceEnvironment,
  { binaryName, runtime, keys }: Pick<ServiceParts, 'binaryName' | 'runtime' | 'keys'>,
): ManagedService {
  const [intent, rules] = [intentFile(store.stateDir, binaryName), rulesFile(store.stateDir)];
  const recall = (): Promise<RunState | null> => recallIntent(store, binaryName, runtime);
  return new ManagedService({ binaryName, runtime, keys, intent, rules, recall, now, firstContact, watchDuring });
}

/** Agents before 0.4.0 kept the intent in their attempts and in a note of `stop-node`. */
async function recallIntent(
  store: AttemptStore,
  binaryName: string,
  runtime: ServiceParts['runtime'],
): Promise<RunState | null> {
  const note = await readJsonIfIntact<{ atMs: number }>(join(store.stateDir, 'stopped', `${binaryName}.json`));
  const latest = (await store.list()).find((one) => one.binaryName === binaryName && one.outcome !== 'rolled_back');
  if (note !== null && !('hasRunSince' in note) && note.atMs >= (latest?.createdAtMs ?? 0)) return 'stopped';
  if (latest === undefined || 'hasRunSince' in latest.progress) return null;
  const stop = latest.progress.steps.find(({ name }) => name === 'stop_node');
  if (stop === undefined) return null;
  if (stop.state === 'intended' && !(await runtime.status()).held) return null;
  if (!latest.before.wantedRunning) return 'stopped';
  return latest.outcome === 'completed' ? null : 'restart';
}
