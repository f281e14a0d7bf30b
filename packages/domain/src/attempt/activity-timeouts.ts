import type { UpgradeActionName } from '../state/upgrade-phase.ts';
import type { VendorHook } from '../state/vendor-hook.ts';

/** The timeout of each action, in milliseconds. */
export type ActionBudgets = Readonly<Record<UpgradeActionName, number>>;

/** From spec "Action Primitives". A chain's `runtime.yaml` can override them, since some nodes flush for minutes. */
export const DEFAULT_ACTION_BUDGETS_MS: ActionBudgets = {
  backup_state: 60_000,
  acquire_artifact: 300_000,
  verify_artifact: 30_000,
  stop_node: 60_000,
  install_artifact: 30_000,
  write_configs: 30_000,
  reload_daemon: 10_000,
  start_node: 30_000,
};

/** Covers delivering the command and its result, and an agent restart in between. */
const BUDGET_MARGIN_MS = 60_000;

/** The longest it takes to terminate a hook that has timed out. */
export const HOOK_END_MS = 10_000;

/** Never less than the specification's 10 minutes. */
export const MIN_SCHEDULE_TO_CLOSE_MS = 600_000;

/** The sum of the action timeouts: the longest an upgrade takes without a rollback. */
function forwardBudgetMs(budgets: ActionBudgets): number {
  return Object.values(budgets).reduce((sum, budget) => sum + budget, 0);
}

type BudgetedHook = Pick<VendorHook, 'timeoutMs' | 'undo' | 'askAgain'>;

/** The longest a hook takes, in milliseconds. A duty check is repeated for a while. */
export function hookStepBudgetMs({ timeoutMs, askAgain }: Pick<VendorHook, 'timeoutMs' | 'askAgain'>): number {
  return timeoutMs + HOOK_END_MS + (askAgain?.longestWaitMs ?? 0);
}

/** The total time for these hooks, including undoing each one and terminating it on timeout. */
function hookBudgetMs(hooks: readonly BudgetedHook[]): number {
  return hooks.reduce((sum, hook) => sum + (hook.undo === null ? 1 : 2) * hookStepBudgetMs(hook), 0);
}

/** The longest rollback: stop the new version, restore configs and artifact, then reload and start. */
function undoBudgetMs(budgets: ActionBudgets): number {
  const { stop_node, write_configs, install_artifact, reload_daemon, start_node } = budgets;
  return stop_node + write_configs + install_artifact + reload_daemon + start_node;
}

/**
 * `ScheduleToClose` of the activity that waits for the agent, in milliseconds: upgrade, rollback and a margin. About 13
 * minutes with the default timeouts.
 * @param overrides this chain's timeouts that differ from the defaults
 */
export function scheduleToCloseMs(overrides: Partial<ActionBudgets> = {}, hooks: readonly BudgetedHook[] = []): number {
  const budgets = { ...DEFAULT_ACTION_BUDGETS_MS, ...overrides };
  const needed = forwardBudgetMs(budgets) + undoBudgetMs(budgets) + hookBudgetMs(hooks) + BUDGET_MARGIN_MS;
  return Math.max(needed, MIN_SCHEDULE_TO_CLOSE_MS);
}
