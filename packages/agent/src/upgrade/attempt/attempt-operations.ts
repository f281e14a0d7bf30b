import { rm } from 'node:fs/promises';
import { fromJson, toJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { whyDown } from '@hoodcloud/domain/guards/run-intent';
import type { OperationOutcome } from '@hoodcloud/domain/state/agent-operation';
import { confirmationRunsSteps } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { isConfigInPlace } from '../actions/edited-configs.ts';
import { withCosmovisorFork } from '../cosmovisor/cosmovisor-fork.ts';
import type { Component } from '../executor/action.ts';
import { wentAllTheWay } from '../executor/attempt-progress.ts';
import type { ExecutionOutcome, ExecutionProgress } from '../executor/executor.ts';
import {
  type AttemptRecord,
  goBackFromHere,
  openOperations,
  reopen,
  undoingOperation,
  undoneLocally,
  unknownAttempt,
} from '../record/attempt-record.ts';
import { resultOf, wasStarted } from '../record/attempt-result.ts';
import { serviceOf } from '../record/service-of.ts';
import {
  type AttemptCommand,
  type PreparedSteps,
  recordedCommand,
  recordedRequest,
} from '../record/upgrade-request.ts';
import { forgetOld, removePrepared, unmarkPrepared } from './attempt-backups.ts';
import { backupDirOf, type RunEnvironment, runAttempt } from './attempt-run.ts';
import { stepsOf } from './attempt-steps.ts';
import { beginAttempt, rebuildLostRecord } from './begin-attempt.ts';
import { completeIfDone } from './needless-attempt.ts';
import { alreadyConfirmed, leftRunning, oldVersionCannotRun, requireUndoable } from './one-way.ts';
import { hasStaleReserve, reserveOf } from './rollback-reserve.ts';
import { writtenConfigs } from './written-configs.ts';

/** The code for an undo that an operator requested on the host. */
const ROLLED_BACK_LOCALLY = 'rolled_back_by_hand';

type RunSteps = (way: 'upgrade' | 'confirmation') => Promise<ExecutionOutcome>;
type Settle = (outcome: OperationOutcome, error?: AgentError) => Promise<CommandResult>;
type OnProgress = (commandId: string, attemptId: string, progress: ExecutionProgress) => void;

/** Performs each UPGRADE, COMPENSATE and CONFIRM of an attempt once. The caller must serialize the calls. */
export class AttemptOperations {
  readonly #environment: RunEnvironment;
  readonly #onProgress: OnProgress;
  readonly #underWay = new Set<string>();

  constructor(environment: RunEnvironment, onProgress: OnProgress) {
    this.#environment = environment;
    this.#onProgress = onProgress;
  }

  /** @throws AgentError if the request is refused; nothing has changed then */
  async perform(order: AttemptCommand): Promise<CommandResult> {
    const found = await this.#environment.store.load(order.request.attemptId);
    const again = found?.operations[order.request.operation];
    if (
      found !== null &&
      again?.result &&
      (again.commandId === order.commandId || (await this.#stands(found, order)))
    ) {
      return this.#answerAgain(found, order);
    }
    if (this.#environment.now() >= order.deadlineAtMs) {
      throw new AgentError('expired', 'the command reached this host after its deadline: nothing was started');
    }
    if (found === null && order.prepared) return this.#upgradePrepared(order, order.prepared);
    await removePrepared(this.#environment, order.component, order.request.attemptId);
    switch (order.request.operation) {
      case 'UPGRADE':
        return this.#upgrade(order, found);
      case 'COMPENSATE':
        return this.#compensate(order, found);
      case 'CONFIRM':
        return this.#confirm(order, found);
    }
  }

  /** A stored result is reused only while it still matches the host. A failed undo may be retried. */
  async #stands(record: AttemptRecord, { request, component }: AttemptCommand): Promise<boolean> {
    if (record.outcome === 'failed_rollback') return request.operation !== 'COMPENSATE';
    if (request.operation === 'UPGRADE' && record.operations.COMPENSATE !== undefined) return false;
    if (record.outcome !== 'completed') return true;
    const wanted = record.progress.installedChecksum;
    const { installedChecksum, runningChecksum } = await component.runtime.status();
    if (installedChecksum !== wanted) return false;
    if (wasStarted(record) && runningChecksum !== wanted) return false;
    const written = request.configFiles
      .filter(({ restoreAttemptId }) => restoreAttemptId === null)
      .map((file) => isConfigInPlace(component.runtime, file));
    return (await Promise.all(written)).every(Boolean);
  }

  async #answerAgain(record: AttemptRecord, { commandId, request }: AttemptCommand): Promise<CommandResult> {
    const operation = record.operations[request.operation];
    const result = { ...fromJson(CommandResultSchema, operation?.result ?? {}), commandId };
    if (operation !== undefined) Object.assign(operation, { commandId, acknowledged: false });
    await this.#environment.store.save(record);
    return result;
  }

  async #upgrade(order: AttemptCommand, found: AttemptRecord | null): Promise<CommandResult> {
    const { request, component, payload } = order;
    const record =
      found ??
      (await rebuildLostRecord(component, request.attemptId, payload, this.#environment)) ??
      (await withCosmovisorFork(await beginAttempt(order, this.#environment), order));
    if (found === null && record.progress.direction === 'undo') await requireUndoable(record, component);
    if (record.operations.COMPENSATE !== undefined) {
      throw new AgentError('attempt_undone', `attempt ${record.attemptId} was rolled back: upgrade with a new attempt`);
    }
    if (record.outcome === 'completed') {
      await this.#requireLatest(record);
      reopen(record); // the host no longer shows what was done
    }
    await completeIfDone(this.#environment.store, record, component.runtime);
    return this.#run(record, order);
  }

  async #upgradePrepared(order: AttemptCommand, prepared: PreparedSteps): Promise<CommandResult> {
    const { commandId, deadlineAtMs, component } = order;
    const record = { ...(await beginAttempt(order, this.#environment)), ...prepared };
    record.operations.UPGRADE = { commandId, deadlineAtMs, result: null, acknowledged: false };
    await this.#environment.store.save(record);
    await unmarkPrepared(component, record.attemptId);
    return this.#run(record, order);
  }

  async #compensate(order: AttemptCommand, found: AttemptRecord | null): Promise<CommandResult> {
    const { request, component, payload } = order;
    const record = found ?? (await rebuildLostRecord(component, request.attemptId, payload, this.#environment));
    if (record === null) throw unknownAttempt(request.attemptId);
    const byHand = undoneLocally(await this.#environment.store.list(), record.attemptId);
    if (byHand !== undefined) {
      goBackFromHere(record, ROLLED_BACK_LOCALLY, `an operator rolled it back on the host with ${byHand.attemptId}`);
      record.outcome = 'rolled_back';
      return this.#run(record, order);
    }
    if (record.confirmed && record.outcome === 'completed' && !request.undoConfirmed) {
      throw await alreadyConfirmed(record, component);
    }
    await this.#requireLatest(record);
    if (record.outcome !== 'rolled_back') goBackFromHere(record);
    if (request.undoConfirmed) record.progress.keepsRelease = false;
    return this.#run(record, order);
  }

  /**
   * Undoes an open attempt at a local operator's request, or continues an undo that failed. The result answers the
   * control plane's original command, so that it learns what happened.
   */
  async takeBack(record: AttemptRecord, component: Component): Promise<CommandResult> {
    const order = recordedCommand(record, undoingOperation(record), component);
    goBackFromHere(record, ROLLED_BACK_LOCALLY, 'an operator requested the rollback on the host');
    return this.#run(record, order);
  }

  /** Resumes an interrupted attempt in its recorded direction. */
  async goOn(record: AttemptRecord, component: Component): Promise<CommandResult> {
    const [open] = openOperations(record);
    if (open === undefined) throw unknownAttempt(record.attemptId);
    return this.resume(record, recordedCommand(record, open[0], component));
  }

  /** Whether an operation of the attempt is running right now. */
  isUnderWay(attemptId: string): boolean {
    return this.#underWay.has(attemptId);
  }

  /** Undoing an attempt that a later one builds on would restore an unexpected state. */
  async #requireLatest(record: AttemptRecord): Promise<void> {
    const later = (await this.#environment.store.list()).find(
      (other) =>
        other.binaryName === record.binaryName &&
        other.createdAtMs > record.createdAtMs &&
        other.outcome !== 'rolled_back',
    );
    if (later === undefined) return;
    throw new AgentError(
      'superseded',
      `attempt ${later.attemptId} is newer than this one: undo that one, or roll back`,
    );
  }

  async #confirm(order: AttemptCommand, record: AttemptRecord | null): Promise<CommandResult> {
    if (record === null) throw unknownAttempt(order.request.attemptId);
    await this.#finishUnwritten(record, order.component);
    if (record.outcome !== 'completed') {
      throw new AgentError('not_completed', `attempt ${record.attemptId} ended ${record.outcome}: nothing to confirm`);
    }
    const upgrade = recordedRequest(record);
    // A node that was left stopped has had no health check, so its `after_health` hooks do not run.
    if (wasStarted(record) && confirmationRunsSteps(upgrade.hooks)) {
      const reported = await this.#runStepsOfConfirmation(record, order);
      if (reported !== null) return reported;
    }
    await order.component.runtime.confirm(backupDirOf(order.component, record.attemptId), order.armed?.checksum);
    const service = serviceOf(this.#environment, order.component);
    if (service.restartsUntilMs !== undefined) await service.restartUntil(undefined);
    record.confirmed = true;
    return this.#settle(record, order, 'completed');
  }

  /**
   * Runs the `after_health` hooks. As during the upgrade, a failing hook undoes the attempt immediately, and that
   * becomes the result of the confirmation. If the node must keep running, the confirmation is refused instead.
   * @returns null if all succeed
   */
  #runStepsOfConfirmation(record: AttemptRecord, order: AttemptCommand): Promise<CommandResult | null> {
    return this.#whileUnderWay(record, order, async (run, settle) => {
      const outcome = await run('confirmation');
      if (outcome === 'completed') {
        const failed = record.progress.steps.find(({ state }) => state === 'failed');
        return failed ? settle('refused', leftRunning(failed.errorMessage ?? failed.name)) : null;
      }
      record.outcome = outcome;
      return settle(outcome);
    });
  }

  /**
   * An upgrade's result is reported even if it could not be saved, for example on a full disk. A confirmation implies
   * that it was received, so the record is completed now, regardless of the deadline.
   */
  async #finishUnwritten(record: AttemptRecord, component: Component): Promise<void> {
    if (record.outcome !== null || record.operations.UPGRADE === undefined) return;
    await this.#run(record, recordedCommand(record, 'UPGRADE', component));
  }

  /** Runs the attempt in its record's direction and settles the operation. */
  #run(record: AttemptRecord, order: AttemptCommand): Promise<CommandResult> {
    return this.#whileUnderWay(record, order, async (run, settle) => {
      record.outcome ??= await run('upgrade');
      await this.#environment.faultPoint('before-outcome');
      return settle(record.outcome);
    });
  }

  /** Opens the command's operation in the record. Its steps are those of the recorded request, not of the command. */
  async #whileUnderWay<T>(
    record: AttemptRecord,
    order: AttemptCommand,
    work: (run: RunSteps, settle: Settle) => Promise<T>,
  ): Promise<T> {
    const { commandId, deadlineAtMs, request, component, armed } = order;
    record.operations[request.operation] = { commandId, deadlineAtMs, result: null, acknowledged: false };
    const report = (progress: ExecutionProgress) => this.#onProgress(commandId, record.attemptId, progress);
    const upgrade = recordedRequest(record);
    this.#underWay.add(record.attemptId);
    return work(
      (way) => runAttempt(this.#environment, component, record, upgrade, report, { way, due: armed?.due }),
      (outcome, error) =>
        this.#settle(record, { ...order, request: { ...upgrade, operation: request.operation } }, outcome, error),
    ).finally(() => this.#underWay.delete(record.attemptId));
  }

  /** Reports the result even if it cannot be saved, because after a restart the work would be found done anyway. */
  async #settle(
    record: AttemptRecord,
    order: AttemptCommand,
    outcome: OperationOutcome,
    why?: AgentError,
  ): Promise<CommandResult> {
    const { commandId, deadlineAtMs, request, component } = order;
    const { store, log, faultPoint, now } = this.#environment;
    const paths = request.configFiles.map(({ path }) => path);
    const reported = { commandId, operation: request.operation, outcome };
    const result = await resultOf(reported, record, component.runtime, paths, now());
    if (why) Object.assign(result, { errorCode: why.code, errorMessage: why.message });
    if (record.restart) {
      await store.remove(record.attemptId);
      // It holds only logs, and would count as one of the backups that are kept.
      if (outcome === 'completed') await rm(backupDirOf(component, record.attemptId), { recursive: true, force: true });
      return result;
    }
    // A node that was stopped only after its start still gets its health check, which waits for it.
    const isToBeChecked = outcome === 'completed' && record.progress.wasStarted;
    const intent = isToBeChecked ? null : await serviceOf(this.#environment, component).stored();
    const stoppedBecause = (intent && whyDown(intent)) ?? '';
    const stoppedAs = (stoppedBecause && intent?.state) || '';
    Object.assign(result, { leftStopped: stoppedBecause !== '', stoppedBecause, stoppedAs });
    if (outcome === 'completed') {
      const attempt = { configFiles: request.configFiles, backupDir: backupDirOf(component, record.attemptId) };
      Object.assign(result, await writtenConfigs(store, attempt, result.configChecksums));
    }
    const stored = toJson(CommandResultSchema, result);
    record.operations[request.operation] = { commandId, deadlineAtMs, result: stored, acknowledged: false };
    const reserve = reserveOf(store, component);
    try {
      await reserve.use(() => store.save(record));
    } catch (error) {
      store.keepUnsaved(record);
      log.error({ err: error, attempt: record.attemptId }, 'the result could not be written to the disk');
    }
    try {
      if (await hasStaleReserve(store, component, now())) await reserve.release();
      await forgetOld(this.#environment, component);
    } catch (error) {
      log.warn({ err: error, attempt: record.attemptId }, 'could not clean up after the attempt yet');
    }
    await faultPoint('after-outcome');
    return result;
  }

  /**
   * Resumes an upgrade or undo after a crash. An upgrade that had completed in time is only reported, because the
   * control plane may already have its result and be about to confirm it.
   */
  async resume(record: AttemptRecord, order: AttemptCommand): Promise<CommandResult> {
    const { operation } = order.request;
    const isUndoRetried = record.outcome === null && record.progress.direction === 'undo';
    if (operation === 'CONFIRM' && !isUndoRetried) return this.#confirm(order, record);
    // Cosmovisor ignores the deadline, and the old release cannot pass a fork however late it is.
    if (record.cosmovisor !== undefined || order.request.purpose === 'fork') return this.#run(record, order);
    const { direction } = record.progress;
    const { changes } = await stepsOf({ ...this.#environment, ...order, record });
    const unfinished = direction === 'forward' && !wentAllTheWay(record.progress, changes);
    const hasExpired = operation === 'UPGRADE' && unfinished && this.#environment.now() > order.deadlineAtMs;
    if (hasExpired && !(await oldVersionCannotRun(record, order.component))) {
      goBackFromHere(
        record,
        'expired',
        'the command expired while the agent was down, so its changes were rolled back',
      );
    }
    return this.#run(record, order);
  }
}
