import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { DomainError } from '@hoodcloud/domain/state/errors';

/** A refusal that lists each thing that is wrong. */
export class FieldsError extends DomainError {
  readonly errors: readonly FieldError[];

  constructor(code: string, message: string, errors: readonly FieldError[], details: DomainError['details'] = {}) {
    super(code, message, details);
    this.errors = errors;
  }
}

/** All the errors that prevent a rollout or group from being created. */
export class RolloutRulesError extends FieldsError {
  constructor(errors: readonly FieldError[], of: 'rollout' | 'group' = 'rollout') {
    const what = errors.length === 1 ? 'a rule' : `${errors.length} rules`;
    super(of === 'group' ? 'rollout_group_rules' : 'rollout_rules', `The ${of} breaks ${what}; see errors.`, errors);
  }
}

/** Rule 5: the chain has an active rollout or group. */
export class RolloutActiveError extends DomainError {
  /** @param why an armed rollout does not yield the chain */
  constructor(chainProfileId: string, owner: { readonly type: string; readonly id: string } | null, why?: string) {
    const who = owner ? `${owner.type.replace('_', ' ')} ${owner.id}` : 'another rollout';
    const id = owner ? { [`${owner.type}_id`]: owner.id } : {};
    super('rollout_active', why ?? `On ${chainProfileId}, ${who} is active: wait for it to finish or cancel it.`, id);
  }
}

/** The control is not allowed in the current state of the rollout or group. */
export class ControlRefusedError extends DomainError {
  constructor(control: string, why: { readonly code: string; readonly message: string }) {
    super('control_refused', why.message, { control, reason: why.code });
  }
}
