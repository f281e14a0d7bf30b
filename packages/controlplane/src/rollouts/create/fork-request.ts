import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { type Fork, forkText, setsHaltHeight } from '@hoodcloud/domain/fork/fork';
import type { ActivationMode } from '@hoodcloud/domain/fork/staging';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { releaseSpecOf } from '../release/release-spec.ts';
import type { RenderedConfig } from '../snapshot/chain-facts.ts';
import type { RolloutDraft } from './rollout-draft.ts';

/** The schema cannot require `strategy`, because only the manifest shows whether it may be left out. */
class StrategyMissingError extends DomainError {
  readonly errors: readonly FieldError[] = [
    {
      field: 'body.strategy',
      code: 'invalid_value',
      message: 'Set a strategy (rolling, canary or all_at_once). Only a manifest with a fork implies one.',
    },
  ];

  constructor() {
    super('invalid_request', 'The request does not fit its schema; see errors.');
  }
}

function activationOf({ plan }: Fork): ActivationMode {
  return plan === null ? 'height' : 'plan';
}

/**
 * Applies the options that the manifest's fork implies. `forkProblems` reports conflicts with the request.
 * @throws StrategyMissingError when there is neither a fork nor a strategy
 */
export function withFork(body: CreateRolloutBody, fork: Fork | undefined): CreateRolloutRequest {
  if (fork !== undefined) {
    return {
      ...body,
      strategy: 'all_at_once',
      stage: true,
      activation: activationOf(fork),
      start_at_height: fork.height,
    };
  }
  if (body.strategy === undefined) throw new StrategyMissingError();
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

/** A config that is installed with the new binary and still has the halt height would halt the node again. */
export function haltHeightProblems(
  { upgrade: { fork } }: RolloutDraft,
  configs: ReadonlyMap<string, readonly RenderedConfig[]>,
): FieldError[] {
  if (fork?.plan !== null) return [];
  const halting = [...configs.values()]
    .flat()
    .filter(({ content }) => setsHaltHeight(Buffer.from(content).toString(), fork.height));
  return [...new Set(halting.map(({ path }) => path))].map((path) => ({
    field: 'config_changes',
    code: 'halt_height_kept',
    message: `${path} is written at the swap and would still set the halt height ${fork.height}, so the new binary would halt too. Set it to 0 in the template.`,
  }));
}

/** What a plan should point out about a fork. */
export function forkWarnings({ request, upgrade, configChanges }: RolloutDraft): string[] {
  const { fork, hooks } = upgrade;
  if (request.start_at_height !== undefined && request.strategy !== 'all_at_once') {
    return [
      `If the chain halts at height ${request.start_at_height}, the first batch waits for blocks that need the other nodes. Declare a fork in the manifest, or use all_at_once.`,
    ];
  }
  if (fork?.plan !== null) return [];
  const { halt_config, config_edits = [] } = releaseSpecOf(upgrade);
  if (halt_config !== undefined) {
    return [
      `The rollout sets halt height ${fork.height} in ${halt_config.path} and restarts each node for it, one at a time. A node that is not armed by then does not halt.`,
    ];
  }
  const set = `The rollout does not set the halt height: every node must be running with halt height ${fork.height} before then.`;
  if (configChanges.length + config_edits.length > 0 || hooks.some(({ at }) => at === 'after_install')) return [set];
  return [
    set,
    'Nothing in the manifest removes the halt height, so the new binary may halt again. Add fork.halt_config, or a config change or an after_install hook that does.',
  ];
}
