import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import { parseDuration } from '@hoodcloud/domain/time/duration-text';

type Aliased = Pick<
  CreateRolloutBody,
  'health_wait_ms' | 'health_wait_duration' | 'migration_type' | 'state_compatibility'
>;

/**
 * Replaces the specification's names for two fields with the ones that are stored. A name that contradicts the other
 * one is kept, for `aliasProblems` to report.
 */
export function resolveAliases<Fields extends Aliased>(given: Fields): Fields {
  const fields = { ...given };
  const waitMs = parseDuration(given.health_wait_duration ?? '');
  if (waitMs !== null && waitMs === (given.health_wait_ms ?? waitMs)) {
    fields.health_wait_ms = waitMs;
    delete fields.health_wait_duration;
  }
  const type = given.state_compatibility?.migration_type;
  if (type !== undefined && type === (given.migration_type ?? type)) {
    fields.migration_type = type;
    delete fields.state_compatibility;
  }
  return fields;
}

/** @param resolved the result of `resolveAliases` */
export function aliasProblems(resolved: Aliased): FieldError[] {
  const pairs = [
    ['health_wait_duration', 'health_wait_ms'],
    ['state_compatibility', 'migration_type'],
  ] as const;
  return pairs
    .filter(([alias]) => resolved[alias] !== undefined)
    .map(([field, other]) => ({ field, code: 'contradiction', message: `It differs from ${other}: set only one.` }));
}
