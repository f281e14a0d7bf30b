import type { TransitionTable } from './transition.ts';
import { type HookPoint, type HookStepName, hookPointOf } from './vendor-hook.ts';

/** Display state of a node's attempt, `rollout_nodes.upgrade_phase` (spec "UpgradePhase"). */
export const UPGRADE_PHASES = [
  'PREPARING',
  'STOPPED',
  'MUTATING',
  'STARTING',
  'VERIFYING',
  'COMPLETED',
  'ROLLBACKING',
  'ROLLED_BACK',
  'FAILED_ROLLBACK',
] as const;
export type UpgradePhase = (typeof UPGRADE_PHASES)[number];

export const UPGRADE_PHASE_TRANSITIONS: TransitionTable<UpgradePhase> = {
  PREPARING: ['STOPPED', 'ROLLBACKING'],
  STOPPED: ['MUTATING', 'ROLLBACKING'],
  MUTATING: ['STARTING', 'ROLLBACKING'],
  STARTING: ['VERIFYING', 'ROLLBACKING'],
  VERIFYING: ['COMPLETED', 'ROLLBACKING'],
  COMPLETED: [],
  ROLLBACKING: ['ROLLED_BACK', 'FAILED_ROLLBACK'],
  ROLLED_BACK: [],
  FAILED_ROLLBACK: [],
};

/** The eight actions in their order, with the phase shown while each runs (spec "Action Primitives", "Phase Reporting"). */
export const PHASE_OF_ACTION = {
  backup_state: 'PREPARING',
  acquire_artifact: 'PREPARING',
  verify_artifact: 'PREPARING',
  stop_node: 'STOPPED',
  install_artifact: 'MUTATING',
  write_configs: 'MUTATING',
  reload_daemon: 'MUTATING',
  start_node: 'STARTING',
} as const satisfies Record<string, UpgradePhase>;
export type UpgradeActionName = keyof typeof PHASE_OF_ACTION;
export const UPGRADE_ACTION_NAMES = Object.keys(PHASE_OF_ACTION) as readonly UpgradeActionName[];

/** The steps that only some attempts have. */
const PHASE_OF_OPTIONAL_STEP = {
  drain_node: 'PREPARING',
  choose_moment: 'PREPARING',
  prepare_checkpoint: 'PREPARING',
  verify_checkpoint: 'PREPARING',
  take_checkpoint: 'MUTATING',
  restore_checkpoint: 'MUTATING',
} as const satisfies Record<string, UpgradePhase>;
type OptionalStepName = keyof typeof PHASE_OF_OPTIONAL_STEP;

/** One step of an attempt: an action primitive or a hook. */
export type UpgradeStepName = UpgradeActionName | OptionalStepName | HookStepName;

const PHASE_OF_HOOK: Readonly<Record<HookPoint, UpgradePhase>> = {
  before_stop: 'PREPARING',
  duty: 'PREPARING',
  before_install: 'MUTATING',
  after_install: 'MUTATING',
  after_health: 'VERIFYING',
  on_error: 'ROLLBACKING',
};

/** Phase shown while a step runs; null for an unknown name. */
export function phaseOfStep(name: UpgradeStepName): UpgradePhase;
export function phaseOfStep(name: string): UpgradePhase | null;
export function phaseOfStep(name: string): UpgradePhase | null {
  if (Object.hasOwn(PHASE_OF_OPTIONAL_STEP, name)) return PHASE_OF_OPTIONAL_STEP[name as OptionalStepName];
  const point = hookPointOf(name);
  if (point !== null) return PHASE_OF_HOOK[point];
  return UPGRADE_ACTION_NAMES.some((action) => action === name) ? PHASE_OF_ACTION[name as UpgradeActionName] : null;
}
