import { installTemporalRuntime, startTemporalWorker } from '../temporal/temporal-worker.ts';
import { loadWorkflowBundle } from '../temporal/workflow-bundle.ts';
import { composeFeatures } from './compose.ts';
import type { ProcessParts } from './process-parts.ts';
import type { RunningRole } from './role.ts';

/**
 * Starts a Temporal worker with all workflows and activities.
 * @throws when Temporal is unreachable
 */
export async function startWorkerRole(parts: ProcessParts, bundleCache?: string): Promise<RunningRole> {
  const { config, log } = parts;
  installTemporalRuntime(log);
  const activities = Object.assign({}, ...composeFeatures(parts).map((feature) => feature.activities ?? {}));
  const worker = await startTemporalWorker({
    ...config.engine,
    bundle: await loadWorkflowBundle(bundleCache),
    activities,
    buildId: config.workerBuildId,
  });
  log.info({ task_queue: config.engine.taskQueue, activities: Object.keys(activities) }, 'worker is polling for tasks');
  return {
    name: 'worker',
    address: '',
    failed: worker.stopped.then(() => new Promise<never>(() => undefined)),
    stop: () => worker.shutdown(),
  };
}
