import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { RolloutGroupControlKind } from '@hoodcloud/domain/state/rollout-group-control';

/** All the errors that prevent a group from being created. */
export class GroupRulesError extends DomainError {
  readonly errors: readonly FieldError[];

  constructor(errors: readonly FieldError[]) {
    const what = errors.length === 1 ? 'a rule' : `${errors.length} rules`;
    super('rollout_group_rules', `The group breaks ${what}; see errors.`);
    this.errors = errors;
  }
}

/** The control is not allowed in the group's current state. */
export class GroupControlRefusedError extends DomainError {
  constructor(control: RolloutGroupControlKind, why: { readonly code: string; readonly message: string }) {
    super('control_refused', why.message, { control, reason: why.code });
  }
}
