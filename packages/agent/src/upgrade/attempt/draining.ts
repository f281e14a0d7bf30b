import { HOOK_END_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { applies } from '@hoodcloud/domain/guards/guard-table';
import { hookStepName, isDrainHook, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { Logger } from 'pino';
import { describeError } from '../../errors/agent-error.ts';
import { timesTheStop } from '../actions/stop-conditions.ts';
import { runVendorCommand, vendorHookAction } from '../actions/vendor-hook.ts';
import type { UpgradeAction } from '../executor/action.ts';
import { type Execution, type ExecutionOutcome, execute } from '../executor/executor.ts';
import { withinBudget } from '../executor/time-limit.ts';

/** How a wait is cut short and shown. It reports often, which makes the control plane extend the command's deadline. */
export interface Waiting {
  readonly signal?: AbortSignal | undefined;
  readonly report: (note: string) => void;
}

/** A node's place in its load balancers, which all of its components share. */
export interface Rotation {
  /** How long balancers need to notice a change; null without a readiness endpoint. */
  readonly drainMs: number | null;
  /** A hook has put the node back since one last took it out, perhaps in the attempt of another component. */
  putBackByHook: boolean;
  /** Keeps the node out until the returned function is called. */
  hold(): () => void;
  /** Waits until the node has been out for `drainMs`. @throws AgentError `invalid_config` if balancers cannot be told */
  drained(waiting: Waiting): Promise<void>;
  /** Waits for a limited time until the node has caught up, or until it is also back in rotation. */
  waitUntil(goal: 'caught_up' | 'back', waiting: Waiting): Promise<void>;
}

export interface DrainOptions {
  readonly rotation?: Rotation | undefined;
  readonly log: Logger;
  readonly hooks: readonly VendorHook[];
  /** Aborts when the swap of an armed upgrade is due, which waits for no balancer. */
  readonly due?: AbortSignal | undefined;
}

/** The limit of `waitUntil`. The component takes no other command in the meantime. */
export const CATCH_UP_MS = 120_000;
/** Beyond the drain itself, for reading the node's status. */
const MARGIN_MS = 60_000;

/** Keeps traffic away from a node while one execution stops it, by the readiness endpoint and by drain hooks. */
export class Draining {
  readonly #execution: Execution;
  readonly #options: DrainOptions;
  #release: (() => void) | undefined;

  constructor(execution: Execution, options: DrainOptions) {
    this.#execution = execution;
    this.#options = options;
  }

  /** Like `execute`, with a drain before the stop, and another before an undo stops the new version. */
  async execute(): Promise<ExecutionOutcome> {
    const { actions, undo = actions, progress, beforeUndo } = this.#execution;
    const stops = progress.direction === 'forward' && actions.some(({ name }) => name === 'stop_node');
    const isPastDrain = this.#isInEffect('stop_node');
    if (stops && (isPastDrain || this.#isInEffect('drain_node'))) this.#hold(); // resumed after a restart of the agent
    try {
      return await execute({
        ...this.#execution,
        actions: (stops && !isPastDrain ? this.#withDrain(actions) : actions).map((action) => this.#ordered(action)),
        undo: undo.map((action) => this.#ordered(action)),
        beforeUndo: async () => {
          if (this.#isInEffect('stop_node')) this.#hold();
          await beforeUndo();
          // No balancer may keep a failed version running.
          if (this.#isInEffect('start_node')) await this.#drainAgain().catch((error: unknown) => this.#warn(error));
        },
      });
    } finally {
      this.#release?.();
    }
  }

  /**
   * Runs the hooks that put the node back, after a rollback or restart that their failure must not reverse.
   * @throws AgentError `hook_failed`
   */
  async putBack(): Promise<void> {
    if (!(await this.#execution.params.service.shouldRun())) return;
    for (const hook of this.#hooksAt('after_health')) {
      await this.#beforePutBack(hook);
      await this.#run(hook);
    }
  }

  /** Like `putBack`, where no confirmation follows that could report a failure. */
  async tryPutBack(): Promise<void> {
    await this.putBack().catch((error: unknown) => this.#warn(error));
  }

  /** The drain comes before the steps that choose when to stop, so that their answer still holds at the stop. */
  #withDrain(actions: readonly UpgradeAction[]): readonly UpgradeAction[] {
    const { rotation, due } = this.#options;
    if (rotation?.drainMs == null) return actions;
    const { drainMs } = rotation;
    const drain: UpgradeAction = {
      name: 'drain_node',
      timeoutMs: () => drainMs + MARGIN_MS,
      leavesNothingInDoubt: () => !applies('drain', this.#execution.params.purpose), // saves a write there
      isAlreadyDone: async () => false,
      execute: async ({ purpose, runtime, onProgress }) => {
        this.#hold();
        if (!applies('drain', purpose) || (await runtime.status()).mainPid === null) return;
        await rotation.drained({ signal: due, report: (note) => onProgress(0, note) });
        // An upgrade gives way to the swap. A restart that arms that swap must not fail.
        if (this.#isInEffect('verify_artifact')) due?.throwIfAborted();
      },
      compensate: async () => undefined, // the hold ends with the execution
    };
    const index = actions.findIndex(({ name }) => name === 'stop_node' || timesTheStop(name));
    return actions.toSpliced(index, 0, drain);
  }

  /** A drain hook puts the node back last of all, once it runs and has caught up. */
  #ordered(action: UpgradeAction): UpgradeAction {
    const { hooks, rotation } = this.#options;
    const hook = hooks.find((one) => hookStepName(one) === action.name && isDrainHook(one, hooks));
    if (hook === undefined) return action;
    // At a fork every node stops at once, and only the control plane's confirmation would put them back.
    if (!applies('drain', this.#execution.params.purpose)) return { ...action, isAlreadyDone: async () => true };
    const whenCaughtUp =
      (run: UpgradeAction['execute']): UpgradeAction['execute'] =>
      async (params) => {
        if (!(await params.service.shouldRun())) return;
        await this.#beforePutBack(hook);
        await withinBudget(action.name, action.timeoutMs(params), (signal) => run({ ...params, signal }));
      };
    if (hook.at === 'after_health') {
      return {
        ...action,
        timeoutMs: (params) => action.timeoutMs(params) + CATCH_UP_MS + MARGIN_MS,
        // An agent may restart during the wait, which is no reason to undo a healthy upgrade.
        execute: whenCaughtUp(vendorHookAction({ ...hook, repeatable: true }).execute),
      };
    }
    return {
      ...action,
      execute: (params) => {
        if (rotation) rotation.putBackByHook = false;
        return action.execute(params);
      },
      compensate: whenCaughtUp(action.compensate),
      undoTimeoutMs: () => null,
      undoneLast: true,
    };
  }

  async #beforePutBack(hook: VendorHook): Promise<void> {
    const { rotation } = this.#options;
    if (rotation === undefined) return;
    const wasStopped = this.#execution.progress.steps.some(({ name }) => name === 'stop_node');
    if (wasStopped && !rotation.putBackByHook) await rotation.waitUntil('caught_up', this.#waiting(hookStepName(hook)));
    rotation.putBackByHook = true;
  }

  async #drainAgain(): Promise<void> {
    const { rotation } = this.#options;
    if (rotation === undefined) return;
    const isUndoneByHook = this.#hooksAt('after_health').some(
      (hook) => hook.undo && this.#isInEffect(hookStepName(hook)),
    );
    const hooks = rotation.putBackByHook && !isUndoneByHook ? this.#hooksAt('before_stop') : [];
    rotation.putBackByHook = false;
    for (const hook of hooks) await this.#run(hook);
    if (rotation.drainMs === null || (await this.#execution.params.runtime.status()).mainPid === null) return;
    await rotation.drained(this.#waiting('drain_node'));
  }

  async #run(hook: VendorHook): Promise<void> {
    const { params } = this.#execution;
    const { report } = this.#waiting(hookStepName(hook));
    params.runtime.hooks.check(hook.command);
    await params.runtime.hooks.end(hook.name); // it may have outlived an earlier agent
    await withinBudget(hookStepName(hook), hook.timeoutMs + HOOK_END_MS, (signal) =>
      runVendorCommand(hook, hook.command, { ...params, signal, onProgress: (_, note) => report(note) }, 'step'),
    );
  }

  #hooksAt(point: VendorHook['at']): VendorHook[] {
    const hooks = applies('drain', this.#execution.params.purpose) ? this.#options.hooks : [];
    return hooks.filter((hook) => hook.at === point && isDrainHook(hook, hooks));
  }

  #hold(): void {
    this.#release ??= this.#options.rotation?.hold();
  }

  #isInEffect(step: UpgradeAction['name']): boolean {
    return this.#execution.progress.steps.some(({ name, state }) => name === step && state !== 'compensated');
  }

  #waiting(action: UpgradeAction['name']): Waiting {
    const { actions, progress, onProgress } = this.#execution;
    const phase = progress.direction === 'undo' ? 'ROLLBACKING' : 'VERIFYING';
    return {
      signal: this.#options.due,
      report: (note) => onProgress({ actionIndex: actions.length, action, progressPct: 100, phase, note }),
    };
  }

  #warn(error: unknown): void {
    this.#options.log.error({ err: error }, 'the load balancer could not be told about the node');
    this.#waiting('drain_node').report(`check the load balancer: ${describeError(error).message}`);
  }
}
