import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { ChainClaim } from '@hoodcloud/domain/fork/chain-claim';
import type { Eligibility } from '@hoodcloud/domain/node/eligibility';
import type { QuorumFacts } from '@hoodcloud/domain/policy/quorum-facts';
import type { BatchedNode } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { type Db, databaseNow } from '../../db/database.ts';
import { loadQuorum } from '../../policies/load-quorum.ts';
import { loadClaim } from '../claim/claim-chain.ts';
import type { RenderedConfig } from '../snapshot/chain-facts.ts';
import { type ChainOwner, ownerOf } from '../store/chain-owner.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { evaluateAllTargets, type TargetSources, type TargetSpec } from '../targets/evaluate-targets.ts';
import { LargestConfigs } from './config-size.ts';
import { claimantOfDraft, type RolloutDraft } from './rollout-draft.ts';

/** The current state of a node that the request targets. */
export interface PlannedNode {
  readonly id: string;
  readonly name: string;
  readonly online: boolean;
  readonly chainProfileId: string;
  /** Null when no version is recorded. */
  readonly version: string | null;
  readonly scoped: BatchedNode;
  readonly eligibility: Eligibility;
}

/** The fleet as a draft finds it. */
export interface FleetSurvey {
  readonly nodes: readonly PlannedNode[];
  /** By node id: the config files as they would be written. */
  readonly configs: ReadonlyMap<string, readonly RenderedConfig[]>;
  /** Errors for config files that are too large to send. */
  readonly sizeProblems: readonly FieldError[];
  readonly activeOwner: ChainOwner | null;
  /** Set if the chain's owner is an armed rollout, which may yield it. */
  readonly claim: ChainClaim | null;
  /** Null when the chain has no quorum guard. */
  readonly power: QuorumFacts | null;
}

/**
 * Evaluates the nodes that a draft targets, and renders their config files.
 * @throws TemplateError when a config cannot be rendered for a node
 */
export async function surveyFleet(
  db: Db,
  sources: TargetSources,
  draft: RolloutDraft,
  id: string,
): Promise<FleetSurvey> {
  const chain = draft.request.chain_profile_id;
  const largest = new LargestConfigs();
  const nodes = await plannedNodes(
    db,
    { ...sources, renderConfigs: largest.watching(sources.renderConfigs) },
    draft,
    id,
  );
  return {
    nodes,
    configs: largest.all,
    sizeProblems: largest.problems(draft.configChanges.length),
    activeOwner: await ownerOf(db, chain),
    claim: await loadClaim(db, chain, claimantOfDraft(draft, nodes)),
    power: await loadQuorum(db, sources.chains, chain, new Date()),
  };
}

async function plannedNodes(db: Db, sources: TargetSources, draft: RolloutDraft, id: string): Promise<PlannedNode[]> {
  if (draft.upgrade.binary_name === null) return [];
  const evaluated = await evaluateAllTargets(db, sources, targetSpecOf(draft, id), await databaseNow(db));
  const skipped = evaluated.flatMap(({ eligibility }) => (eligibility.kind === 'skipped' ? [eligibility.reason] : []));
  // Operators read the reasons, so they name nodes instead of giving ids.
  const named = (await nameNodesIn(db, skipped)).values();
  return evaluated.map(({ facts, eligibility }) => ({
    id: facts.nodeId,
    name: facts.name,
    chainProfileId: facts.chainProfileId,
    version: facts.version,
    scoped: {
      chainProfileId: facts.chainProfileId,
      nodeType: facts.nodeType,
      signs: facts.signs,
      labels: facts.labels,
      state: facts.state,
      downAs: facts.downAs,
    },
    online: facts.online,
    eligibility:
      eligibility.kind === 'skipped'
        ? { kind: 'skipped', reason: named.next().value ?? eligibility.reason }
        : eligibility,
  }));
}

/**
 * The nodes and target of a draft.
 * @param id of the rollout, or of the group it would be part of
 */
export function targetSpecOf(
  { request, upgrade, configChanges }: Pick<RolloutDraft, 'request' | 'upgrade' | 'configChanges'>,
  id: string,
): TargetSpec {
  return {
    id,
    chain_profile_id: request.chain_profile_id,
    node_type: request.node_type,
    node_types: request.node_types,
    binary_name: upgrade.binary_name ?? '',
    target_version: upgrade.target_version ?? '',
    target_binary_url: upgrade.target_binary_url,
    target_binary_checksum: upgrade.target_binary_checksum,
    target_artifact_member: upgrade.target_artifact_member,
    target_artifact_signature: upgrade.target_artifact_signature,
    artifacts: upgrade.artifacts,
    release_spec: upgrade.release_spec,
    hooks: upgrade.hooks,
    offline_policy: request.offline_policy,
    retry_failed: request.retry_failed,
    activation: request.activation,
    start_at_height: request.start_at_height ?? null,
    config_changes: configChanges,
    node_ids: request.node_ids ?? null,
  };
}
