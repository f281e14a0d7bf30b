import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { hasHalted } from '@hoodcloud/domain/fork/fork-position';
import { covers } from '@hoodcloud/domain/policy/policy-scope';
import type { QuorumFacts } from '@hoodcloud/domain/policy/quorum-facts';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { type ArtifactKind, isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { selectorText } from '@hoodcloud/domain/rollout/batching/batch-order';
import { certainRefusals } from '@hoodcloud/domain/rollout/validation/host-refusals';
import type { RuledArtifact } from '@hoodcloud/domain/rollout/validation/rollout-rule-input';
import { checkRolloutRules } from '@hoodcloud/domain/rollout/validation/rollout-rules';
import type { Db } from '../../db/database.ts';
import { uploadProblems } from '../../stored-files/upload-problems.ts';
import { countHostEdits } from '../release/release-spec.ts';
import { downloadsOf, fieldsOf, targetArtifacts } from '../release/target-artifacts.ts';
import type { ChainFiles } from '../snapshot/chain-facts.ts';
import { loadForkPositions } from '../snapshot/load-fork-positions.ts';
import { batchOrderOf } from '../store/batch-order-of.ts';
import type { ChainOwner } from '../store/chain-owner.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { crossedForkProblems } from './crossed-forks.ts';
import { claimProblems, haltHeightProblems } from './fork-checks.ts';
import { unacknowledgedShare } from './power-shares.ts';
import type { RolloutDraft } from './rollout-draft.ts';
import type { FleetSurvey, PlannedNode } from './survey-fleet.ts';

/** Every reason why the draft cannot become a rollout on this fleet. */
export async function findProblems(
  db: Db,
  { chains }: TargetSources,
  { draft, fleet, id }: { readonly draft: RolloutDraft; readonly fleet: FleetSurvey; readonly id: string },
): Promise<FieldError[]> {
  const { nodes, power } = fleet;
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible').map((node) => node.id);
  const artifactKind = await kindToRequire(db, draft);
  return [
    ...draft.problems,
    ...nodeProblems(draft.request, nodes),
    ...(await stageProblems(chains, draft)),
    ...canaryProblems(draft.request, nodes),
    ...fleet.sizeProblems,
    ...brokenRules({ ...draft, artifactKind }, nodes, fleet.claim === null ? fleet.activeOwner : null),
    ...claimProblems(fleet.claim),
    ...certainRefusals(
      { artifacts: ruledArtifacts(draft), artifactKind },
      draft.configChanges.map(({ path }) => path),
    ),
    ...(await uploadProblems(db, downloadsOf(targetArtifacts(draft.upgrade)))),
    ...haltHeightProblems(draft, fleet.configs),
    ...(await crossedForkProblems(db, draft, nodes)),
    ...(power === null ? [] : await quorumProblems(db, power, draft, eligible, id)),
  ];
}

/** A kind that neither the profile nor any node of the chain has is a mistake in the address. */
async function kindToRequire(
  db: Db,
  { artifactKind, expectedKind, request, upgrade }: RolloutDraft,
): Promise<ArtifactKind> {
  if (artifactKind === expectedKind || Object.keys(upgrade.artifacts ?? {}).some(isImageKey)) return artifactKind;
  const taker = await db
    .selectFrom('node_components as c')
    .innerJoin('nodes as n', 'n.id', 'c.node_id')
    .select('c.artifact_kind')
    .where('n.chain_profile_id', '=', request.chain_profile_id)
    .where('c.binary_name', '=', upgrade.binary_name)
    .where('c.artifact_kind', '=', artifactKind)
    .limit(1)
    .executeTakeFirst();
  return taker?.artifact_kind ?? expectedKind;
}

/** Nodes that a fork halts leave the quorum regardless of the rollout, so their share needs no acknowledgement. */
async function quorumProblems(
  db: Db,
  power: QuorumFacts,
  draft: RolloutDraft,
  eligible: readonly string[],
  id: string,
): Promise<FieldError[]> {
  if (draft.upgrade.fork !== undefined) return [];
  const { request, upgrade } = draft;
  const height = request.start_at_height ?? null;
  const positions = await loadForkPositions(
    db,
    { id, binary_name: upgrade.binary_name ?? '', start_at_height: height },
    eligible,
  );
  const voting = eligible.filter((nodeId) => {
    const position = positions.get(nodeId);
    return position === undefined || !hasHalted(position, { height, plan: null }, null);
  });
  return voting.length === 0 && eligible.length > 0 ? [] : unacknowledgedShare(power, request, voting);
}

function nodeProblems(request: CreateRolloutRequest, nodes: readonly PlannedNode[]): FieldError[] {
  const { node_ids: ids = [] } = request;
  const known = nodesAmong(nodes, ids);
  const problems: FieldError[] = [];
  for (const [index, id] of ids.entries()) {
    const node = known.get(id);
    const field = `node_ids.${index}`;
    if (!node) problems.push({ field, code: 'unknown_node', message: `There is no node ${id}.` });
    else if (node.chainProfileId !== request.chain_profile_id) {
      problems.push({ field, code: 'other_chain', message: `${node.name} belongs to ${node.chainProfileId}.` });
    }
  }
  return problems;
}

/** By id: the nodes that have one of these ids. */
function nodesAmong(nodes: readonly PlannedNode[], ids: readonly string[]): Map<string, PlannedNode> {
  const wanted = new Set(ids);
  return new Map(nodes.filter(({ id }) => wanted.has(id)).map((node) => [node.id, node]));
}

/** Reports requested canaries that are not eligible. */
function canaryProblems(request: CreateRolloutRequest, nodes: readonly PlannedNode[]): FieldError[] {
  const { canary_node_ids: ids = [], canary_selector: selector } = request;
  const known = nodesAmong(nodes, ids);
  const problems: FieldError[] = [];
  for (const [index, id] of ids.entries()) {
    const node = known.get(id);
    const field = `canary_node_ids.${index}`;
    if (!node) problems.push({ field, code: 'canary_not_in_rollout', message: `The rollout has no node ${id}.` });
    else if (node.eligibility.kind === 'skipped') {
      const message = `${node.name} can't be a canary: ${messageOf(node.eligibility.reason)}`;
      problems.push({ field, code: 'canary_ineligible', message });
    }
  }
  const fits = nodes.some(
    ({ scoped, eligibility }) => eligibility.kind === 'eligible' && covers(selector ?? {}, scoped),
  );
  if (selector === undefined || fits || nodes.length === 0) return problems;
  const message = `No eligible node matches ${selectorText(selector)}.`;
  return [...problems, { field: 'canary_selector', code: 'canary_selector_fits_none', message }];
}

/** The one version that all nodes have; null when there are several, none, or unknown ones. */
function commonVersion(nodes: readonly PlannedNode[]): string | null {
  const versions = new Set(nodes.map(({ version }) => version));
  const [only = null] = versions;
  return versions.size === 1 ? only : null;
}

function brokenRules(draft: RolloutDraft, nodes: readonly PlannedNode[], activeOwner: ChainOwner | null): FieldError[] {
  const { request, upgrade } = draft;
  const given = new Set(draft.problems.map(({ field }) => field));
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible').length;
  const broken = checkRolloutRules({
    artifactKind: draft.artifactKind,
    sourceVersion: request.source_version ?? commonVersion(nodes),
    targetVersion: upgrade.target_version ?? '',
    artifacts: ruledArtifacts(draft),
    configChangeCount: draft.configChanges.length + countHostEdits(upgrade),
    manifestContentHash: upgrade.manifest_content_hash,
    migrationType: upgrade.migration_type,
    isFork: upgrade.fork !== undefined,
    recoveryPlan: upgrade.recovery_plan,
    acknowledgeStateRisk: request.acknowledge_state_risk,
    activeRolloutId: activeOwner?.id ?? null,
    strategy: request.strategy,
    order: batchOrderOf(request),
    batchSize: request.batch_size,
    canarySize: request.canary_size,
    failureThreshold: request.failure_threshold,
    maxFailures: request.max_failures ?? null,
    minAttempted: request.min_attempted,
    maxInFlight: request.max_in_flight ?? null,
    healthWaitMs: draft.healthWaitMs,
    // A single node leaves nothing for a canary to protect, yet a breaking migration requires that strategy.
    eligibleNodes: eligible > 1 ? eligible : null,
  });
  return broken
    .filter(({ field }) => !given.has(field))
    .map(({ rule, code, field, message }) => ({ rule, code, field, message }));
}

function ruledArtifacts({ upgrade }: RolloutDraft): RuledArtifact[] {
  return fieldsOf(targetArtifacts(upgrade)).map(({ field, artifact }) => ({ field, ...artifact }));
}

/** Validates the staging and activation options, and returns all errors at once. */
async function stageProblems(chains: ChainFiles, { request, upgrade }: RolloutDraft): Promise<FieldError[]> {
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
