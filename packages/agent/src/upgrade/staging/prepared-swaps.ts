import { knownArtifact } from '../actions/wanted-checksum.ts';
import { markPrepared, removePrepared } from '../attempt/attempt-backups.ts';
import { paramsOfAttempt, type RunEnvironment } from '../attempt/attempt-run.ts';
import { stepsOf } from '../attempt/attempt-steps.ts';
import { beginAttempt } from '../attempt/begin-attempt.ts';
import { hasStaleReserve, reserveOf } from '../attempt/rollback-reserve.ts';
import type { Component } from '../executor/action.ts';
import { type ExecutionParams, execute, UNRECORDED } from '../executor/executor.ts';
import { checksumsOf } from '../record/attempt-result.ts';
import type { AttemptCommand, PreparedSteps } from '../record/upgrade-request.ts';

/** Each try copies the binary, so a host that keeps changing, or cannot be prepared, is left alone after these. */
const MOST_TRIES = 3;

interface Preparation {
  readonly attemptId: string;
  readonly stagedAtMs: number;
  tries: number;
  /** Null while nothing is prepared. */
  done: { readonly steps: PreparedSteps; readonly isCurrent: () => Promise<boolean> } | null;
}

/**
 * Runs the backup, the verification and the reservation of an armed upgrade shortly before its height, so that only
 * stop, install and start remain when the chain has halted. The swap uses them only if the host has not changed since,
 * and otherwise runs them as usual. The caller must serialize the calls for a component.
 */
export class PreparedSwaps {
  readonly #environment: RunEnvironment;
  /** In memory only: a restarted agent prepares again. */
  readonly #byComponent = new Map<string, Preparation>();

  constructor(environment: RunEnvironment) {
    this.#environment = environment;
  }

  /** Cheap to repeat while the preparation still holds. @param stagedAtMs identifies the request that armed the node */
  async prepare(command: AttemptCommand, stagedAtMs: number): Promise<void> {
    const { component, request } = command;
    const known = this.#byComponent.get(component.binaryName);
    const isSame = known?.attemptId === request.attemptId && known.stagedAtMs === stagedAtMs;
    if (isSame && (known.tries >= MOST_TRIES || (await known.done?.isCurrent()))) return;
    await this.discard(component);
    const preparation: Preparation = {
      attemptId: request.attemptId,
      stagedAtMs,
      tries: isSame ? known.tries : 0,
      done: null,
    };
    this.#byComponent.set(component.binaryName, preparation);
    if (await this.#isReserveNeeded(component)) return;
    preparation.tries += 1;
    try {
      await component.runtime.expectStop?.(true);
      preparation.done = await this.#runSteps(command);
    } finally {
      if (preparation.done === null) await this.#removeFiles(component, request.attemptId);
    }
  }

  /** The steps that the swap for this request can skip. Anything that it cannot use is removed. */
  async take(component: Component, stagedAtMs: number): Promise<PreparedSteps | null> {
    const known = this.#byComponent.get(component.binaryName);
    if (known === undefined) return null;
    const isUsable = known.stagedAtMs === stagedAtMs && (await known.done?.isCurrent().catch(() => false));
    if (isUsable && known.done) return known.done.steps;
    known.done = null;
    await this.#removeFiles(component, known.attemptId);
    return null;
  }

  /** Takes back whatever was prepared and has not become part of an attempt. */
  async discard(component: Component): Promise<void> {
    const known = this.#byComponent.get(component.binaryName);
    if (known === undefined) return;
    this.#byComponent.delete(component.binaryName);
    await this.#removeFiles(component, known.attemptId);
    await component.runtime.expectStop?.(false);
  }

  async #removeFiles(component: Component, attemptId: string): Promise<void> {
    const { store } = this.#environment;
    await removePrepared(this.#environment, component, attemptId);
    const reserve = reserveOf(store, component);
    if ((await reserve.owner()) === attemptId && (await store.load(attemptId)) === null) await reserve.release();
  }

  /** A component has one reserve, and an earlier upgrade may still be rolled back with it. */
  async #isReserveNeeded(component: Component): Promise<boolean> {
    const { store, now } = this.#environment;
    return (await reserveOf(store, component).owner()) !== null && !(await hasStaleReserve(store, component, now()));
  }

  async #runSteps(command: AttemptCommand): Promise<Preparation['done']> {
    const { store, faultPoint, now, log } = this.#environment;
    const { component, request } = command;
    const record = await beginAttempt(command, this.#environment);
    const params = {
      ...(await paramsOfAttempt(this.#environment, component, record, request)),
      purpose: request.purpose,
    };
    const contentsBefore = await contentsOf(params);
    await removePrepared(this.#environment, component, request.attemptId);
    await markPrepared(component, request.attemptId);

    const { progress } = record;
    const { preparation: actions } = await stepsOf({ ...this.#environment, component, record, request });
    // Nothing is undone, because the download belongs to the staged upgrade.
    await execute({ ...UNRECORDED, actions, undo: [], params, progress, faultPoint, now });
    if (progress.failure !== null) {
      log.warn({ component: component.binaryName, reason: progress.failure.message }, 'could not prepare the swap');
      return null;
    }
    const artifact = knownArtifact({ ...params, installedChecksum: progress.installedChecksum });
    const handle = await params.runtime.findAcquiredArtifact(artifact);
    const paths = params.configFiles.map(({ path }) => path);
    const fingerprint = async () =>
      (handle && (await params.runtime.fingerprint?.(handle, paths, params.backupDir))) ?? null;
    // The reserve's hard links change the files' ctimes, so until here only their contents can be compared.
    const prepared = await fingerprint();
    if (prepared === null || (await contentsOf(params)) !== contentsBefore) return null;
    const isCurrent = async (): Promise<boolean> =>
      (await reserveOf(store, component).owner()) === request.attemptId && (await fingerprint()) === prepared;
    return { steps: { progress, ...(record.configDrifts && { configDrifts: record.configDrifts }) }, isCurrent };
  }
}

async function contentsOf({ runtime, configFiles }: ExecutionParams): Promise<string> {
  const paths = configFiles.map(({ path }) => path);
  return JSON.stringify([(await runtime.status()).installedChecksum, await checksumsOf(runtime, paths)]);
}
