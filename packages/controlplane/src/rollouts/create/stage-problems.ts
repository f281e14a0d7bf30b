import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { ChainFiles } from '../snapshot/chain-facts.ts';
import type { RolloutDraft } from './rollout-draft.ts';

/** Validates the staging and activation options, and returns all errors at once. */
export async function stageProblems(chains: ChainFiles, { request, upgrade }: RolloutDraft): Promise<FieldError[]> {
  const problems: FieldError[] = [];
  const say = (field: string, code: string, message: string) => problems.push({ field, code, message });
  if (request.stage && upgrade.binary_name === AGENT_BINARY_NAME) {
    // The process that upgrades the agent outlives it and cannot see what the agent staged.
    say('stage', 'stage_not_for_agent', 'An upgrade of the agent itself cannot be staged. Omit stage.');
  }
  if (request.activation === 'rollout') return problems;
  const on = `activation ${request.activation}`;
  if (!request.stage) say('stage', 'activation_needs_stage', `With ${on}, nodes must stage the upgrade. Set stage.`);
  if (request.start_at_height === undefined) {
    say('start_at_height', 'activation_needs_height', `With ${on}, a height is required. Set start_at_height.`);
  }
  if (request.strategy !== 'all_at_once') {
    const message = `With ${on}, every node swaps at the height, so the strategy must be all_at_once.`;
    say('strategy', 'activation_needs_all_at_once', message);
  }
  if (request.activation === 'plan' && upgrade.plan_name === undefined) {
    say(
      'upgrade_id',
      'activation_needs_plan_name',
      "A plan file is matched by the upgrade's name, which comes from a manifest. Set upgrade_id.",
    );
  }
  const metric = await chains.heightMetric(request.chain_profile_id);
  if (request.activation === 'height' && metric === null) {
    const message = "The chain profile has no health.height_metric, which the agent needs to read its node's height.";
    say('activation', 'activation_needs_height_metric', message);
  }
  return problems;
}
