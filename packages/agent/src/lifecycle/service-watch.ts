import { isKeptDown } from '@hoodcloud/domain/guards/run-intent';
import { BOOT_WINDOW_MS } from '@hoodcloud/domain/guards/start-at-boot';
import type { StartBan, StartRules } from '@hoodcloud/domain/guards/start-ban';
import type { Logger } from 'pino';
import { bootId } from '../host/process-table.ts';
import { oneAtATime, pause, untilTick } from '../host/timers.ts';
import { checkBootStart, StopFailed } from './boot-start.ts';
import { followService } from './keep-down.ts';
import type { ManagedService, WatchDuring } from './managed-service.ts';
import { CrashRestarts } from './start-again.ts';
import { rulesFile } from './state-file.ts';

/** How long after the agent's start a validator's start waits for the control plane. */
const FIRST_CONTACT_MS = 30_000;
/** How long a swap waits for its first answer, and then for its commands. A halted node must not wait long. */
const FIRST_COMMANDS_MS = 10_000;
const POLL_MS = 2_000;
const DECIDED_POLL_MS = 100;
/** A node that runs as intended is looked at less often, because every attempt looks again before its stop. */
const QUIET_MS = 30_000;

interface HeardRules extends StartRules {
  readonly bans: readonly (StartBan & { readonly holderSeenMsAgo?: number })[];
  readonly reconnectingMs?: number;
}

/** Keeps a look apart from the component's attempts. */
type InTurn = (work: () => Promise<void>) => Promise<void>;

interface Watched {
  readonly service: ManagedService;
  /** Its start at boot has been judged. */
  isSettled: boolean;
  lookedAtMs: number;
}

/** Keeps a node's start rules and run intents current while the agent runs. */
export class ServiceWatch {
  readonly #stateDir: string;
  readonly #log: Logger;
  readonly #heard = new AbortController();
  readonly #hasCommands = new AbortController();
  readonly #startedAtMs = performance.now();
  readonly #inOrder = oneAtATime();
  /** By component. */
  readonly #watched = new Map<string, Watched>();
  #heardAtMs: number | undefined;
  #firstBans: readonly StartBan[] | null = null;
  /** Until then, a control plane that has just returned may not have heard from a standby. */
  #allHeardAtMs: number | undefined;

  constructor(stateDir: string, log: Logger) {
    this.#stateDir = stateDir;
    this.#log = log;
  }

  /** @param rules absent from a control plane before 0.4.0, which would never lift a ban */
  onRules(
    { validator, bans, checkedKeys = [], reconnectingMs = 0 }: HeardRules = { validator: false, bans: [] },
  ): void {
    const kept = bans.map(({ binaryName, holder, holderRuns, holderSeenMsAgo = 0 }) => ({
      ...{ binaryName, holder, holderRuns },
      // In whole seconds, so that the delay of a repetition does not rewrite the file.
      holderSeenAt: Math.ceil((Date.now() - holderSeenMsAgo) / 1000) * 1000,
    }));
    this.#inOrder(async () => {
      await rulesFile(this.#stateDir).write({ validator, bans: kept, checkedKeys });
      const earlier = this.#firstBans?.filter((one) => !kept.some(({ binaryName }) => binaryName === one.binaryName));
      if (!this.#hasHeardAll()) this.#firstBans = [...kept, ...(earlier ?? [])];
      this.#allHeardAtMs ??= performance.now() + reconnectingMs;
      this.#heardAtMs ??= performance.now();
      this.#heard.abort();
    }).catch((err: unknown) => this.#log.error({ err }, 'the start rules could not be stored'));
  }

  readonly firstContact = (): Promise<boolean> => this.#hearsWithin(FIRST_CONTACT_MS);

  /** Waits only just after the agent's start or its first contact, until the commands that were queued for it are here. */
  readonly firstCommands = async (): Promise<void> => {
    await this.#hearsWithin(FIRST_COMMANDS_MS);
    const leftMs = (this.#heardAtMs ?? Number.NEGATIVE_INFINITY) + FIRST_COMMANDS_MS - performance.now();
    if (leftMs > 0) await pause(leftMs, this.#hasCommands.signal);
  };

  /** A control plane before 0.4.0 never says so. */
  onCommandsSent(): void {
    this.#hasCommands.abort();
  }

  async #hearsWithin(msAfterStart: number): Promise<boolean> {
    const { signal } = this.#heard;
    const leftMs = this.#startedAtMs + msAfterStart - performance.now();
    if (!signal.aborted && leftMs > 0) await pause(leftMs, signal);
    return signal.aborted;
  }

  /** A validator that has started at boot may be a second signer until the control plane has answered. */
  readonly isAnswerUrgent = (): boolean =>
    performance.now() - this.#startedAtMs < BOOT_WINDOW_MS &&
    [...this.#watched.values()].some(({ service, isSettled }) => !isSettled && service.isValidator);

  /** Call it before any other work is queued, so that a second signer's stop does not wait for a download. */
  checkBoot(service: ManagedService, inTurn: InTurn): Promise<void> {
    const watched = { service, isSettled: false, lookedAtMs: Number.NEGATIVE_INFINITY };
    this.#watched.set(service.parts.binaryName, watched);
    const run = (work: () => Promise<void>): Promise<void> =>
      inTurn(work).catch((err: unknown) => this.#couldNotCheck(service, err));
    return run(async () => {
      const stored = service.parts.intent.read();
      // The intent of an older agent is in records that have yet to be resumed.
      if (stored === null) return;
      const hasBooted = stored.bootId !== undefined && stored.bootId !== (await bootId());
      // Its runtime may not be up yet.
      await this.#settleBoot(watched).catch((err: unknown) => this.#couldNotCheck(service, err));
      const { state } = await service.stored();
      // An interrupted upgrade asks for a confirmation instead.
      const isCovered = watched.isSettled && (state === 'restart' || isKeptDown(state));
      if (!hasBooted || !service.isValidator || isCovered) return;
      if (await this.firstContact()) await this.#awaitOtherAgents(watched);
      else this.#heard.signal.addEventListener('abort', () => void run(() => this.#awaitOtherAgents(watched)));
    });
  }

  /** Runs until the signal aborts. Call `checkBoot` first. */
  async follow(service: ManagedService, inTurn: InTurn, signal: AbortSignal): Promise<void> {
    const [component, restarts] = [service.parts.binaryName, new CrashRestarts()];
    const restart = async (): Promise<void> => {
      if (!signal.aborted && (await restarts.follow(service)))
        this.#log.warn({ component }, 'started a crashed node again, because its previous version cannot run');
    };
    do {
      await this.#poll(component, inTurn, signal);
      try {
        if (service.restartsUntilMs !== undefined) await inTurn(restart);
      } catch (err) {
        this.#log.warn({ err, component }, 'could not start a crashed node again');
      }
    } while (await pause(untilTick(POLL_MS), signal, { ref: false }));
  }

  /** `follow` waits for its turn, and a failover must not go unnoticed for as long as a download takes. */
  readonly during: WatchDuring = async (binaryName, work) => {
    const ended = new AbortController();
    const polling = (async (): Promise<void> => {
      while (await pause(untilTick(POLL_MS), ended.signal, { ref: false }))
        await this.#poll(binaryName, (look) => look(), ended.signal);
    })();
    try {
      return await work();
    } finally {
      ended.abort();
      await polling;
    }
  };

  async #poll(binaryName: string, inTurn: InTurn, signal: AbortSignal): Promise<void> {
    const watched = this.#watched.get(binaryName);
    if (watched === undefined) return;
    const { service } = watched;
    try {
      const isQuiet = watched.isSettled && service.ban === null && service.parts.intent.read()?.state === 'run';
      if (isQuiet && performance.now() - watched.lookedAtMs < QUIET_MS) return;
      await inTurn(async () => {
        if (signal.aborted) return;
        watched.lookedAtMs = performance.now();
        await this.#settleBoot(watched);
        await followService(service);
      });
    } catch (err) {
      this.#couldNotCheck(service, err);
    }
  }

  /**
   * A validator that has halted for its fork cannot sign until it is swapped, so the swap must not come before the news
   * of a failover. The wait comes before any stop, so it costs a running node nothing.
   */
  async #awaitOtherAgents(watched: Watched): Promise<void> {
    const component = watched.service.parts.binaryName;
    const isDecided = (): boolean =>
      this.#hasHeardAll() || (this.#firstBans ?? []).some(({ binaryName }) => binaryName === component);
    if (!isDecided()) this.#log.info({ component }, 'after the boot, changes wait for the other agents to reconnect');
    while (!isDecided()) await pause(DECIDED_POLL_MS, undefined, { ref: false });
    await this.#settleBoot(watched);
  }

  #hasHeardAll(): boolean {
    return this.#allHeardAtMs !== undefined && performance.now() >= this.#allHeardAtMs;
  }

  async #settleBoot(watched: Watched): Promise<void> {
    if (watched.isSettled) return;
    const { service } = watched;
    // In order, so that a ban of the first answer is not taken for one from before the boot.
    const known = await this.#inOrder(async () => ({
      firstBans: this.#firstBans,
      hasHeard: this.#hasHeardAll(),
      storedBan: service.ban,
    }));
    const verdict = await checkBootStart(service, known);
    if (verdict === 'stop') {
      const fields = { component: service.parts.binaryName, holder: (await service.stored()).detail };
      this.#log.warn(fields, 'keeping a node down after the boot, because another node has loaded its validator key');
    }
    if (verdict !== 'wait') watched.isSettled = true;
  }

  #couldNotCheck({ parts }: ManagedService, err: unknown): void {
    const component = parts.binaryName;
    if (err instanceof StopFailed) this.#log.error({ err: err.cause, component }, err.message);
    else this.#log.debug({ err, component }, 'could not check whether the node is meant to run');
  }
}
