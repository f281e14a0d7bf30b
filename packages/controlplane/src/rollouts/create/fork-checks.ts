import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { ChainClaim } from '@hoodcloud/domain/fork/chain-claim';
import { forkText, setsHaltHeight } from '@hoodcloud/domain/fork/fork';
import { releaseSpecOf } from '../release/release-spec.ts';
import type { RenderedConfig } from '../snapshot/chain-facts.ts';
import type { RolloutDraft } from './rollout-draft.ts';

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

/** Rule 5, on a chain whose armed rollout does not yield. */
export function claimProblems(claim: ChainClaim | null): FieldError[] {
  if (claim?.kind !== 'refused') return [];
  return [{ rule: 5, code: 'active_rollout', field: 'chain_profile_id', message: claim.why }];
}

/** What a patch, a replacement or another client's release means for the rollout that is armed. */
export function claimWarnings(claim: ChainClaim | null, { request }: RolloutDraft): string[] {
  if (claim === null || claim.kind === 'refused') return [];
  const { id, binary, version, fork } = claim.armed;
  if (claim.kind === 'beside') return [`Rollout ${id} stays armed with ${binary} ${version} for the same fork.`];
  if (claim.kind === 'replace') {
    return [
      `It replaces ${version} of rollout ${id}. A node stays armed with ${version} until this release is staged there, and crosses with ${version} if that fails.`,
    ];
  }
  const unstaged = request.stage ? ' It is not staged, because a host holds one staged release.' : '';
  return [
    `Rollout ${id} stays armed with ${version} for ${forkText(fork)}. If this rollout has not finished shortly before that, it is canceled.${unstaged}`,
  ];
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
      `The rollout sets halt height ${fork.height} in ${halt_config.path} and restarts each node for it, one at a time, unless it has come to that height. A node that is not armed by then does not halt.`,
    ];
  }
  const set = `The rollout does not set the halt height: every node must be running with halt height ${fork.height} before then.`;
  if (configChanges.length + config_edits.length > 0 || hooks.some(({ at }) => at === 'after_install')) return [set];
  return [
    set,
    'Nothing in the manifest removes the halt height, so the new binary may halt again. Add fork.halt_config, or a config change or an after_install hook that does.',
  ];
}
