import type {
  ComponentFacts,
  ConfigHashes,
  FailedVersion,
  NodeEligibilityFacts,
} from '@hoodcloud/domain/node/eligibility';
import { isReconnecting } from '@hoodcloud/domain/node/silence';
import type { InstalledFrom } from '@hoodcloud/domain/release/target-artifact';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { isOnline, silenceCountsFrom } from '../../nodes/liveness.ts';
import { loadPins } from '../../nodes/node-holds.ts';

/**
 * Loads the node facts that `evaluateEligibility` needs for a rollout of one component.
 * @param now epoch milliseconds by the database clock, which also timestamps the heartbeats
 */
export async function loadEligibilityFacts(
  db: Db,
  query: {
    readonly rolloutId: string;
    readonly binaryName: string;
    readonly targetVersion: string;
    readonly nodeIds: readonly string[];
    readonly now: number;
  },
): Promise<Map<string, NodeEligibilityFacts>> {
  if (query.nodeIds.length === 0) return new Map();
  const failedBefore = await loadFailedBefore(db, query.rolloutId);
  const rows = await db
    .selectFrom('nodes as n')
    .leftJoin('node_components as c', (join) =>
      join.onRef('c.node_id', '=', 'n.id').on('c.binary_name', '=', query.binaryName),
    )
    .select([
      'n.id',
      'n.node_type',
      'n.state',
      'n.maintenance_owner',
      'n.last_heartbeat_at',
      'n.platform',
      'n.agent_capabilities',
      'n.removed_at',
      'n.pending_approval',
      'n.observe_only',
      'c.runtime_type',
      'c.running_checksum',
      'c.config_checksums',
      sql<boolean>`n.joined_at is not null`.as('joined'),
      sql<boolean>`n.quarantined_at is not null`.as('quarantined'),
    ])
    .where('n.id', '=', sql<string>`any(${[...query.nodeIds]}::uuid[])`)
    .execute();
  const pins = await loadPins(db, query.binaryName, query.nodeIds);
  const failedVersions = await loadFailedVersions(db, query);
  const now = new Date(query.now);
  const countsFrom = await silenceCountsFrom(db, now);
  return new Map(
    rows.map((row): [string, NodeEligibilityFacts] => {
      const heartbeats = {
        online: isOnline(row.last_heartbeat_at, now),
        lastHeartbeatAt: row.last_heartbeat_at?.getTime() ?? null,
      };
      const facts = {
        nodeId: row.id,
        nodeType: row.node_type,
        state: row.state,
        maintenanceOwner: row.maintenance_owner,
        joined: row.joined,
        ...heartbeats,
        reconnecting: isReconnecting(heartbeats, countsFrom, query.now),
        quarantined: row.quarantined,
        removed: row.removed_at !== null,
        pendingApproval: row.pending_approval,
        observeOnly: row.observe_only,
        platform: row.platform,
        capabilities: row.agent_capabilities,
        component: componentFacts(row),
        failedBefore: failedBefore.get(row.id) ?? null,
        failedVersion: failedVersions.get(row.id) ?? null,
        pin: pins.get(row.id) ?? null,
      };
      return [row.id, facts];
    }),
  );
}

/** By node: the earlier component of the rollout's group that failed on it. Skipped components do not count. */
async function loadFailedBefore(db: Db, rolloutId: string): Promise<Map<string, string>> {
  const rows = await db
    .selectFrom('rollouts as mine')
    .innerJoin('rollouts as r', 'r.group_id', 'mine.group_id')
    .innerJoin('rollout_nodes as n', 'n.rollout_id', 'r.id')
    .select(['n.node_id', 'r.binary_name'])
    .where('mine.id', '=', rolloutId)
    .whereRef('r.component_index', '<', 'mine.component_index')
    .where('r.status', '=', 'completed')
    .where('n.status', 'in', ['failed', 'rolled_back'])
    .execute();
  return new Map(rows.map((row) => [row.node_id, row.binary_name]));
}

/**
 * By node: the failure of its latest upgrade to this version in any other rollout. Config-only changes do not count,
 * nor do attempts that a duty, an unmatched probe or an outdated agent ended before the stop.
 */
async function loadFailedVersions(
  db: Db,
  query: {
    readonly rolloutId: string;
    readonly binaryName: string;
    readonly targetVersion: string;
    readonly nodeIds: readonly string[];
  },
): Promise<Map<string, FailedVersion>> {
  const rows = await db
    .selectFrom('rollout_nodes as n')
    .innerJoin('rollouts as r', 'r.id', 'n.rollout_id')
    .distinctOn('n.node_id')
    .select(['n.node_id', 'n.rollout_id', 'n.upgrade_outcome', 'n.upgrade_outcome_at'])
    .where('n.node_id', '=', sql<string>`any(${[...query.nodeIds]}::uuid[])`)
    .where('n.rollout_id', '!=', query.rolloutId)
    .where('r.binary_name', '=', query.binaryName)
    .where('r.target_version', '=', query.targetVersion)
    .where('n.previous_version', 'is distinct from', query.targetVersion)
    .where('n.upgrade_outcome_at', 'is not', null)
    .where('n.error_code', 'is distinct from', 'still_on_duty')
    .where('n.error_code', 'is distinct from', 'probe_unmatched')
    .where('n.error_code', 'is distinct from', 'agent_outdated')
    .where('n.error_code', 'is distinct from', 'observe_only')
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

interface ComponentRow {
  readonly runtime_type: string | null;
  readonly running_checksum: string | null;
  readonly config_checksums: unknown;
}

function componentFacts(row: ComponentRow): ComponentFacts | null {
  if (row.runtime_type === null) return null;
  return {
    runtimeType: row.runtime_type,
    runningDigest: row.running_checksum,
    configHashes: (row.config_checksums ?? {}) as ConfigHashes,
  };
}
