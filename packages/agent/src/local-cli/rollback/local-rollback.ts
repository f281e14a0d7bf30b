import { type CommandResult, DataRestore } from '@hoodcloud/contracts/wire/agent-v1';
import { AgentError } from '../../errors/agent-error.ts';
import { backupDirOf } from '../../upgrade/attempt/attempt-run.ts';
import type { Component } from '../../upgrade/executor/action.ts';
import type { ExecutionProgress } from '../../upgrade/executor/executor.ts';
import type { AttemptStore } from '../../upgrade/record/attempt-store.ts';
import { type ServiceEnvironment, serviceOf } from '../../upgrade/record/service-of.ts';
import type { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { forkCrossedBy } from './crossed-fork.ts';
import { type GoBack, planRollback, type RollbackPlan } from './rollback-plan.ts';
import { describeRollback, type RollbackPreview } from './rollback-preview.ts';
import { checkpointPolicySince, rollbackOrder } from './rollback-request.ts';

export type OnRollbackProgress = (progress: ExecutionProgress) => void;

/** The rollback that the operator confirmed. No other is performed. */
export interface AgreedRollback {
  readonly kind: RollbackPlan['kind'];
  readonly attemptId: string;
  /** The operator named the attempt explicitly. */
  readonly named: boolean;
  readonly restoreData?: DataRestore;
  readonly clearHaltHeight?: boolean;
}

export interface LocalRollbackOptions extends Pick<ServiceEnvironment, 'firstContact'> {
  readonly store: AttemptStore;
  readonly handler: UpgradeHandler;
  readonly now: () => number;
  /** @throws AgentError for a component that this process can't roll back: itself */
  readonly requireOther?: (binaryName: string) => void;
}

/**
 * Runs local CLI requests with the same handler and executor as the control plane's commands. It lives in the agent's
 * process if the agent is running, and otherwise in the CLI's process, under the agent's lock.
 */
export class LocalRollback {
  readonly #options: LocalRollbackOptions;
  readonly #listeners = new Map<string, OnRollbackProgress>();

  constructor(options: LocalRollbackOptions) {
    this.#options = options;
  }

  /** What a rollback would do now; changes nothing. */
  async preview(binaryName: string, wanted: string | null): Promise<RollbackPreview> {
    this.#options.requireOther?.(binaryName);
    const component = this.#options.handler.component(binaryName);
    const plan = await this.#plan(component, wanted);
    return describeRollback(plan, component, serviceOf(this.#options, component), await this.#records(component));
  }

  /**
   * Performs the confirmed rollback. Expected failures are returned as a result.
   * @throws AgentError `changed_meanwhile` if the plan has changed since the preview, and the errors of `planRollback`
   */
  async rollBack(binaryName: string, agreed: AgreedRollback, onProgress: OnRollbackProgress): Promise<CommandResult> {
    this.#options.requireOther?.(binaryName);
    return this.#options.handler.byHand(binaryName, async (operations, component) => {
      const plan = await this.#plan(component, agreed.named ? agreed.attemptId : null);
      if (plan.kind !== agreed.kind || plan.record.attemptId !== agreed.attemptId) {
        throw new AgentError(
          'changed_meanwhile',
          'the state of this host has changed: check it, then run the rollback again',
        );
      }
      if (plan.kind === 'go_back') {
        const records = await this.#records(component);
        const checkpoint = checkpointPolicySince(records, plan.record);
        const data = checkpoint && { checkpoint, restoreData: agreed.restoreData ?? DataRestore.UNSPECIFIED };
        const afterRestore = agreed.clearHaltHeight ? forkCrossedBy(plan, records)?.withoutHalt : undefined;
        const order = { ...rollbackOrder(component, plan, this.#options.now(), data), afterRestore };
        return this.#listening(order.request.attemptId, onProgress, () => operations.perform(order));
      }
      if (agreed.restoreData === DataRestore.NEVER) plan.record.progress.keepsData = true;
      plan.record.progress.keepsRelease = false;
      const undo = () => operations.takeBack(plan.record, component);
      const finish = () => operations.goOn(plan.record, component);
      return this.#listening(plan.record.attemptId, onProgress, plan.kind === 'finish' ? finish : undo);
    });
  }

  /** Receives the handler's progress for every attempt. */
  onProgress(attemptId: string, progress: ExecutionProgress): void {
    this.#listeners.get(attemptId)?.(progress);
  }

  async #listening<T>(attemptId: string, onProgress: OnRollbackProgress, work: () => Promise<T>): Promise<T> {
    this.#listeners.set(attemptId, onProgress);
    try {
      return await work();
    } finally {
      this.#listeners.delete(attemptId);
    }
  }

  async #plan(component: Component, wanted: string | null): Promise<RollbackPlan> {
    const plan = planRollback(await this.#records(component), wanted, (id) => this.#options.handler.isUnderWay(id));
    if (plan.kind !== 'go_back') return plan;
    await requireBackups(component, plan);
    // An undo that agent.yaml no longer allows would fail only after the stop.
    for (const { drains, command } of plan.hooks) if (!drains) component.runtime.hooks.check(command);
    return plan;
  }

  async #records({ binaryName }: Component) {
    return (await this.#options.store.list()).filter((record) => record.binaryName === binaryName);
  }
}

/** Checks that the backups exist before the operator is asked to confirm. */
async function requireBackups(component: Component, { record, configs }: GoBack): Promise<void> {
  for (const attemptId of new Set([record.attemptId, ...configs.map((config) => config.attemptId)])) {
    const dir = backupDirOf(component, attemptId);
    if (await component.runtime.isBackedUp(dir)) continue;
    throw new AgentError(
      'backup_gone',
      `the backup ${dir} is missing or damaged, so it can't be restored: see \`hoodcloud-agent history\` for other attempts, or upgrade to the version that you want`,
    );
  }
}
