import {
  DefaultLogger,
  type LogEntry,
  makeTelemetryFilterString,
  NativeConnection,
  Runtime,
  Worker,
} from '@temporalio/worker';
import type { Logger } from '../feature/feature.ts';
import { connectionOptions, type TemporalAddress } from './temporal-connection.ts';
import type { WorkflowBundle } from './workflow-bundle.ts';

export interface TemporalWorkerOptions extends TemporalAddress {
  readonly bundle: WorkflowBundle;
  /** Keyed by their names in the specification. */
  readonly activities: Readonly<Record<string, (...args: never[]) => Promise<unknown>>>;
  /**
   * Identifies this build of the worker. Node workflows stay on the build that started them; rollout workflows move to
   * the current one. Absent or null means an unversioned worker, as in development.
   */
  readonly buildId?: string | null;
  /** How long running activities may take to finish at shutdown. */
  readonly graceMs?: number;
}

export interface TemporalWorker {
  /** Settles when the worker has stopped; rejects when it failed. */
  readonly stopped: Promise<void>;
  /** Stops accepting work, waits for running work to finish, then closes the connection. */
  shutdown(): Promise<void>;
}

/** Name of the worker deployment in Temporal; its versions are the builds. */
export const WORKER_DEPLOYMENT = 'hoodcloud-worker';

function versioned(buildId: string | null) {
  if (buildId === null) return {};
  const version = { deploymentName: WORKER_DEPLOYMENT, buildId };
  // Every workflow sets its own versioning behavior, so this default never applies.
  return {
    workerDeploymentOptions: {
      version,
      useWorkerVersioning: true as const,
      defaultVersioningBehavior: 'PINNED' as const,
    },
  };
}

/**
 * Starts a Temporal worker with all workflows and the given activities.
 * @throws when Temporal is unreachable
 */
export async function startTemporalWorker(options: TemporalWorkerOptions): Promise<TemporalWorker> {
  const connection = await NativeConnection.connect(connectionOptions(options));
  try {
    const worker = await Worker.create({
      connection,
      namespace: options.namespace,
      taskQueue: options.taskQueue,
      workflowBundle: options.bundle,
      activities: options.activities,
      ...versioned(options.buildId ?? null),
      shutdownGraceTime: options.graceMs ?? 10_000,
      maxConcurrentActivityTaskExecutions: 200,
      maxConcurrentLocalActivityExecutions: 100,
      // A workflow task stays open while its local activities wait for those of other nodes.
      maxConcurrentWorkflowTaskExecutions: 100,
    });
    const stopped = worker.run().finally(() => connection.close());
    return {
      stopped,
      shutdown: async () => {
        if (worker.getState() === 'RUNNING') worker.shutdown();
        await stopped;
      },
    };
  } catch (error) {
    await connection.close();
    throw error;
  }
}

let current: Logger | null = null;

/** Forwards the Temporal SDK's warnings and errors to the log. The SDK has one runtime per process, so the last log wins. */
export function installTemporalRuntime(log: Logger): void {
  const isInstalled = current !== null;
  current = log;
  if (isInstalled) return;
  Runtime.install({
    // The process handles shutdown itself. The SDK would also stop the worker on SIGQUIT and SIGUSR2 and leave the
    // other roles running.
    shutdownSignals: [],
    logger: new DefaultLogger('WARN', ({ level, message, meta }: LogEntry) => {
      if (level === 'ERROR') current?.error({ ...meta }, message);
      else current?.warn({ ...meta }, message);
    }),
    // Forward the SDK core's logs too, instead of letting it write to standard error.
    telemetryOptions: { logging: { filter: makeTelemetryFilterString({ core: 'WARN', other: 'ERROR' }), forward: {} } },
  });
}
