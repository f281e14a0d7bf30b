import type { Reason } from '../reasons/reasons.ts';
import type { SharedDecision } from '../rollout/snapshot/rollout-decision.ts';
import type { RolloutGroupStatus } from '../state/rollout-group-status.ts';

/** A control that the group sends to one of its rollouts. */
export interface ComponentCommand {
  readonly componentIndex: number;
  readonly control: 'pause' | 'resume' | 'cancel' | 'rollback';
  /** The operator who sent the control to the group, or the group itself. */
  readonly actor: string;
  readonly why: string;
}

/** What a group does next. `status` is the status its row should have; the caller writes it when it differs. */
export type GroupDecision =
  /** Insert the component's rollout and start it. */
  | {
      readonly kind: 'start_component';
      readonly status: 'running';
      readonly componentIndex: number;
      readonly reasons: readonly Reason[];
    }
  | {
      readonly kind: 'steer';
      readonly status: RolloutGroupStatus;
      readonly order: ComponentCommand;
      readonly reasons: readonly Reason[];
    }
  /** With `roll_back`, components are rolled back in reverse order. */
  | SharedDecision<RolloutGroupStatus>;

/** The actor of controls that the group issues by itself. */
export const GROUP_ACTOR = 'system:group';
