import { fromJson, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandProgressSchema,
  type CommandResult,
  CommandResultSchema,
  type ConnectRequestSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import type { CommandCredentials } from '../runtime/artifacts/download/command-credentials.ts';
import type { ExecutionProgress } from '../upgrade/executor/executor.ts';
import { unacknowledged } from '../upgrade/record/attempt-record.ts';
import type { AttemptStore } from '../upgrade/record/attempt-store.ts';
import type { UpgradeHandler } from '../upgrade/upgrade-handler.ts';

type Message = NonNullable<MessageInitShape<typeof ConnectRequestSchema>['message']>;
type Progress = MessageInitShape<typeof CommandProgressSchema>;

/** The minimum interval between progress reports within one action. */
const PROGRESS_INTERVAL_MS = 1_000;

/** Executes commands. */
export type CommandHandler = Pick<UpgradeHandler, 'handle' | 'acknowledge'>;

interface LatestProgress {
  readonly message: Progress;
  readonly sentAtMs: number;
}

export interface CommandRouterOptions {
  readonly store: AttemptStore;
  readonly credentials?: Pick<CommandCredentials, 'keep' | 'forget'>;
  readonly log: Logger;
  /** False when there is no session. */
  readonly send: (message: Message) => boolean;
  readonly now: () => number;
}

/**
 * Sits between the stream and the handler: it acknowledges commands, dispatches each one once, and reports progress and
 * results. Both commands and results are delivered at least once. A result is resent in every session until the control
 * plane acknowledges it.
 */
export class CommandRouter {
  readonly #options: CommandRouterOptions;
  readonly #running = new Set<string>();
  readonly #results = new Map<string, CommandResult>();
  readonly #progress = new Map<string, LatestProgress>();
  readonly #heldBack = new Set<string>();
  #handler: CommandHandler | null = null;

  constructor(options: CommandRouterOptions) {
    this.#options = options;
  }

  /** Loads the results that the agent could not deliver before it restarted. */
  async start(handler: CommandHandler): Promise<void> {
    this.#handler = handler;
    for (const record of await this.#options.store.list()) {
      for (const [, { commandId, result }] of unacknowledged(record)) {
        this.#results.set(commandId, fromJson(CommandResultSchema, result ?? {}));
        this.#withCredentials((credentials) => credentials.forget(commandId));
      }
    }
  }

  /** Attempts that are in progress, or whose result the control plane has not acknowledged. */
  openAttemptIds(): string[] {
    const running = [...this.#progress.values()].map(({ message }) => message.attemptId ?? '');
    return [...new Set([...running, ...[...this.#results.values()].map(({ attemptId }) => attemptId)])];
  }

  /** Resends progress and results in a new session, because the previous one may have lost them. */
  onSession(): void {
    for (const { message } of this.#progress.values()) this.#options.send({ case: 'commandProgress', value: message });
    for (const result of this.#results.values()) this.#options.send({ case: 'commandResult', value: result });
  }

  onCommand(command: Command): void {
    const { commandId } = command;
    const { log, send } = this.#options;
    send({ case: 'commandAck', value: { commandId } });
    const known = this.#results.get(commandId);
    if (known !== undefined) send({ case: 'commandResult', value: known });
    else this.#withCredentials((credentials) => credentials.keep(command));
    if (known !== undefined || this.#running.has(commandId) || this.#handler === null) return;
    log.info({ command: commandId, attempt: command.upgrade?.attemptId }, 'command received');
    this.#running.add(commandId);
    // The handler may store or hand over the command.
    this.#handler.handle({ ...command, downloadCredentials: [] }).catch((error: unknown) => {
      this.#running.delete(commandId); // so that a redelivery retries it
      log.error({ err: error, command: commandId }, 'a command could not be handled');
    });
  }

  /** The result is already on disk. */
  onResult(result: CommandResult): void {
    this.#running.delete(result.commandId);
    this.#progress.delete(result.commandId);
    this.#withCredentials((credentials) => credentials.forget(result.commandId));
    this.#results.set(result.commandId, result);
    this.#options.log.info(
      { command: result.commandId, outcome: result.outcome, error: result.errorMessage },
      'command finished',
    );
    this.#options.send({ case: 'commandResult', value: result });
  }

  /** @returns the acknowledged result; null if it was acknowledged before */
  onResultAck(commandId: string): CommandResult | null {
    const result = this.#results.get(commandId);
    if (result === undefined) return null;
    this.#results.delete(commandId);
    this.#handler?.acknowledge(result).catch((error: unknown) => {
      // the result is sent once more after the next restart, which is harmless
      this.#options.log.warn({ err: error, command: commandId }, 'the acknowledgement could not be recorded');
    });
    return result;
  }

  onProgress(commandId: string, attemptId: string, progress: ExecutionProgress): void {
    const { actionIndex, action: actionName, progressPct, phase, note } = progress;
    const message = { commandId, attemptId, actionIndex, actionName, progressPct, phase, note };
    const latest = this.#progress.get(commandId);
    const now = this.#options.now();
    const moved = latest?.message.actionName !== actionName || latest.message.phase !== phase;
    const due = moved || now - latest.sentAtMs >= PROGRESS_INTERVAL_MS;
    this.#running.add(commandId); // an attempt resumed at startup did not arrive as a command in this process
    this.#progress.set(commandId, { message, sentAtMs: due ? now : (latest?.sentAtMs ?? now) });
    if (due) this.#options.send({ case: 'commandProgress', value: message });
    else this.#sendLater(commandId);
  }

  /** A failure must not block the command, which may be a rollback that downloads nothing. */
  #withCredentials(change: (credentials: NonNullable<CommandRouterOptions['credentials']>) => void): void {
    const { credentials, log } = this.#options;
    try {
      if (credentials !== undefined) change(credentials);
    } catch (error) {
      log.warn({ err: error }, 'download credentials could not be stored or removed');
    }
  }

  /** Sends throttled progress later, because it may be the last update for a long time, as with a hanging stop. */
  #sendLater(commandId: string): void {
    if (this.#heldBack.has(commandId)) return;
    this.#heldBack.add(commandId);
    setTimeout(() => {
      this.#heldBack.delete(commandId);
      const message = this.#progress.get(commandId)?.message;
      if (message === undefined) return;
      this.#progress.set(commandId, { message, sentAtMs: this.#options.now() });
      this.#options.send({ case: 'commandProgress', value: message });
    }, PROGRESS_INTERVAL_MS).unref();
  }
}
