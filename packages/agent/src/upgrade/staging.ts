import { randomUUID } from 'node:crypto';
import { create, fromJson, type JsonValue, toJson } from '@bufbuild/protobuf';
import {
  type CommandResult,
  CommandResultSchema,
  Operation,
  Outcome,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { AgentError, describeError } from '../agent-error.ts';
import type { CosmovisorFork } from '../runtime/cosmovisor/cosmovisor.ts';
import type { WantedArtifact } from '../runtime/runtime-adapter.ts';
import type { Activation } from './activation-trigger.ts';
import type { Order } from './attempt-operations.ts';
import type { AttemptRecord } from './attempt-record.ts';
import { refusal, resultOf } from './attempt-result.ts';
import { paramsOfAttempt, type RunEnvironment } from './attempt-run.ts';
import { beginAttempt } from './begin-attempt.ts';
import type { Component } from './component.ts';
import { artifactFor, withCosmovisorFork } from './cosmovisor/cosmovisor-fork.ts';
import { offerToCosmovisor, withdrawFromCosmovisor } from './cosmovisor/cosmovisor-staging.ts';
import { type ExecutionProgress, execute } from './executor.ts';
import { earlierSwap } from './fork/earlier-swap.ts';
import { STAGE_ACTIONS } from './stage-actions.ts';
import type { StagedOrder, StagedOrders } from './staged-orders.ts';
import { readPayload, type UpgradeRequest } from './upgrade-request.ts';

/** A STAGE or UNSTAGE that passed its checks. */
export type StageOrder = Omit<Order, 'undoes' | 'wantedRunning'>;

type OnProgress = (commandId: string, attemptId: string, progress: ExecutionProgress) => void;

/**
 * Does ahead what an upgrade needs no stop for, and keeps it on the disk for the UPGRADE to find: it acquires nothing
 * anew then. Nothing of the node is touched. Whoever calls sees to it that one thing goes at a time on a component.
 */
export class Staging {
  readonly #environment: RunEnvironment;
  readonly #orders: StagedOrders;
  readonly #onProgress: OnProgress;

  constructor(environment: RunEnvironment, orders: StagedOrders, onProgress: OnProgress) {
    this.#environment = environment;
    this.#orders = orders;
    this.#onProgress = onProgress;
  }

  /**
   * Said twice it looks again, which is cheap. What was staged before for another attempt is removed. Why the node is not
   * ready is the result; nothing is left of it on the disk then.
   * @throws AgentError `already_begun`, `host_unsettled`
   */
  async stage(order: StageOrder): Promise<CommandResult> {
    const { commandId, request, component, payload } = order;
    const { attemptId, binaryName } = request;
    await this.#refuseBegun(attemptId);
    const found = await this.#orders.of(binaryName);
    const renewed = found?.attemptId === attemptId ? found : null;
    if (found !== null && renewed === null) await this.#discard(found, component);
    // Until it is verified again nothing is staged. Only the order knows which of Cosmovisor's files are ours, so that one stays.
    if (!renewed?.cosmovisor) await this.#orders.forget(binaryName);
    const begun = await beginAttempt(order, this.#environment.now());
    const record = await withCosmovisorFork(begun, { ...order, stagedFork: renewed?.cosmovisor ?? null });
    const params = await paramsOfAttempt(this.#environment, component, record, request);
    const outcome = await execute({
      actions: STAGE_ACTIONS,
      params,
      progress: record.progress,
      save: async () => undefined, // after a crash it is done again from its beginning
      onSaveFailed: () => undefined,
      beforeUndo: async () => undefined,
      onProgress: (progress) => this.#onProgress(commandId, attemptId, progress),
      faultPoint: this.#environment.faultPoint,
      now: this.#environment.now,
    });
    const { failure, installedChecksum } = record.progress;
    if (outcome !== 'completed' || installedChecksum === null) {
      if (renewed?.cosmovisor) await this.#discard(renewed, component);
      const why = failure ?? describeError(new Error('what was acquired has no checksum'));
      return refusal({ commandId, attemptId, operation: Operation.STAGE }, why);
    }
    const stagedAtMs = this.#environment.now();
    const { cosmovisor } = record;
    const staged: StagedOrder = {
      format: 1,
      attemptId,
      binaryName,
      payload,
      installedChecksum,
      ...(await this.#history(record, renewed)),
      ...(cosmovisor && { cosmovisor }),
      stagedAtMs,
    };
    await this.#orders.keep(staged);
    try {
      await offerToCosmovisor(staged, activationOf(staged) !== null, request.hooks, params);
    } catch (error) {
      await this.#discard(staged, component);
      throw error;
    }
    const told = { commandId, operation: 'STAGE', outcome } as const;
    const result = await resultOf(told, record, component.runtime, [], stagedAtMs);
    return { ...result, installedChecksum };
  }

  /** Forgets it first, so that nothing can carry it out any more. Done when nothing is staged for the attempt. */
  async unstage({ commandId, request, component }: StageOrder): Promise<CommandResult> {
    const { attemptId } = request;
    await this.#refuseBegun(attemptId);
    const found = await this.#orders.of(request.binaryName);
    if (found?.attemptId === attemptId) await this.#discard(found, component);
    const told = { commandId, attemptId, operation: Operation.UNSTAGE, outcome: Outcome.COMPLETED };
    return create(CommandResultSchema, told);
  }

  /** The payload of an UPGRADE with what staging learned of its artifact: a member of an archive is found by that. */
  async withLearned(payload: UpgradePayload): Promise<UpgradePayload> {
    const staged = await this.#orders.of(payload.binaryName);
    if (staged === null || payload.artifact === undefined || payload.artifact.installedChecksum !== '') return payload;
    const { artifact } = fromJson(UpgradePayloadSchema, staged.payload);
    const same = artifact?.checksum === payload.artifact.checksum && artifact.member === payload.artifact.member;
    if (!same) return payload;
    return { ...payload, artifact: { ...payload.artifact, installedChecksum: staged.installedChecksum } };
  }

  /** Whether an order still stands as it was read: it may have been taken back, or disarmed, a moment ago. */
  async stillArmed(order: StagedOrder): Promise<boolean> {
    const now = await this.#orders.of(order.binaryName);
    return now?.attemptId === order.attemptId && now.stagedAtMs === order.stagedAtMs && activationOf(now) !== null;
  }

  /** An upgrade of the component has ended: what was staged is installed, or of no use any more. */
  async used(component: Component): Promise<void> {
    const staged = await this.#orders.of(component.binaryName);
    if (staged === null) return;
    if (!(await component.runtime.isArtifactInstalled(staged.installedChecksum)))
      return this.#discard(staged, component);
    await this.#orders.forget(component.binaryName);
  }

  /** What staging found under Cosmovisor for the release of this UPGRADE. Another staged release is taken out of its way. */
  async forkFor({ artifact }: UpgradeRequest, component: Component): Promise<CosmovisorFork | null> {
    const staged = await this.#orders.of(component.binaryName);
    if (!staged?.cosmovisor) return null;
    if (stagedArtifact(staged).checksum === artifact.checksum) return staged.cosmovisor;
    await this.#discard(staged, component);
    return null;
  }

  /** What earlier orders and attempts say about a node that is being staged. */
  async #history(
    { binaryName, payload, before, cosmovisor }: AttemptRecord,
    renewed: StagedOrder | null,
  ): Promise<Pick<StagedOrder, 'wantedRunning' | 'swappedBefore'>> {
    const { activation } = fromJson(UpgradePayloadSchema, payload);
    const records = activation ? await this.#environment.store.list() : [];
    const earlier = earlierSwap(records, binaryName, Number(activation?.height));
    // A failed rollback leaves the service stopped, although nobody wanted that.
    const leftDown = earlier?.outcome === 'failed_rollback' && earlier.before.wantedRunning;
    return {
      // A renewal may find a node that has exited at the height a moment ago.
      wantedRunning: before.wantedRunning || leftDown || (renewed?.wantedRunning ?? false),
      swappedBefore: earlier !== undefined || cosmovisor?.move === null,
    };
  }

  async #discard(order: StagedOrder, { runtime }: Component): Promise<void> {
    await withdrawFromCosmovisor(order, runtime);
    await this.#orders.forget(order.binaryName);
    await runtime.discardArtifact(stagedArtifact(order));
  }

  async #refuseBegun(attemptId: string): Promise<void> {
    if ((await this.#environment.store.load(attemptId)) === null) return;
    throw new AgentError(
      'already_begun',
      `attempt ${attemptId} has begun on this host already: its own result says how it ends`,
    );
  }
}

function stagedArtifact({ payload, cosmovisor }: StagedOrder): WantedArtifact {
  return artifactFor(readPayload(fromJson(UpgradePayloadSchema, payload)).artifact, cosmovisor);
}

/** When the agent is to carry a staged order out by itself; null: it waits for its command. */
export function activationOf({ payload, stagedAtMs }: StagedOrder): Activation | null {
  const { activation } = fromJson(UpgradePayloadSchema, payload);
  if (activation === undefined) return null;
  const { height, planName, heightMetric, lapseAfterSeconds } = activation;
  const lapsesAtMs = lapseAfterSeconds === 0 ? null : stagedAtMs + lapseAfterSeconds * 1000;
  return { height: Number(height), planName: planName || null, heightMetric: heightMetric || null, lapsesAtMs };
}

/** The payload of the UPGRADE that a STAGE is for, as it is kept. */
export function upgradeOf(payload: UpgradePayload): JsonValue {
  return toJson(UpgradePayloadSchema, { ...payload, operation: Operation.UPGRADE });
}

/** Tells, unasked, that a node stopped for another plan than the one it is armed for. */
export function otherPlan(order: StagedOrder, message: string): CommandResult {
  return notSwapped(order, { code: 'other_plan', message });
}

/** Reports, without a command, why an armed node is not swapped. */
export function notSwapped({ attemptId }: StagedOrder, why: { code: string; message: string }): CommandResult {
  return refusal({ commandId: randomUUID(), attemptId, operation: Operation.STAGE }, why);
}
