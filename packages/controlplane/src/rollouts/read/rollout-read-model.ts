import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutBatchesView } from '@hoodcloud/contracts/http/rollout-node-views';
import { optionsOf } from '@hoodcloud/contracts/http/rollout-options';
import {
  type RolloutDetail,
  type RolloutView,
  type rolloutListQuerySchema,
  rolloutSchema,
} from '@hoodcloud/contracts/http/rollout-views';
import { explainRollout } from '@hoodcloud/domain/explain/explain-rollout';
import { nodeTypeFields, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { sourceRefusal } from '@hoodcloud/domain/release/find/upgrade-path';
import { isSameVersion, type VersionScheme } from '@hoodcloud/domain/release/find/version-scheme';
import { batchRanges } from '@hoodcloud/domain/rollout/batching/batch-ranges';
import { countedFailures } from '@hoodcloud/domain/rollout/decide/failure-threshold';
import { afterDecision } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import { isForced } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import { sql } from 'kysely';
import type { z } from 'zod';
import { configChangeView, parseConfigChanges } from '../../config-rendering/stored-config-change.ts';
import type { Db } from '../../db/database.ts';
import { newestFirst } from '../../http/page-cursor.ts';
import { notFound, orNotFound } from '../../http/problem-error.ts';
import { reasonView, shownColumns, storedReason, waitingView } from '../../http/views.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import type { ManifestReader } from '../../manifests/manifest-reader.ts';
import { findDowngrades } from '../release/downgrades.ts';
import { releaseSpecOf } from '../release/release-spec.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { storedBatchOrder } from '../store/batch-order-of.ts';
import { nameNodesIn, nameNodesOf } from '../store/name-nodes.ts';
import { newerRolloutOf } from '../store/newer-rollouts.ts';
import { overdueStops } from '../store/overdue-stops.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { selectTargets } from '../targets/target-groups.ts';
import { findForkProgress } from './fork-progress.ts';
import { legalControls, oneSilentNode } from './legal-controls.ts';
import { type OutcomeRow, outcomeFacts, rolloutConditionViews, selectOutcomes } from './outcome-facts.ts';

type RolloutFilter = z.infer<typeof rolloutListQuerySchema>;

export interface RolloutReadSources {
  readonly chains: ChainLimits & Pick<ChainFiles, 'versionScheme'>;
  readonly manifests: Pick<ManifestReader, 'contentHash' | 'list'>;
}

/** One page of rollouts, newest first. */
export async function listRollouts(db: Db, filter: RolloutFilter): Promise<Page<RolloutView>> {
  let select = selectOutcomes(db);
  if (filter.chain_profile_id) select = select.where('chain_profile_id', '=', filter.chain_profile_id);
  if (filter.status) select = select.where('status', '=', filter.status);
  return newestFirst(select, 'rollouts', filter, rolloutView, 'asc');
}

/** One rollout in full; null when there is none. */
export async function findRollout(db: Db, sources: RolloutReadSources, id: string): Promise<RolloutDetail | null> {
  const row = await selectOutcomes(db).where('id', '=', id).executeTakeFirst();
  if (!row) return null;
  const now = new Date();
  const snapshot = await loadRolloutSnapshot(db, id, sources.chains, now, { asked: await oneSilentNode(db, id, now) });
  if (!snapshot) return null;
  const newer = { rollout: await newerRolloutOf(db, id), node: null };
  const controls = effectiveControls(snapshot.controls);
  const failures = countedFailures(snapshot, controls.resume);
  const stored = outcomeFacts(row);
  const stops = snapshot.nodes.some(({ phase }) => phase === 'ROLLBACKING') ? await overdueStops(db, id) : [];
  const { reasons, decision } = explainRollout(snapshot, stored.statusReason, now.getTime());
  const why = await nameNodesIn(db, reasons);
  if (row.status === 'completed' && stored.regression) why.push(stored.regression);
  const scheme = await sources.chains.versionScheme(row.chain_profile_id, row.binary_name);
  const versions = await loadSourceVersions(db, row, scheme);
  return {
    ...rolloutView(row),
    conditions: rolloutConditionViews(afterDecision(stored, await nameNodesOf(db, decision))),
    why: [...stops.map(({ nodeName }) => reason('stop_timed_out', { node: nodeName })), ...why].map(reasonView),
    in_flight_nodes: snapshot.nodes.filter(({ status }) => isInFlight(status)).length,
    attempted_nodes: failures.attempted,
    counted_failures: failures.failed,
    threshold_ignored: isForced({ snapshot, controls }),
    legal_controls: legalControls(snapshot, newer),
    manifest_drift: await manifestDrift(sources, row),
    source_versions: versions,
    ...(row.status === 'pending' && { downgrades: await findDowngrades(db, sources, row, versions) }),
    fork: await findForkProgress(db, sources.chains, row, snapshot, now),
  };
}

async function manifestDrift(
  { manifests }: RolloutReadSources,
  row: RolloutRow,
): Promise<RolloutDetail['manifest_drift']> {
  if (row.upgrade_id === null) return null;
  const now = await manifests.contentHash(row.chain_profile_id, row.upgrade_id);
  if (now === null) return 'missing';
  return now === row.manifest_content_hash ? 'unchanged' : 'changed';
}

/** A rollout's row as the API shows it. */
export function rolloutView(row: OutcomeRow): RolloutView {
  // A single type is shown as `node_type` alone.
  const { node_types: _, ...columns } = row;
  return {
    ...shownColumns(rolloutSchema, columns),
    ...nodeTypeFields(nodeTypesOf(row)),
    artifacts: (row.artifacts ?? null) as RolloutView['artifacts'],
    ...optionsOf(row),
    batch_order: storedBatchOrder(row.batch_order),
    failure_classes: row.failure_classes as RolloutView['failure_classes'],
    windows: row.windows as RolloutView['windows'],
    config_changes: parseConfigChanges(row.config_changes).map(configChangeView),
    status_reason: storedReason(row.status_reason, row.status_reason_params),
    conditions: rolloutConditionViews(outcomeFacts(row)),
    waiting: waitingView(row.last_decision),
  };
}

/** @throws ProblemError 404 */
export async function rolloutById(db: Db, reads: RolloutReadSources, id: string): Promise<RolloutDetail> {
  const rollout = await findRollout(db, reads, id);
  if (!rollout) throw notFound('rollout', id);
  return rollout;
}

/** @throws ProblemError 404 */
export async function requireRollout(db: Db, id: string): Promise<void> {
  orNotFound(await db.selectFrom('rollouts').select('id').where('id', '=', id).executeTakeFirst(), 'rollout', id);
}

/** The versions that a rollout's nodes ran before it, oldest first. Until it has nodes, those that its targets run. */
async function loadSourceVersions(db: Db, rollout: RolloutRow, scheme?: VersionScheme): Promise<string[]> {
  const rows =
    rollout.targets_resolved_at === null
      ? await db
          .selectFrom('node_config_state')
          .select('binary_version as version')
          .distinct()
          .where('node_id', 'in', selectTargets(db, rollout).select('n.id'))
          .where('binary_name', '=', rollout.binary_name)
          .execute()
      : await db
          .selectFrom('rollout_nodes')
          .select('previous_version as version')
          .distinct()
          .where('rollout_id', '=', rollout.id)
          .where('status', '<>', 'skipped')
          .execute();
  const rules = releaseSpecOf(rollout).source_rules ?? [];
  return rows
    .flatMap(({ version }) => version ?? [])
    .filter(
      (version) => rollout.targets_resolved_at !== null || !isSameVersion(version, rollout.target_version, scheme),
    )
    .filter((version) => rules.every((rule) => sourceRefusal(version, rule) === null))
    .sort((a, b) => compareVersions(a, b, scheme) ?? a.localeCompare(b));
}

/** How many nodes of each batch have which status; the nodes themselves are not read. */
export async function findRolloutBatches(db: Db, rolloutId: string): Promise<RolloutBatchesView> {
  const counts = await db
    .selectFrom('rollout_nodes')
    .select(['batch_index as batch', 'status', sql<number>`count(*)::int`.as('nodes')])
    .where('rollout_id', '=', rolloutId)
    .groupBy(['batch_index', 'status'])
    .execute();
  return {
    items: batchRanges(counts).map(({ first, last, nodes, counts }) => ({
      first_batch: first,
      last_batch: last,
      nodes,
      counts: counts.map((count) => ({ ...count })),
    })),
  };
}
