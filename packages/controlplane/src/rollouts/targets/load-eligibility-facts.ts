import type { ActivationMode } from '@hoodcloud/domain/fork/staging';
import type { ComponentFacts, FailedVersion, NodeEligibilityFacts } from '@hoodcloud/domain/node/eligibility';
import { isReconnecting } from '@hoodcloud/domain/node/silence';
import { isSameVersion, type VersionScheme } from '@hoodcloud/domain/release/find/version-scheme';
import type { InstalledFrom } from '@hoodcloud/domain/release/target-artifact';
import type { BatchedNode } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { isOnline, silenceCountsFrom } from '../../nodes/liveness.ts';
import { loadPins } from '../../nodes/node-holds.ts';
import { loadUncrossedForks } from '../snapshot/load-uncrossed-forks.ts';
import { loadLeftBehind } from './earlier-components.ts';
import { loadTargetGroups, selectTargets, type TargetChoice, type TargetGroup } from './target-groups.ts';

/** A rollout, as far as the facts of its nodes depend on it. */
export interface FactsQuery extends TargetChoice {
  readonly id: string;
  readonly target_version: string;
  readonly activation?: ActivationMode;
  readonly start_at_height?: number | null;
}

/** What `evaluateEligibility` needs to know of a node, and what a plan shows of it. */
export interface TargetFacts extends NodeEligibilityFacts, BatchedNode {
  readonly name: string;
  /** Null when no version is recorded. */
  readonly version: string | null;
}

/**
 * Loads the facts of a rollout's target nodes, in the order of their names.
 * @param now epoch milliseconds by the database clock, which also timestamps the heartbeats
 */
export async function loadEligibilityFacts(
  db: Db,
  query: FactsQuery,
  now: number,
  scheme?: VersionScheme,
): Promise<TargetFacts[]> {
  const groups = await loadTargetGroups(db, query);
  if (groups.length === 0) return [];
  const leftBehind = await loadLeftBehind(db, query.id);
  const pinned = groups.flatMap((group) => (group.pinned ? group.ids : []));
  const pins = pinned.length === 0 ? null : await loadPins(db, query.binary_name, pinned);
  const failedVersions = await loadFailedVersions(db, query, scheme);
  const uncrossed = await loadEarlierForks(db, query);
  const clock = new Date(now);
  const countsFrom = await silenceCountsFrom(db, clock);
  const nodes = new Array<TargetFacts>(groups.reduce((count, { ids }) => count + ids.length, 0));
  for (const group of groups) {
    for (const [at, place] of group.places.entries()) {
      const nodeId = group.ids[at] ?? '';
      const lastHeartbeatAt = group.heartbeats_ms[at] ?? null;
      const online = isOnline(lastHeartbeatAt === null ? null : new Date(lastHeartbeatAt), clock);
      nodes[place] = {
        nodeId,
        name: group.names[at] ?? '',
        chainProfileId: group.chain_profile_id,
        nodeType: group.node_type,
        signs: group.signs || undefined,
        labels: group.labels[at] ?? {},
        version: group.binary_version,
        state: group.state,
        maintenanceOwner: group.maintenance_owner,
        isInAttempt: group.in_attempt,
        joined: group.joined,
        online,
        lastHeartbeatAt,
        reconnecting: isReconnecting({ online, lastHeartbeatAt }, countsFrom, now),
        quarantined: group.quarantined,
        removed: group.removed,
        pendingApproval: group.pending_approval,
        observeOnly: group.observe_only,
        platform: group.platform,
        capabilities: group.agent_capabilities,
        component: componentFacts(group, at),
        leftBehind: leftBehind.get(nodeId) ?? null,
        failedVersion: failedVersions.get(nodeId) ?? null,
        downAs: group.down_as ?? undefined,
        uncrossedFork: uncrossed.get(nodeId),
        pin: pins?.get(nodeId) ?? null,
      };
    }
  }
  return nodes;
}

/** By node: the first fork that it has yet to reach, unless the rollout is for that fork. */
async function loadEarlierForks(db: Db, query: FactsQuery): Promise<Map<string, TargetFacts['uncrossedFork']>> {
  const forks = new Map<string, TargetFacts['uncrossedFork']>();
  for (const { nodeId, rollout } of await loadUncrossedForks(db, query.chain_profile_id)) {
    const height = rollout.start_at_height ?? 0;
    const isEarlier = height + 1 < (query.start_at_height ?? Number.POSITIVE_INFINITY);
    if (isEarlier && rollout.binary_name === query.binary_name && !forks.has(nodeId))
      forks.set(nodeId, { height, rollout: rollout.id });
  }
  return forks;
}

/**
 * By node: the failure of its latest upgrade to this version in any other rollout. Config-only changes do not count,
 * nor do attempts that a duty, an unmatched probe or an outdated agent ended before the stop.
 */
async function loadFailedVersions(
  db: Db,
  query: FactsQuery,
  scheme?: VersionScheme,
): Promise<Map<string, FailedVersion>> {
  const tried = await db
    .selectFrom('rollouts')
    .select('target_version')
    .distinct()
    .where('chain_profile_id', '=', query.chain_profile_id)
    .where('binary_name', '=', query.binary_name)
    .execute();
  const versions = tried.map(({ target_version }) => target_version);
  const spellings = [
    query.target_version,
    ...versions.filter((one) => isSameVersion(one, query.target_version, scheme)),
  ];
  const rows = await db
    .selectFrom('rollout_nodes as n')
    .innerJoin('rollouts as r', 'r.id', 'n.rollout_id')
    .distinctOn('n.node_id')
    .select(['n.node_id', 'n.rollout_id', 'n.upgrade_outcome', 'n.upgrade_outcome_at'])
    .where('n.node_id', 'in', selectTargets(db, query).select('n.id'))
    .where('n.rollout_id', '!=', query.id)
    .where('r.binary_name', '=', query.binary_name)
    .where('r.target_version', 'in', spellings)
    .where((is) => is('n.previous_version', 'is', null).or('n.previous_version', 'not in', spellings))
    .where('n.upgrade_outcome_at', 'is not', null)
    .where('n.status_reason', 'is distinct from', 'other_component_failed')
    .where('n.error_code', 'is distinct from', 'still_on_duty')
    .where('n.error_code', 'is distinct from', 'probe_unmatched')
    .where('n.error_code', 'is distinct from', 'host_changed')
    .where('n.error_code', 'is distinct from', 'client_mismatch')
    .where('n.error_code', 'is distinct from', 'agent_outdated')
    .where('n.error_code', 'is distinct from', 'observe_only')
    .where('n.error_code', 'is distinct from', 'node_down')
    .where('n.error_code', 'is distinct from', 'duplicate_key')
    // A fork's release fails when it is installed early, and a node that is left out of its fork halts.
    .$if((query.activation ?? 'rollout') !== 'rollout', (select) => select.where('r.start_at_height', 'is not', null))
    // While the chain is still halted at the failed fork, another attempt cannot do any harm.
    .where(sql<boolean>`not exists (select 1 from chain_heights h where h.chain_profile_id = r.chain_profile_id
      and h.best_height <= r.start_at_height and h.grew_at < n.upgrade_outcome_at)`)
    .orderBy('n.node_id')
    .orderBy('n.upgrade_outcome_at', 'desc')
    .execute();
  return new Map(
    rows.flatMap(({ node_id, rollout_id, upgrade_outcome, upgrade_outcome_at }) =>
      upgrade_outcome === 'failed' && upgrade_outcome_at !== null
        ? [[node_id, { rolloutId: rollout_id, at: upgrade_outcome_at.getTime() }] as const]
        : [],
    ),
  );
}

/** By node; nodes without a record are absent. */
export async function loadInstalledFrom(
  db: Db,
  binaryName: string,
  nodeIds: readonly string[],
): Promise<Map<string, InstalledFrom>> {
  const rows = await db
    .selectFrom('node_config_state')
    .select(['node_id', 'binary_checksum', 'artifact_member', 'artifact_contents', 'installed_checksum'])
    .where('binary_name', '=', binaryName)
    .where('node_id', '=', sql<string>`any(${[...nodeIds]}::uuid[])`)
    .execute();
  return new Map(
    rows.map((row) => [
      row.node_id,
      {
        checksum: row.binary_checksum,
        member: row.artifact_member,
        contents: row.artifact_contents,
        installedChecksum: row.installed_checksum,
      },
    ]),
  );
}

function componentFacts(group: TargetGroup, at: number): ComponentFacts | null {
  if (group.runtime_type === null) return null;
  return {
    runtimeType: group.runtime_type,
    ...(group.artifact_kind === 'image' && { artifactKind: 'image' }),
    runningDigest: group.running_checksum,
    configHashes: group.config_checksums[at] ?? {},
  };
}
