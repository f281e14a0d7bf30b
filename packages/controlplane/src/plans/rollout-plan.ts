import { randomUUID } from 'node:crypto';
import type { PlanHookView, RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { CreateRolloutBody, CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { estimateRollout } from '@hoodcloud/domain/plan/plan-estimate';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { rollbackTier } from '@hoodcloud/domain/release/rollback-risk';
import { namedBatchText, selectorText, UNNAMED_BATCH } from '@hoodcloud/domain/rollout/batching/batch-order';
import { type BatchPlanInput, type BatchSource, plannedBatches } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { isDrainHook, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { Db } from '../db/database.ts';
import { reasonView } from '../http/views.ts';
import { powerShares } from '../rollouts/create/power-shares.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../rollouts/create/survey-fleet.ts';
import { findDowngrades } from '../rollouts/release/downgrades.ts';
import { releaseSpecOf } from '../rollouts/release/release-spec.ts';
import { batchOrderOf } from '../rollouts/store/batch-order-of.ts';
import { artifactChecks } from './artifact-checks.ts';
import { checkpointWarnings } from './checkpoint-warnings.ts';
import { configDiffs } from './config-diffs.ts';
import { checkHosts } from './hosts/check-hosts.ts';
import { withHostDiffs } from './hosts/host-diffs.ts';
import { knownAs } from './known-as.ts';
import { pastUpgrades, planSchedule } from './plan-schedule.ts';
import { planShares } from './plan-shares.ts';
import { planWarnings } from './plan-warnings.ts';
import { loadUnknownSigning } from './validator-warnings.ts';

export interface PlanOptions {
  /** The caller may create rollouts, so URLs given in the request are probed too. */
  readonly mayCreate: boolean;
  /** The rollout's id, if already known. The canaries shown are then the ones that it will pick. */
  readonly id?: string;
  /** The nodes to form batches of, if other components change on more hosts than this one. */
  readonly hosts?: PreparedRollout['nodes'];
}

/** What a rollout would do and every rule it breaks; changes nothing. Without an id, the canaries are only a sample. */
export async function planRollout(
  db: Db,
  sources: RolloutSources,
  request: CreateRolloutBody,
  options: PlanOptions,
): Promise<RolloutPlanView> {
  const prepared = await prepareRollout(db, sources, request, options.id ?? randomUUID());
  return planView(db, sources, prepared, options);
}

/** The API view of a prepared rollout. */
export async function planView(
  db: Db,
  sources: RolloutSources,
  prepared: PreparedRollout,
  { mayCreate, id, hosts: batched }: PlanOptions,
): Promise<RolloutPlanView> {
  const { plans } = sources;
  const { draft, nodes, violations } = prepared;
  const { request, upgrade } = draft;
  const eligible = nodes.filter(({ eligibility }) => eligibility.kind === 'eligible');
  const own = new Map(eligible.map((node) => [node.id, node]));
  const planned = batches(request, batched?.map((host) => own.get(host.id) ?? host) ?? eligible, id ?? 'plan')
    .map((batch) => ({ ...batch, nodes: batch.nodes.filter(({ node_id }) => own.has(node_id)) }))
    .filter((batch) => batch.nodes.length > 0);
  const [hosts, checks, diffs, estimate, shares, schedule] = await Promise.all([
    checkHosts(db, sources, prepared, mayCreate),
    artifactChecks(db, plans.probeArtifact, draft, mayCreate),
    configDiffs(db, plans.renderer, prepared),
    estimateOf(db, prepared, planned),
    planShares(db, draft, planned),
    planSchedule(
      db,
      request,
      {
        first: planned[0]?.nodes.map(({ node_id }) => node_id) ?? [],
        all: new Map(eligible.map(({ id, scoped }) => [id, scoped])),
      },
      new Date(),
    ),
  ]);
  const running = sourcesOf(eligible).flatMap(({ version }) => version ?? []);
  const downgrades = await findDowngrades(db, sources.files, { ...request, ...upgrade }, running);
  const otherNames = await knownAs(db, draft, [...own.keys()]);
  const unknownSigning = upgrade.binary_name === AGENT_BINARY_NAME ? [] : await loadUnknownSigning(db, [...own.keys()]);
  const view = {
    chain_profile_id: request.chain_profile_id,
    binary_name: upgrade.binary_name,
    target_version: upgrade.target_version,
    target_binary_url: upgrade.target_binary_url,
    target_binary_checksum: upgrade.target_binary_checksum || null,
    artifacts: (upgrade.artifacts ?? null) as RolloutPlanView['artifacts'],
    ...(upgrade.fork && { fork: upgrade.fork }),
    migration_type: upgrade.migration_type,
    rollback_tier: rollbackTier(upgrade.migration_type).tier,
    manifest_content_hash: upgrade.manifest_content_hash,
    config_paths: [...draft.configChanges, ...(releaseSpecOf(upgrade).config_edits ?? [])].map(({ path }) => path),
    hooks: upgrade.hooks.map((hook) => hookView({ ...hook, drains: isDrainHook(hook, upgrade.hooks) })),
    config_diffs: withHostDiffs(diffs, hosts.diffs),
    host_checks: hosts.view,
    artifact_checks: checks,
    estimate,
    shares: [...shares, ...powerShares(prepared.power, request, planned)],
    schedule,
    batches: planned,
    ineligible: nodes.flatMap(({ id, name, eligibility }) =>
      eligibility.kind === 'skipped' ? [{ node_id: id, node_name: name, reason: reasonView(eligibility.reason) }] : [],
    ),
    sources: sourcesOf(eligible),
    ...(downgrades.length > 0 && { downgrades }),
    ...(otherNames.length > 0 && { known_as: otherNames }),
    ...(unknownSigning.length > 0 && { unknown_signing: unknownSigning }),
    failures_allowed: failuresAllowed(request, eligible.length),
    violations: [...violations],
  };
  const warnings = await planWarnings(db, prepared, view, id === undefined);
  return { ...view, warnings: [...(await checkpointWarnings(db, sources, prepared)), ...warnings] };
}

export function hookView(hook: VendorHook): PlanHookView {
  const { name, at, command, timeoutMs, undo, askAgain, acceptedExitCodes, beacon } = hook;
  return {
    name,
    at,
    command: [...command],
    timeout_ms: timeoutMs,
    ...(hook.drains && { drains: true }),
    undo: undo === null ? null : [...undo],
    ...(acceptedExitCodes && { accepted_exit_codes: [...acceptedExitCodes] }),
    ...(askAgain && { ask_again: { exit_codes: [...askAgain.exitCodes], longest_wait_ms: askAgain.longestWaitMs } }),
    ...(beacon && {
      beacon: {
        margin_ms: beacon.marginMs,
        sync_committee: beacon.syncCommittee,
        then_proceed: askAgain?.thenProceed ?? false,
      },
    }),
  };
}

async function estimateOf(
  db: Db,
  { draft }: PreparedRollout,
  planned: RolloutPlanView['batches'],
): Promise<RolloutPlanView['estimate']> {
  const { request, upgrade, healthWaitMs } = draft;
  const past = await pastUpgrades(db, request.chain_profile_id, upgrade.binary_name ?? '');
  if (!past) return { past_upgrades: 0, node_ms: null, downtime_ms: null, rollout_ms: null };
  const { nodeMs, rolloutMs } = estimateRollout({
    strategy: request.strategy,
    batchSizes: planned.map(({ nodes }) => nodes.length),
    maxInFlight: request.max_in_flight ?? null,
    healthWaitMs,
    skipValidation: request.skip_validation,
    past,
  });
  return { past_upgrades: past.upgrades, node_ms: nodeMs, downtime_ms: past.downtimeMs, rollout_ms: rolloutMs };
}

function batches(
  request: CreateRolloutRequest,
  eligible: readonly PlannedNode[],
  seed: string,
): RolloutPlanView['batches'] {
  const byId = new Map(eligible.map((node) => [node.id, node]));
  const isMixed = new Set(eligible.map(({ scoped }) => scoped.nodeType)).size > 1;
  const typeOf = (ids: readonly string[]): string | null =>
    isMixed
      ? selectorText({ node_types: [...new Set(ids.flatMap((id) => byId.get(id)?.scoped.nodeType ?? []))] })
      : null;
  return plannedBatches(planInput(request, eligible, seed)).map(({ source, nodeIds }, index) => ({
    index,
    canary: source.kind === 'canary',
    of: batchOf(request, source) ?? typeOf(nodeIds),
    nodes: nodeIds.flatMap((id) => {
      const node = byId.get(id);
      if (!node) return [];
      return [{ node_id: id, node_name: node.name, source_version: node.version, online: node.online }];
    }),
  }));
}

function planInput(request: CreateRolloutRequest, eligible: readonly PlannedNode[], seed: string): BatchPlanInput {
  const { strategy, batch_size: batchSize, canary_size: canarySize } = request;
  const facts = new Map(eligible.map(({ id, scoped }) => [id, scoped]));
  const order = { order: batchOrderOf(request), nodeTypes: nodeTypesOf(request) };
  return { strategy, batchSize, canarySize, seed, nodes: [...facts.keys()], facts, ...order };
}

/** Describes which nodes a batch selects, when the request defines batches. */
function batchOf({ batches: named, canary_selector }: CreateRolloutRequest, source: BatchSource): string | null {
  if (source.kind === 'canary') return canary_selector === undefined ? null : selectorText(canary_selector);
  if (named === undefined) return null;
  const batch = source.kind === 'named' ? named[source.position] : undefined;
  return batch === undefined ? UNNAMED_BATCH : namedBatchText(batch);
}

function sourcesOf(nodes: readonly PlannedNode[]): RolloutPlanView['sources'] {
  const counts = new Map<string | null, number>();
  for (const { version } of nodes) counts.set(version, (counts.get(version) ?? 0) + 1);
  return [...counts].map(([version, count]) => ({ version, nodes: count }));
}

/** How many failures are allowed once all nodes have been attempted; null means no limit. */
function failuresAllowed(request: CreateRolloutRequest, eligible: number): number | null {
  if (request.force_continue) return null;
  const byRatio = Math.floor(request.failure_threshold * eligible + 1e-9);
  return Math.min(byRatio, request.max_failures ?? byRatio);
}
