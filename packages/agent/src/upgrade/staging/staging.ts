import { randomUUID } from 'node:crypto';
import { create, fromJson, type JsonValue, toJson } from '@bufbuild/protobuf';
import {
  type Artifact,
  type CommandResult,
  CommandResultSchema,
  Operation,
  Outcome,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { needsNewBinary, SAME_BINARY } from '@hoodcloud/domain/fork/wrong-release';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import { abortable, PREFETCH_ACTIONS, STAGE_ACTIONS } from '../actions/action-list.ts';
import { removePrepared } from '../attempt/attempt-backups.ts';
import { paramsOfAttempt, type RunEnvironment } from '../attempt/attempt-run.ts';
import { beginAttempt } from '../attempt/begin-attempt.ts';
import { artifactFor, withCosmovisorFork } from '../cosmovisor/cosmovisor-fork.ts';
import type { Component, UpgradeAction } from '../executor/action.ts';
import { type ExecutionProgress, execute, UNRECORDED } from '../executor/executor.ts';
import type { Activation } from '../fork/activation-trigger.ts';
import { type AttemptRecord, earlierSwap } from '../record/attempt-record.ts';
import { refusal, resultOf } from '../record/attempt-result.ts';
import { type AttemptCommand, readPayload, type UpgradeRequest } from '../record/upgrade-request.ts';
import { noteForkWarnings, offerToCosmovisor, surveyedAgain, withdrawFromCosmovisor } from './cosmovisor-staging.ts';
import { clearHaltHeight, setHaltHeight } from './halt-height.ts';
import { moveAside, moveBack, removeAside } from './set-aside.ts';
import type { StagedCommand, StagedCommands } from './staged-commands.ts';

/** Long enough for the observation of a batch. After a longer wait the upgrade downloads the release again. */
const PREFETCH_KEPT_MS = 6 * 3_600_000;

/** A STAGE or UNSTAGE that passed its checks. */
export type StageCommand = Omit<AttemptCommand, 'undoes'> & { readonly due?: AbortSignal };

type OnProgress = (commandId: string, attemptId: string, progress: ExecutionProgress) => void;

/**
 * Runs the part of an upgrade that needs no stop, and keeps the result on disk so that the UPGRADE downloads nothing.
 * It restarts the node only for a halt height. The caller must serialize the calls for a component.
 */
export class Staging {
  readonly #environment: RunEnvironment;
  readonly #orders: StagedCommands;
  readonly #onProgress: OnProgress;

  constructor(environment: RunEnvironment, orders: StagedCommands, onProgress: OnProgress) {
    this.#environment = environment;
    this.#orders = orders;
    this.#onProgress = onProgress;
  }

  /**
   * Stages an upgrade, replacing one for another attempt. Repeating it only verifies again, which is cheap. On failure,
   * the result has the reason and nothing of it is left on disk. A release that is armed for the same fork stays armed
   * until this one is, and also if this one fails.
   * @param isPrefetch the release is only downloaded and verified, and expires
   * @param due aborts when the swap of an armed release is due
   * @throws AgentError `already_begun`, `host_unsettled`, `already_staged`
   */
  async stage(order: StageCommand, isPrefetch: boolean, due: AbortSignal): Promise<CommandResult> {
    const { request, component, payload } = order;
    await this.#refuseBegun(request.attemptId);
    await this.bringBack(component);
    const found = await this.#orders.of(request.binaryName);
    if (isPrefetch && found !== null && found.expiresAtMs === undefined) {
      throw new AgentError('already_staged', `attempt ${found.attemptId} is staged, and a prefetch would replace it`);
    }
    const renewed = found?.attemptId === request.attemptId ? found : null;
    if (found !== null && renewed === null && isSameFork(found.payload, payload))
      return this.#replace(found, order, due);
    if (found !== null && renewed === null) await this.#discard(found, component);
    // Nothing counts as staged until it is verified again. Under Cosmovisor the request is kept, because only it
    // records which files are the agent's.
    if (!renewed?.cosmovisor) await this.#orders.forget(request.binaryName);
    return this.#run({ ...order, due }, renewed, isPrefetch ? PREFETCH_ACTIONS : STAGE_ACTIONS);
  }

  /** The new request is written over the armed one only once its release has been verified. */
  async #replace(armed: StagedCommand, order: StageCommand, due: AbortSignal): Promise<CommandResult> {
    const { component } = order;
    let aside = armed;
    let result: CommandResult | null = null;
    try {
      aside = await this.#setAside(armed, component);
      result = await this.#run(
        order,
        null,
        STAGE_ACTIONS.map((action) => abortable(action, due)),
        armed,
      );
      return result;
    } finally {
      if (result?.outcome === Outcome.COMPLETED) await removeAside(aside.aside ?? []);
      else {
        // A failure to arm has removed the request.
        if ((await this.#orders.of(armed.binaryName)) === null) await this.#orders.keep(aside);
        await this.bringBack(component);
      }
    }
  }

  /** @param earlier the request that this one renews or replaces */
  async #run(
    order: StageCommand,
    renewed: StagedCommand | null,
    actions: readonly UpgradeAction[],
    earlier = renewed,
  ): Promise<CommandResult> {
    const { commandId, request, component, payload } = order;
    const { attemptId, binaryName } = request;
    const begun = await beginAttempt(order, this.#environment);
    const record = await withCosmovisorFork(begun, { ...order, stagedFork: renewed?.cosmovisor ?? null });
    // A probe that fails at a renewal must not disarm a fork.
    const atRenewal = renewed && { purpose: request.purpose };
    const params = { ...(await paramsOfAttempt(this.#environment, component, record, request)), ...atRenewal };
    const { faultPoint, now } = this.#environment;
    const onProgress = (progress: ExecutionProgress): void => this.#onProgress(commandId, attemptId, progress);
    const outcome = await execute({
      ...UNRECORDED,
      actions,
      params,
      progress: record.progress,
      onProgress,
      faultPoint,
      now,
    });
    const { failure, installedChecksum, trialOutput = renewed?.trialOutput ?? '' } = record.progress;
    if (outcome !== 'completed' || installedChecksum === null) {
      if (renewed?.cosmovisor) await this.#discard(renewed, component);
      const why = failure ?? describeError(new Error('the downloaded artifact has no checksum'));
      return refusal({ commandId, attemptId, operation: Operation.STAGE }, why);
    }
    const stagedAtMs = this.#environment.now();
    const { cosmovisor } = record;
    const staged: StagedCommand = {
      format: 1,
      attemptId,
      binaryName,
      payload,
      installedChecksum,
      trialOutput,
      swappedBefore: await this.#wasSwappedBefore(record),
      ...(cosmovisor && { cosmovisor }),
      ...(actions === PREFETCH_ACTIONS && { expiresAtMs: stagedAtMs + PREFETCH_KEPT_MS }),
      stagedAtMs,
    };
    if (renewed === null && isOldBinary(staged, request, record)) {
      await component.runtime.discardArtifact(stagedArtifact(staged));
      const why = { code: 'same_binary', message: `${SAME_BINARY}: arm the right file with --replace` };
      return refusal({ commandId, attemptId, operation: Operation.STAGE }, why);
    }
    await this.#orders.keep(staged);
    try {
      await setHaltHeight(this.#environment, { ...order, onProgress });
      await offerToCosmovisor(staged, activationOf(staged) !== null, request, params);
    } catch (error) {
      await this.#discard(staged, component);
      throw error;
    }
    if (cosmovisor && earlier === null) await noteForkWarnings(record, component.runtime, order.due);
    const reported = { commandId, operation: 'STAGE', outcome } as const;
    const result = await resultOf(reported, record, component.runtime, [], stagedAtMs);
    return { ...result, installedChecksum, trialOutput };
  }

  /** Removes a staged upgrade so that it cannot activate. Also succeeds if nothing is staged for the attempt. */
  async unstage(order: StageCommand): Promise<CommandResult> {
    const { commandId, request, component } = order;
    const { attemptId } = request;
    await this.#refuseBegun(attemptId);
    const found = await this.#orders.of(request.binaryName);
    if (found?.attemptId === attemptId) await this.#discard(found, component);
    const onProgress = (progress: ExecutionProgress): void => this.#onProgress(commandId, attemptId, progress);
    await clearHaltHeight(this.#environment, { ...order, onProgress });
    const reported = { commandId, attemptId, operation: Operation.UNSTAGE, outcome: Outcome.COMPLETED };
    return create(CommandResultSchema, reported);
  }

  /** Discards a prefetch whose upgrade has not come. */
  async expire(component: Component): Promise<void> {
    const staged = await this.#orders.of(component.binaryName);
    if (staged !== null && hasExpired(staged, this.#environment.now())) await this.#discard(staged, component);
  }

  /**
   * Call when the agent starts.
   * @param hasOpenAttempt an interrupted attempt may still need the room that an armed release has made
   */
  async resume(component: Component, hasOpenAttempt: boolean): Promise<void> {
    const staged = await this.#orders.of(component.binaryName);
    if (staged !== null) await removePrepared(this.#environment, component, staged.attemptId);
    if (!hasOpenAttempt) await this.bringBack(component);
  }

  /** Adds the installed checksum from staging to an UPGRADE payload, so that an archive member is found again. */
  async withLearned(payload: UpgradePayload): Promise<UpgradePayload> {
    const staged = await this.#orders.of(payload.binaryName);
    if (staged === null || payload.artifact === undefined || payload.artifact.installedChecksum !== '') return payload;
    const { artifact } = fromJson(UpgradePayloadSchema, staged.payload);
    if (artifact === undefined || !isSameRelease(artifact, payload.artifact)) return payload;
    return { ...payload, artifact: { ...payload.artifact, installedChecksum: staged.installedChecksum } };
  }

  /** The request as it is stored now; null if it has been renewed, canceled or disarmed since. */
  async ifStillArmed(order: StagedCommand): Promise<StagedCommand | null> {
    const now = await this.#orders.of(order.binaryName);
    const isSame = now?.attemptId === order.attemptId && now.stagedAtMs === order.stagedAtMs;
    return isSame && activationOf(now) !== null ? now : null;
  }

  /**
   * Makes room for an operation that leaves the component armed, such as a patch of the running version or its undo.
   * Follow it with `bringBack`.
   * @param request null for an operation that an operator requested on the host
   * @returns the checksum of the armed release; null if there is none, or if the operation takes its place
   */
  async makeRoomFor(request: UpgradeRequest | null, component: Component): Promise<string | null> {
    const staged = await this.#orders.of(component.binaryName);
    if (staged === null || activationOf(staged) === null) return null;
    const { checksum } = stagedArtifact(staged);
    const takesItsPlace =
      request?.operation === 'UPGRADE' && (request.purpose === 'fork' || request.artifact.checksum === checksum);
    if (takesItsPlace || request?.attemptId === staged.attemptId) {
      await this.bringBack(component);
      return null;
    }
    await this.#setAside(staged, component);
    return checksum;
  }

  /** Returns a release that has made room to its place. Safe to repeat. */
  async bringBack(component: Component): Promise<void> {
    const { runtime } = component;
    const found = await this.#orders.of(component.binaryName);
    if (found?.aside === undefined) return;
    const { aside, ...rest } = found;
    const staged = await surveyedAgain(rest, runtime);
    const artifact = stagedArtifact(staged);
    await moveBack(aside, (await runtime.downloadPaths?.(artifact))?.[0]);
    await this.#orders.keep(staged);
    const request = readPayload(fromJson(UpgradePayloadSchema, staged.payload));
    await offerToCosmovisor(staged, true, request, { runtime, artifact, configFiles: request.configFiles });
  }

  /** The paths are recorded first, so that the agent's next start finds the files. */
  async #setAside(armed: StagedCommand, { runtime }: Component): Promise<StagedCommand> {
    if (armed.aside !== undefined) return armed;
    const aside = (await runtime.downloadPaths?.(stagedArtifact(armed))) ?? [];
    await this.#orders.keep({ ...armed, aside });
    await withdrawFromCosmovisor(armed, runtime);
    await moveAside(aside);
    return { ...armed, aside };
  }

  /**
   * Cleans up after an upgrade: the staged release is either installed or no longer useful. It never rejects, because
   * the upgrade would then be reported as refused.
   */
  async used(component: Component): Promise<void> {
    const { binaryName, runtime } = component;
    try {
      const staged = await this.#orders.of(binaryName);
      if (staged === null) return;
      // A runtime that does not answer could not discard it either.
      const isInstalled = await runtime.isArtifactInstalled(staged.installedChecksum).catch(() => true);
      await (isInstalled ? this.#orders.forget(binaryName) : this.#discard(staged, component));
    } catch (err) {
      this.#environment.log.warn({ err, component: binaryName }, 'could not clean up a staged release');
    }
  }

  /** The Cosmovisor state that staging found for this UPGRADE's release. A different staged release is discarded. */
  async forkFor({ artifact }: UpgradeRequest, component: Component): Promise<CosmovisorFork | null> {
    const staged = await this.#orders.of(component.binaryName);
    if (!staged?.cosmovisor) return null;
    if (stagedArtifact(staged).checksum === artifact.checksum) return staged.cosmovisor;
    await this.#discard(staged, component);
    return null;
  }

  async #wasSwappedBefore({ binaryName, payload, cosmovisor }: AttemptRecord): Promise<boolean> {
    const { activation } = fromJson(UpgradePayloadSchema, payload);
    const records = activation ? await this.#environment.store.list() : [];
    const earlier = earlierSwap(records, binaryName, Number(activation?.height));
    return earlier !== undefined || cosmovisor?.move === null;
  }

  async #discard(order: StagedCommand, { runtime }: Component): Promise<void> {
    await withdrawFromCosmovisor(order, runtime);
    await this.#orders.forget(order.binaryName);
    await removeAside(order.aside ?? []);
    await runtime.discardArtifact(stagedArtifact(order));
  }

  async #refuseBegun(attemptId: string): Promise<void> {
    if ((await this.#environment.store.load(attemptId)) === null) return;
    throw new AgentError('already_begun', `attempt ${attemptId} has already started on this host: see its result`);
  }
}

/** Only the host can tell, because an archive or a package has another checksum than the binary in it. */
function isOldBinary(staged: StagedCommand, request: UpgradeRequest, { before }: AttemptRecord): boolean {
  const { purpose, planName, hooks } = request;
  if (
    purpose !== 'fork' ||
    staged.swappedBefore ||
    staged.installedChecksum !== (before.runningChecksum ?? before.installedChecksum)
  )
    return false;
  const { configFiles, configEdits, containerArgs } = fromJson(UpgradePayloadSchema, staged.payload);
  const changesMore =
    configFiles.length + configEdits.length > 0 ||
    hooks.some(({ at }) => at === 'before_install' || at === 'after_install') ||
    containerArgs !== undefined;
  return needsNewBinary(planName, changesMore);
}

/** Whether both payloads arm the agent, for the same height and plan. */
function isSameFork(one: JsonValue, other: JsonValue): boolean {
  const [a, b] = [one, other].map((payload) => fromJson(UpgradePayloadSchema, payload).activation);
  return a !== undefined && a.height === b?.height && a.planName.toLowerCase() === b.planName.toLowerCase();
}

/** Where the files come from does not count. */
function isSameRelease(one: Artifact, other: Artifact): boolean {
  const contents = ({ checksum, member, layout, files }: Artifact): string =>
    JSON.stringify([checksum, member, layout, files.map((file) => [file.path, file.checksum, file.member])]);
  return contents(one) === contents(other);
}

function stagedArtifact({ payload, cosmovisor }: StagedCommand): WantedArtifact {
  return artifactFor(readPayload(fromJson(UpgradePayloadSchema, payload)).artifact, cosmovisor);
}

export function hasExpired({ expiresAtMs }: StagedCommand, nowMs: number): boolean {
  return expiresAtMs !== undefined && nowMs >= expiresAtMs;
}

/** When the agent should perform a staged upgrade by itself; null if it waits for a command. */
export function activationOf({ payload, stagedAtMs }: StagedCommand): Activation | null {
  const { activation, healthProbes } = fromJson(UpgradePayloadSchema, payload);
  if (activation === undefined) return null;
  const { height, planName, heightMetric, lapseAfterSeconds } = activation;
  const expiresAtMs = lapseAfterSeconds === 0 ? null : stagedAtMs + lapseAfterSeconds * 1000;
  return {
    height: Number(height),
    planName: planName || null,
    heightMetric: heightMetric || null,
    probes: healthProbes?.probes ?? [],
    expiresAtMs,
  };
}

/** The payload of the UPGRADE that a STAGE is for, as it is kept. */
export function upgradeOf(payload: UpgradePayload): JsonValue {
  return toJson(UpgradePayloadSchema, { ...payload, operation: Operation.UPGRADE });
}

/** Reports, without a command, that a node stopped for a different plan than the one it is armed for. */
export function otherPlan(order: StagedCommand, message: string): CommandResult {
  return notSwapped(order, { code: 'other_plan', message });
}

/** Reports, without a command, why an armed node is not swapped. */
export function notSwapped({ attemptId }: StagedCommand, why: { code: string; message: string }): CommandResult {
  return refusal({ commandId: randomUUID(), attemptId, operation: Operation.STAGE }, why);
}
