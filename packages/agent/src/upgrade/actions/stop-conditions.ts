import { stopOverdueNote } from '@hoodcloud/domain/attempt/stop-timeout';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import { requireFreeSpace } from '../../host/free-space.ts';
import { HostError } from '../../host/host-error.ts';
import { requireRestartable, stopService } from '../../lifecycle/stop-service.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { withinBudget } from '../executor/time-limit.ts';
import { requireStillInstalled } from './replaced-binary.ts';
import { knownArtifact } from './wanted-checksum.ts';

/** How long a running node waits for dpkg's lock. Most automatic updates end sooner. */
export const LOCK_WAIT_MS = 180_000;

/** Hooks, duties or the wait for a height lie between the first checks and the stop, so they are made again. */
export async function requireStopConditions(params: ActionParams): Promise<void> {
  const { runtime, budgets, purpose } = params;
  if (await isStopUnderWay(params)) return;
  await withinBudget('stop_node', budgets.verifyMs, async () => {
    await Promise.all([
      purpose === 'fork' && runtime.requireOnlyInstance
        ? runtime.requireOnlyInstance()
        : runtime.requireReady(params.artifact),
      requireMigrationSpace(params),
      requireRestartable(params.service, params.ifDown, budgets.stableMs),
      requireStillInstalled(params),
    ]);
  });
}

/** @throws HostError `disk_full` */
export async function requireMigrationSpace({ freeSpace }: ActionParams): Promise<void> {
  if (freeSpace === undefined || freeSpace.dataDir === null) return;
  await requireFreeSpace(freeSpace.dataDir, freeSpace.bytes).catch((cause: unknown) => {
    if (!(cause instanceof HostError)) throw cause;
    throw new HostError(
      cause.code,
      `the migration needs ${freeSpace.bytes / 1e9} GB of free space, but ${cause.message}`,
      { cause },
    );
  });
}

/** Whether a step waits for the right time to stop, so that nothing slow may follow it. */
export function timesTheStop(name: UpgradeAction['name']): boolean {
  return name === 'choose_moment' || hookPointOf(name) === 'duty';
}

/**
 * Makes the stop wait until the install can follow at once. The caller must call `unlockInstaller` when the attempt ends.
 * @param duties the steps that time the stop, which are repeated after a wait
 * @param due ends the wait
 */
export function awaitingInstaller(
  stop: UpgradeAction,
  duties: readonly UpgradeAction[],
  due: AbortSignal | undefined,
): UpgradeAction {
  const precondition = async (params: ActionParams): Promise<void> => {
    const { runtime, backupDir, budgets } = params;
    if (params.purpose !== 'fork' && !(await isStopUnderWay(params))) {
      await withinBudget('backup_state', budgets.backupMs, async (signal) =>
        runtime.refreshBackup?.(knownArtifact(params), backupDir, signal),
      );
    }
    const endsAt = performance.now() + LOCK_WAIT_MS;
    // The gap between duties may end during the wait, and a pod may lose its turn while the next gap is awaited.
    while (await lockInstaller(params, Math.max(0, Math.ceil(endsAt - performance.now())), { due })) {
      for (const duty of duties) {
        if (!(await duty.isAlreadyDone(params)))
          await withinBudget(duty.name, duty.timeoutMs(params), (signal) => duty.execute({ ...params, signal }));
      }
    }
    await stop.precondition?.(params);
  };
  return { ...stop, precondition };
}

/** @returns whether it had to wait */
export async function lockInstaller(
  { runtime, backupDir, onProgress, artifact, purpose }: ActionParams,
  longestMs: number,
  stop?: { readonly due: AbortSignal | undefined },
): Promise<boolean> {
  let reported: string | null = null;
  const onWait = (note: string): void => {
    stop?.due?.throwIfAborted();
    if (note !== reported) onProgress(0, note);
    reported = note;
  };
  await runtime.lockInstaller?.(backupDir, { longestMs, onWait, ...(stop && { beforeStop: { artifact, purpose } }) });
  return reported !== null;
}

async function isStopUnderWay({ inDoubt, runtime }: ActionParams): Promise<boolean> {
  return inDoubt && (await runtime.status()).held;
}

/** The control plane gives up on a command that is past its deadline and has reported no progress for a minute. */
const REPORT_EVERY_MS = 20_000;

/**
 * Waits for a stop that has outlasted its timeout, however long it takes: a kill could corrupt a database that is
 * being flushed. The control plane keeps an incident open for as long as this is the reported progress.
 */
export async function waitOutStop({ runtime, onProgress }: ActionParams): Promise<void> {
  const report = (): void => onProgress(0, stopOverdueNote(runtime.serviceName()));
  report();
  const timer = setInterval(report, REPORT_EVERY_MS);
  try {
    await runtime.waitUntilGone(new AbortController().signal);
  } finally {
    clearInterval(timer);
  }
  onProgress(0, `${runtime.serviceName()} has stopped`);
}

/**
 * Stops the node again before files are changed after a crash, because someone may have started it in the meantime.
 * Without a crash, `stop_node` has just stopped it.
 */
export async function ensureStopped({ runtime, service, inDoubt, signal }: ActionParams): Promise<void> {
  if (!inDoubt) return;
  const { state, held } = await runtime.status();
  if (state === 'stopped' && held) return;
  await stopService(service, { purpose: 'undo', signal });
}
