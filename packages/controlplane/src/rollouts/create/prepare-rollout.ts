import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { hasHalted } from '@hoodcloud/domain/fork/fork-position';
import type { Eligibility } from '@hoodcloud/domain/node/eligibility';
import { covers, type ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { selectorText } from '@hoodcloud/domain/rollout/batching/batch-order';
import { checkRolloutRules } from '@hoodcloud/domain/rollout/validation/rollout-rules';
import type { TemplateRenderer } from '../../config-rendering/render-configs.ts';
import type { Db } from '../../db/database.ts';
import { databaseNow } from '../../db/database-clock.ts';
import { isOnline } from '../../nodes/liveness.ts';
import type { ProbeArtifact } from '../release/artifact-probe.ts';
import { countHostEdits } from '../release/release-spec.ts';
import { fieldsOf, targetArtifacts } from '../release/target-artifacts.ts';
import type { RenderedConfig } from '../snapshot/chain-facts.ts';
import { loadForkPositions } from '../snapshot/load-fork-positions.ts';
import { batchOrderOf } from '../store/batch-order-of.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { evaluateTargets, selectTargets, type TargetSources, type TargetSpec } from '../targets/evaluate-targets.ts';
import { LargestConfigs } from './config-size.ts';
import { haltHeightProblems } from './fork-request.ts';
import { type ChainPower, loadChainPower, unacknowledgedShare } from './power-shares.ts';
import { draftRollout, type RolloutDraft, type RolloutFiles } from './rollout-draft.ts';
import { isKnownFork, stageProblems } from './stage-problems.ts';

export interface RolloutSources {
  readonly files: RolloutFiles;
  readonly targets: TargetSources;
  /** Needed only for plans. */
  readonly plans: {
    readonly renderer: TemplateRenderer;
    readonly probeArtifact: ProbeArtifact;
    /** How long a plan waits for the hosts' answers, if not the default. */
    readonly hostWaitMs?: number;
  };
}

/** The current state of a node that the request targets. */
export interface PlannedNode {
  readonly id: string;
  readonly name: string;
  readonly online: boolean;
  readonly chainProfileId: string;
  /** Null when no version is recorded. */
  readonly version: string | null;
  readonly scoped: ScopedNode;
  readonly eligibility: Eligibility;
}

export interface ChainOwner {
  readonly type: 'rollout' | 'rollout_group';
  readonly id: string;
}

/** Everything that creating, planning and a dry run need to know. */
export interface PreparedRollout {
  readonly draft: RolloutDraft;
  readonly nodes: readonly PlannedNode[];
  /** By node id: the config files as they would be written. */
  readonly configs: ReadonlyMap<string, readonly RenderedConfig[]>;
  readonly activeOwner: ChainOwner | null;
  /** Null when the chain has no quorum guard. */
  readonly power: ChainPower | null;
  /** All rule violations and other validation errors. */
  readonly violations: readonly FieldError[];
}

/**
 * Resolves and validates a requested rollout without changing anything.
 * @param id the id it would have; it seeds the choice of canaries
 * @throws ConfigFileNotFoundError, FileFormatError, TemplateError when a config cannot be rendered for a node
 */
export async function prepareRollout(
  db: Db,
  sources: RolloutSources,
  body: CreateRolloutBody,
  id: string,
): Promise<PreparedRollout> {
  const draft = await draftRollout(sources.files, body);
  const { request } = draft;
  const largest = new LargestConfigs();
  const targets = { ...sources.targets, renderConfigs: largest.watching(sources.targets.renderConfigs) };
  const nodes = await plannedNodes(db, targets, draft, id);
  const activeOwner = await ownerOf(db, request.chain_profile_id);
  const power = await loadChainPower(db, sources.targets.chains, request.chain_profile_id);
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible').map((node) => node.id);
  const violations = [
    ...draft.problems,
    ...nodeProblems(request, nodes),
    ...(await stageProblems(sources.targets.chains, draft)),
    ...canaryProblems(request, nodes),
    ...largest.problems(draft.configChanges.length),
    ...brokenRules(draft, nodes, activeOwner),
    ...haltHeightProblems(draft, largest.all),
    ...(power === null ? [] : await quorumProblems(db, power, draft, eligible, id)),
  ];
  return { draft, nodes, configs: largest.all, activeOwner, power, violations };
}

/** Nodes that a fork halts leave the quorum regardless of the rollout, so their share needs no acknowledgement. */
async function quorumProblems(
  db: Db,
  power: ChainPower,
  draft: RolloutDraft,
  eligible: readonly string[],
  id: string,
): Promise<FieldError[]> {
  if (isKnownFork(draft)) return [];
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

/** The rollout or group that the chain belongs to now. */
export async function ownerOf(db: Db, chainProfileId: string): Promise<ChainOwner | null> {
  const row = await db
    .selectFrom('active_chains')
    .select(['owner_type as type', 'owner_id as id'])
    .where('chain_profile_id', '=', chainProfileId)
    .executeTakeFirst();
  return row ?? null;
}

async function plannedNodes(db: Db, sources: TargetSources, draft: RolloutDraft, id: string): Promise<PlannedNode[]> {
  if (draft.upgrade.binary_name === null) return [];
  const spec = targetSpecOf(draft, id);
  const now = await databaseNow(db);
  const rows = await nodeFacts(db, spec);
  const nodeIds = rows.map((row) => row.id);
  const judged = await named(db, await evaluateTargets(db, sources, spec, nodeIds, now));
  return rows.flatMap((row) => {
    const eligibility = judged.get(row.id);
    if (!eligibility) return [];
    const online = isOnline(row.last_heartbeat_at, new Date(now));
    return [
      {
        id: row.id,
        name: row.name,
        chainProfileId: row.chain_profile_id,
        version: row.binary_version,
        scoped: {
          chainProfileId: row.chain_profile_id,
          nodeType: row.node_type,
          labels: row.labels as ScopedNode['labels'],
        },
        online,
        eligibility,
      },
    ];
  });
}

/** Replaces node ids with names in the skip reasons, which operators read. */
async function named(db: Db, judged: ReadonlyMap<string, Eligibility>): Promise<Map<string, Eligibility>> {
  const all = [...judged];
  const skipped = all.flatMap(([, one]) => (one.kind === 'skipped' ? [one.reason] : []));
  const reasons = (await nameNodesIn(db, skipped)).values();
  return new Map(
    all.map(([id, one]): [string, Eligibility] => {
      if (one.kind === 'eligible') return [id, one];
      const { value: reason = one.reason } = reasons.next();
      return [id, { ...one, reason }];
    }),
  );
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
    config_changes: configChanges,
    node_ids: request.node_ids ?? null,
  };
}

function nodeFacts(db: Db, spec: TargetSpec) {
  return selectTargets(db, spec)
    .leftJoin('node_config_state as s', (join) =>
      join.onRef('s.node_id', '=', 'n.id').on('s.binary_name', '=', spec.binary_name),
    )
    .select([
      'n.id',
      'n.name',
      'n.chain_profile_id',
      'n.node_type',
      'n.labels',
      'n.last_heartbeat_at',
      's.binary_version',
    ])
    .orderBy('n.name')
    .execute();
}

function nodeProblems(request: CreateRolloutRequest, nodes: readonly PlannedNode[]): FieldError[] {
  const known = new Map(nodes.map((node) => [node.id, node]));
  const problems: FieldError[] = [];
  for (const [index, id] of (request.node_ids ?? []).entries()) {
    const node = known.get(id);
    const field = `node_ids.${index}`;
    if (!node) problems.push({ field, code: 'unknown_node', message: `There is no node ${id}.` });
    else if (node.chainProfileId !== request.chain_profile_id) {
      problems.push({ field, code: 'other_chain', message: `${node.name} belongs to ${node.chainProfileId}.` });
    }
  }
  return problems;
}

/** Reports requested canaries that are not eligible. */
function canaryProblems(request: CreateRolloutRequest, nodes: readonly PlannedNode[]): FieldError[] {
  const { canary_node_ids: ids = [], canary_selector: selector } = request;
  const known = new Map(nodes.map((node) => [node.id, node]));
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
    artifacts: fieldsOf(targetArtifacts(upgrade)).map(({ field, artifact }) => ({ field, ...artifact })),
    configChangeCount: draft.configChanges.length + countHostEdits(upgrade),
    manifestContentHash: upgrade.manifest_content_hash,
    migrationType: upgrade.migration_type,
    isFork: isKnownFork(draft),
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
