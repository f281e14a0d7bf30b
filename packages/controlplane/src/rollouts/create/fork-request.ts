import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { type Fork, forkText } from '@hoodcloud/domain/fork/fork';
import type { ActivationMode } from '@hoodcloud/domain/fork/staging';
import { FieldsError } from '../store/rollout-errors.ts';

function activationOf({ plan }: Fork): ActivationMode {
  return plan === null ? 'height' : 'plan';
}

/** The fork of a request that spells it out with a height and activation by plan. A height alone implies no halt. */
export function forkOfRequest(
  { activation, start_at_height: height }: CreateRolloutBody,
  plan: string,
): Fork | undefined {
  return activation === 'plan' && height !== undefined ? { height, plan } : undefined;
}

/**
 * Applies the options that the manifest's fork implies. `forkProblems` reports conflicts with the request.
 * @throws FieldsError when there is neither a fork nor a strategy
 */
export function withFork(
  body: CreateRolloutBody & { node_type: string },
  fork: Fork | undefined,
): CreateRolloutRequest {
  if (fork !== undefined) {
    return {
      ...body,
      strategy: 'all_at_once',
      stage: true,
      activation: activationOf(fork),
      start_at_height: fork.height,
    };
  }
  if (body.strategy === undefined) {
    const message = 'Set a strategy (rolling, canary or all_at_once). Only a manifest with a fork implies one.';
    const errors = [{ field: 'body.strategy', code: 'invalid_value', message }];
    throw new FieldsError('invalid_request', 'The request does not fit its schema; see errors.', errors);
  }
  return { ...body, strategy: body.strategy };
}

/** The fields of a request that contradict the fork declared in `file`. Repeating what the fork implies is allowed. */
export function forkProblems(body: CreateRolloutBody, fork: Fork, file: string): FieldError[] {
  const { strategy = 'all_at_once', start_at_height: height = fork.height, activation } = body;
  const conflicts = {
    strategy: strategy !== 'all_at_once' && 'so all nodes halt together and none can go first',
    start_at_height: height !== fork.height && `but the request says height ${height}`,
    activation:
      activation !== 'rollout' && activation !== activationOf(fork) && `so its activation is ${activationOf(fork)}`,
    max_in_flight:
      body.max_in_flight !== undefined && 'so the chain continues only when its nodes are swapped together',
  };
  return Object.entries(conflicts).flatMap(([field, conflict]) => {
    const message = `${file} declares a fork (${forkText(fork)}), ${conflict}: omit ${field}.`;
    return conflict ? [{ field, code: 'contradicts_fork', message }] : [];
  });
}
