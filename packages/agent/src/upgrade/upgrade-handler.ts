import { randomUUID } from 'node:crypto';
import { create, fromJson, toJson } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandResult,
  CommandResultSchema,
  Operation,
  Outcome,
  type Preflight,
  type PreflightResult,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { AttemptOperations } from './attempt/attempt-operations.ts';
import type { RunEnvironment } from './attempt/attempt-run.ts';
import { type Restart, restartNode } from './attempt/restart.ts';
import type { Component } from './executor/action.ts';
import type { ExecutionProgress } from './executor/executor.ts';
import { Preflights } from './preflight/preflights.ts';
import { type AttemptRecord, openOperations } from './record/attempt-record.ts';
import { addressOf, refusal } from './record/attempt-result.ts';
import { withHostPaths } from './record/host-paths.ts';
import {
  type ArmedBeside,
  type AttemptCommand,
  readCommand,
  readPayload,
  recordedCommand,
  recordedRequest,
  type UpgradeRequest,
} from './record/upgrade-request.ts';
import { adoptOpenRestart } from './staging/halt-height.ts';
import { PreparedSwaps } from './staging/prepared-swaps.ts';
import type { StagedCommand } from './staging/staged-commands.ts';
import { type Staging, upgradeOf } from './staging/staging.ts';

/** The deadline of a swap at a height. One that has begun is finished even after it. */
const ACTIVATION_MS = 3_600_000;

/** The handler's callbacks. Results are saved before they are reported. */
export interface HandlerReports {
  readonly onProgress: (commandId: string, attemptId: string, progress: ExecutionProgress) => void;
  readonly onResult: (result: CommandResult) => void;
}

/**
 * Performs each UPGRADE, COMPENSATE and CONFIRM once per attempt, one at a time per component. After a restart it
 * resumes the attempts that the records show as open.
 */
export class UpgradeHandler {
  readonly #environment: RunEnvironment;
  readonly #components: ReadonlyMap<string, Component>;
  readonly #operations: AttemptOperations;
  readonly #reports: HandlerReports;
  /** Null if this process does not support staging. */
  readonly #staging: Staging | null;
  /** End of each component's queue. */
  readonly #queues = new Map<string, Promise<unknown>>();
  /** The last work in each queue that may change the node or its files. */
  readonly #changes = new Map<string, Promise<unknown>>();
  /** By component: aborts when the swap of its armed upgrade is due, for the work that is queued before it. */
  readonly #swapsDue = new Map<string, AbortController>();
  /** The commands that disarm an attempt, from their arrival until they have run. */
  readonly #disarms = new Set<UpgradePayload>();
  readonly #preflights: Preflights;
  readonly #swaps: PreparedSwaps;
  readonly #configPaths = new Map<string, ReadonlySet<string>>();

  constructor(
    environment: RunEnvironment,
    components: readonly Component[],
    reports: HandlerReports,
    staging: Staging | null = null,
  ) {
    this.#environment = environment;
    this.#components = new Map(components.map((component) => [component.binaryName, component]));
    this.#operations = new AttemptOperations(environment, reports.onProgress);
    this.#reports = reports;
    this.#staging = staging;
    this.#swaps = new PreparedSwaps(environment);
    this.#preflights = new Preflights(environment, {
      componentFor: (request) => this.#componentFor(request),
      latestWork: ({ binaryName }) => this.#changes.get(binaryName),
    });
  }

  /** Performs or refuses a command, and reports its result. It rejects only on a bug. */
  async handle(command: Command): Promise<void> {
    const deadlineAtMs = this.#environment.now() + command.expiresInMs;
    this.#reports.onResult(await this.#answer(this.#withHostPaths(command), deadlineAtMs));
  }

  /** Says whether this host would accept an upgrade, without changing anything. Null if the question has expired. */
  preflight(question: Preflight): Promise<PreflightResult | null> {
    return this.#preflights.answer(this.#withHostPaths(question));
  }

  #withHostPaths<Message extends { upgrade?: UpgradePayload | undefined }>(message: Message): Message {
    const { upgrade } = message;
    const component = upgrade && this.#components.get(upgrade.binaryName);
    return upgrade && component ? { ...message, upgrade: withHostPaths(upgrade, component.dataDir) } : message;
  }

  /**
   * Call at startup, before any command. It queues the interrupted attempts and resolves without waiting for them.
   * Their results are reported as usual.
   * @param isOurs false for attempts that another process owns
   */
  async resume(isOurs: (record: AttemptRecord) => boolean = () => true): Promise<void> {
    if (this.#staging) for (const one of this.#components.values()) await adoptOpenRestart(this.#environment, one);
    const records = await this.#environment.store.list();
    for (const record of records) this.#remember(record.binaryName, recordedRequest(record));
    for (const component of this.#components.values()) {
      const isOpen = records.some(
        (one) => one.binaryName === component.binaryName && !one.restart && openOperations(one).length > 0,
      );
      this.inTurn(component, async () => this.#staging?.resume(component, isOpen)).catch((error: unknown) =>
        this.#environment.log.error({ err: error, component: component.binaryName }, 'staging could not be resumed'),
      );
    }
    for (const record of records.toReversed()) {
      if (openOperations(record).length > 0 && isOurs(record)) this.#resumeOne(record);
    }
  }

  /**
   * Performs a staged upgrade whose height was reached, unless it was canceled. The result is reported although no
   * command asked for it, and a later UPGRADE finds the work done.
   */
  async activate(order: StagedCommand): Promise<void> {
    const component = this.component(order.binaryName);
    const why = 'the node has reached the height of its armed upgrade, which goes first';
    this.#swapDue(component).abort(new AgentError('swap_due', why));
    const result = await this.inTurn(component, async () => {
      this.#swapsDue.delete(component.binaryName);
      await this.#bringBack(component);
      await this.#environment.firstCommands?.();
      const command = await this.#commandIfArmed(order);
      // A cancel counts even if it is queued behind the swap.
      if (command === null || [...this.#disarms].some(({ attemptId }) => attemptId === order.attemptId)) return null;
      this.#remember(component.binaryName, command.request);
      const prepared = await this.#swaps.take(component, order.stagedAtMs);
      const done = await this.#operations.perform({ ...command, prepared });
      await this.#staging?.used(component);
      return done;
    });
    if (result !== null) this.#reports.onResult(result);
  }

  /** Prepares the swap of an armed upgrade that is near its height. Null takes that back. */
  async prepareSwap(binaryName: string, order: StagedCommand | null): Promise<void> {
    const component = this.component(binaryName);
    await this.inTurn(component, async () => {
      // Cosmovisor switches by itself.
      const command = order === null || order.cosmovisor ? null : await this.#commandIfArmed(order);
      if (order === null || command === null) return this.#swaps.discard(component);
      await this.#swaps.prepare(command, order.stagedAtMs);
    });
  }

  /** Discards the component's prefetch if it has expired. */
  async expirePrefetch(binaryName: string): Promise<void> {
    const component = this.component(binaryName);
    await this.tidyInTurn(component, async () => this.#staging?.expire(component));
  }

  async #commandIfArmed(order: StagedCommand): Promise<AttemptCommand | null> {
    const stored = await this.#staging?.ifStillArmed(order);
    if (this.#staging === null || !stored) return null;
    const payload = await this.#staging.withLearned(fromJson(UpgradePayloadSchema, order.payload));
    return {
      commandId: randomUUID(),
      deadlineAtMs: this.#environment.now() + ACTIVATION_MS,
      request: readPayload(payload),
      payload: toJson(UpgradePayloadSchema, payload),
      component: this.component(order.binaryName),
      stagedFork: stored.cosmovisor ?? null,
    };
  }

  #swapDue({ binaryName }: Component): AbortController {
    const controller = this.#swapsDue.get(binaryName) ?? new AbortController();
    this.#swapsDue.set(binaryName, controller);
    return controller;
  }

  /** Runs an operation so that an upgrade that is armed for another attempt stays armed. Call it in turn. */
  async #keepingArmed<T>(
    component: Component,
    request: UpgradeRequest | null,
    work: (armed: ArmedBeside | undefined) => Promise<T>,
  ): Promise<T> {
    const checksum = (await this.#staging?.makeRoomFor(request, component)) ?? null;
    if (checksum === null) return work(undefined);
    try {
      await this.#swaps.discard(component);
      return await work({ checksum, due: this.#swapDue(component).signal });
    } finally {
      await this.#bringBack(component);
    }
  }

  /** A failure loses neither a result nor the swap, which then downloads its release again. */
  async #bringBack(component: Component): Promise<void> {
    await this.#staging?.bringBack(component).catch((error: unknown) => {
      this.#environment.log.error(
        { err: error, component: component.binaryName },
        'could not restore an armed release',
      );
    });
  }

  /** Resolves when nothing is queued any more, however it ended. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#queues.values());
  }

  /** Records that the control plane stored a result. It is queued, as another operation may be writing the record. */
  async acknowledge({ attemptId, operation, commandId }: CommandResult): Promise<void> {
    const record = await this.#environment.store.load(attemptId);
    const component = record === null ? undefined : this.#components.get(record.binaryName);
    if (component === undefined) return; // a refused command leaves no record
    await this.tidyInTurn(component, async () => {
      const latest = await this.#environment.store.load(attemptId);
      const settled = Object.entries(latest?.operations ?? {}).find(([name]) => name === Operation[operation])?.[1];
      if (latest === null || settled?.commandId !== commandId) return;
      settled.acknowledged = true;
      await this.#environment.store.save(latest);
    });
  }

  /**
   * Runs a local operator's request in the component's queue, and reports its result as usual.
   * @throws AgentError `unknown_component`, and whatever `work` refuses
   */
  async byHand(
    binaryName: string,
    work: (operations: AttemptOperations, component: Component) => Promise<CommandResult>,
  ): Promise<CommandResult> {
    const component = this.component(binaryName);
    const result = await this.inTurn(component, () =>
      this.#keepingArmed(component, null, () => work(this.#operations, component)),
    );
    this.#reports.onResult(result);
    return result;
  }

  /** @throws AgentError `unknown_component` */
  component(binaryName: string): Component {
    const component = this.#components.get(binaryName);
    if (component !== undefined) return component;
    const known = [...this.#components.keys()].join(', ') || 'none';
    throw new AgentError('unknown_component', `this host has no component "${binaryName}"; its agent knows: ${known}`);
  }

  /** Whether an operation of the attempt is running right now. */
  isUnderWay(attemptId: string): boolean {
    return this.#operations.isUnderWay(attemptId);
  }

  /** Every config that an upgrade of this component has written or is about to write. */
  configPathsOf(binaryName: string): readonly string[] {
    return [...(this.#configPaths.get(binaryName) ?? [])];
  }

  #remember(binaryName: string, { configFiles }: UpgradeRequest): void {
    const known = this.#configPaths.get(binaryName) ?? new Set();
    this.#configPaths.set(binaryName, new Set([...known, ...configFiles.map(({ path }) => path)]));
  }

  async #answer(command: Command, deadlineAtMs: number): Promise<CommandResult> {
    const { commandId, upgrade } = command;
    const named = addressOf(command);
    try {
      if (named.operation === Operation.STAGE || named.operation === Operation.UNSTAGE) {
        return await this.#stage(command, deadlineAtMs);
      }
      const request = readCommand(command);
      const component = this.#componentFor(request);
      const sent = upgrade ?? create(UpgradePayloadSchema);
      if (sent.restartPid !== 0) return await this.inTurn(component, () => this.#restart(command, sent, deadlineAtMs));
      this.#remember(component.binaryName, request);
      const perform = async (armed: ArmedBeside | undefined): Promise<CommandResult> => {
        const staging = request.operation === 'UPGRADE' && armed === undefined ? this.#staging : null;
        const known = await staging?.withLearned(sent);
        const payload = toJson(UpgradePayloadSchema, known ?? sent);
        const stagedFork = (await staging?.forkFor(request, component)) ?? null;
        const order = { commandId, deadlineAtMs, request, payload, component, stagedFork, armed };
        const result = await this.#operations.perform(order);
        await staging?.used(component);
        return result;
      };
      return await this.inTurn(component, () => this.#keepingArmed(component, request, perform));
    } catch (error) {
      this.#environment.log.warn({ err: error, command: commandId }, 'a command was refused');
      return refusal(named, describeError(error));
    }
  }

  async #restart(command: Command, sent: UpgradePayload, deadlineAtMs: number): Promise<CommandResult> {
    if (this.#environment.now() >= deadlineAtMs) throw new AgentError('expired', 'it is too late for this restart');
    const order: Restart = {
      component: this.component(sent.binaryName),
      payload: toJson(UpgradePayloadSchema, sent),
      request: readPayload(sent),
      onProgress: (progress) => this.#reports.onProgress(command.commandId, sent.attemptId, progress),
    };
    const { failure } = (await restartNode(this.#environment, order, 'reconnect')).progress;
    if (failure !== null) return refusal(addressOf(command), failure);
    return create(CommandResultSchema, { ...addressOf(command), outcome: Outcome.COMPLETED });
  }

  async #stage(command: Command, deadlineAtMs: number): Promise<CommandResult> {
    const { commandId, upgrade } = command;
    const staging = this.#staging;
    if (staging === null || upgrade === undefined) {
      throw new AgentError('staging_unavailable', 'this process does not support staging: send an UPGRADE instead');
    }
    const payload = upgradeOf(upgrade);
    const request = readPayload(fromJson(UpgradePayloadSchema, payload));
    const component = this.#componentFor(request);
    const order = { commandId, deadlineAtMs, request, payload, component };
    const isStage = upgrade.operation === Operation.STAGE;
    if (!isStage || upgrade.activation === undefined) this.#disarms.add(upgrade);
    return this.inTurn(component, async () => {
      if (!upgrade.prefetch) await this.#swaps.discard(component);
      return isStage ? staging.stage(order, upgrade.prefetch, this.#swapDue(component).signal) : staging.unstage(order);
    }).finally(() => this.#disarms.delete(upgrade));
  }

  #componentFor({ binaryName, artifactKind, hooks }: UpgradeRequest): Component {
    const component = this.component(binaryName);
    const { runtime } = component;
    const commands = hooks.filter(({ beacon }) => beacon === undefined);
    for (const { command, undo } of commands)
      for (const words of [command, undo ?? command]) runtime.hooks.check(words);
    if (runtime.artifactKind !== artifactKind) {
      throw new AgentError(
        'runtime_mismatch',
        `${binaryName} runs under ${runtime.runtimeType} here and takes a ${runtime.artifactKind}, not a ${artifactKind}: the agent's configuration decides the runtime`,
      );
    }
    return component;
  }

  /**
   * Runs `work` after everything that is queued for the component.
   * @throws AgentError `node_moving`
   */
  inTurn<T>(component: Component, work: () => Promise<T>): Promise<T> {
    const turn = this.tidyInTurn(component, work);
    this.#changes.set(component.binaryName, turn);
    return turn;
  }

  /** Like `inTurn`, for work on the agent's own files. It does not keep a plan from checking the host. */
  tidyInTurn<T>(component: Component, work: () => Promise<T>): Promise<T> {
    const before = this.#queues.get(component.binaryName) ?? Promise.resolve();
    const guarded = (): Promise<T> => component.move?.unlessBegun(component.binaryName, work) ?? work();
    const turn = before.catch(() => undefined).then(guarded); // an earlier failure went to its own caller
    this.#queues.set(component.binaryName, turn);
    return turn;
  }

  #resumeOne(record: AttemptRecord): void {
    const { log } = this.#environment;
    const attempt = record.attemptId;
    const component = this.#components.get(record.binaryName);
    if (component === undefined) {
      log.error(
        { attempt, component: record.binaryName },
        'an open attempt belongs to a component that is no longer configured',
      );
      return;
    }
    const resumed = this.inTurn(component, async () => {
      // It installs nothing, so a staged release is neither in its way nor used up.
      if (record.restart) return this.#reports.onResult(await this.#operations.goOn(record, component));
      for (const [operation] of openOperations(record)) {
        log.info({ attempt, operation }, 'resuming after a restart');
        const order = recordedCommand(record, operation, component);
        const result = await this.#keepingArmed(component, order.request, async (armed) => {
          const done = await this.#operations.resume(record, { ...order, armed });
          if (operation === 'UPGRADE' && armed === undefined) await this.#staging?.used(component);
          return done;
        });
        this.#reports.onResult(result);
      }
    });
    // the record stays open, and the next start of the agent tries again
    resumed.catch((error: unknown) => log.error({ err: error, attempt }, 'an attempt could not be resumed'));
  }
}
