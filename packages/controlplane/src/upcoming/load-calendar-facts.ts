import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import type {
  CalendarFacts,
  FleetComponent,
  ManifestFacts,
  RolloutFacts,
  RolloutTarget,
} from '@hoodcloud/domain/upcoming/calendar-facts';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import type { StoredManifest } from '../manifests/manifest-reader.ts';
import { planNameOf } from '../rollouts/release/release-spec.ts';
import { loadUncrossedForks } from '../rollouts/snapshot/load-uncrossed-forks.ts';
import { readAnnouncements } from './store/announcements.ts';
import { type EntryRow, storedEntryOf } from './store/entries.ts';

/** A finished rollout says nothing more about upcoming upgrades after this long, unless it is linked to one. */
const FINISHED_ROLLOUTS_MS = 30 * 86_400_000;

/** @throws ConfigFileNotFoundError or FileFormatError if the chain has no valid profile */
export async function loadCalendarFacts(
  db: Db,
  files: ChainReaders,
  chain: string,
  rows: readonly EntryRow[],
  now: Date,
): Promise<CalendarFacts> {
  const { profile } = await files.chains.profile(chain);
  const announcements = await readAnnouncements(db, chain);
  const manifests = await loadManifests(db, files, chain);
  const rollouts = await loadRollouts(db, chain, now);
  const isEmpty =
    announcements.length === 0 &&
    manifests.every(({ height }) => height === null) &&
    rollouts.every(({ height, startAt }) => (height ?? startAt) === null);
  const heights = await db
    .selectFrom('chain_heights')
    .select('best_height')
    .where('chain_profile_id', '=', chain)
    .executeTakeFirst();
  return {
    now: now.getTime(),
    defaultBinary: profile.binaries[0]?.name ?? '',
    installedAhead: profile.binaries
      .map(({ name }) => name)
      .filter((name) => presetOf(profile, name)?.switches_by_itself),
    schemes: Object.fromEntries(profile.binaries.map(({ name, releases }) => [name, releases?.versions])),
    bestHeight: heights?.best_height ?? null,
    announcements,
    acceptedHashes: await db
      .selectFrom('accepted_hashes')
      .select(['url', 'checksum', 'accepted_by as acceptedBy'])
      .where('chain_profile_id', '=', chain)
      .execute(),
    manifests,
    rollouts: isEmpty ? rollouts : await withTargets(db, rollouts),
    fleet: isEmpty ? [] : await loadFleet(db, chain),
    stored: rows.map(storedEntryOf),
  };
}

async function loadManifests(db: Db, files: ChainReaders, chain: string): Promise<ManifestFacts[]> {
  const { rows: adopted } = await sql<{ hash: string; recent: boolean }>`
    select a.content_hash as hash,
           exists (select 1 from stored_chain_files f
                    where f.chain_profile_id = a.chain_profile_id and f.created_at > now() - interval '1 minute'
                      and 'sha256:' || encode(sha256(f.content), 'hex') = a.content_hash) as recent
      from adopted_manifests a where a.chain_profile_id = ${chain}`.execute(db);
  let manifests = await files.manifests.list(chain);
  // The snapshot follows an adoption by a moment, in which the state must not fall back.
  if (adopted.some(({ hash, recent }) => recent && !manifests.some(({ contentHash }) => contentHash === hash))) {
    manifests = await (await files.chains.latest(chain)).manifests.list(chain);
  }
  return manifests.map((stored) =>
    manifestFacts(stored, stored.origin === 'stored' && adopted.some(({ hash }) => hash === stored.contentHash)),
  );
}

function manifestFacts({ manifest }: StoredManifest, adopted: boolean): ManifestFacts {
  const { fork } = manifest;
  return {
    upgradeId: manifest.upgrade_id,
    nodeType: nodeTypesOf(manifest)?.[0] ?? null,
    binary: manifest.binary_name,
    version: manifest.target_version,
    plan: fork?.plan ?? null,
    height: fork?.height ?? fork?.halt_height ?? null,
    checksums: checksumsOf(manifest),
    adopted,
  };
}

function checksumsOf({ artifacts, target_checksum: checksum, target_files: files }: UpgradeManifest): string[] {
  const downloads = artifacts === undefined ? [{ checksum, files }] : Object.values(artifacts);
  return downloads.flatMap((one) => [one, ...(one.files ?? [])]).flatMap((file) => file.checksum ?? []);
}

async function loadRollouts(db: Db, chain: string, now: Date): Promise<RolloutFacts[]> {
  const rows = await db
    .selectFrom('rollouts as r')
    .leftJoin('upcoming_rollouts as l', 'l.rollout_id', 'r.id')
    .leftJoin('rollout_groups as g', 'g.id', 'r.group_id')
    .select(['r.id', 'r.binary_name', 'r.target_version', 'r.status', 'r.direction', 'r.stage'])
    .select(['r.activation', 'r.plan_name', 'r.release_name', 'r.upgrade_id', 'r.start_at_height', 'r.start_at'])
    .select([
      'r.node_type',
      'r.node_types',
      'r.created_by',
      'r.created_at',
      'l.upcoming_id',
      'g.status as group_status',
    ])
    .where('r.chain_profile_id', '=', chain)
    .where((where) =>
      where.or([
        where('r.status', 'in', ACTIVE_ROLLOUT_STATUSES),
        where('r.ended_at', '>', new Date(now.getTime() - FINISHED_ROLLOUTS_MS)),
        where('l.upcoming_id', 'is not', null),
      ]),
    )
    .execute();
  return rows.map((row) => ({
    id: row.id,
    nodeTypes: nodeTypesOf(row),
    binary: row.binary_name,
    version: row.target_version,
    plan: planNameOf(row),
    height: row.start_at_height,
    startAt: row.start_at?.getTime() ?? null,
    status: row.status,
    stage: row.stage,
    underway: row.direction === 'upgrade' && (row.status === 'pending' ? row.group_status : row.status) === 'running',
    createdBy: row.created_by,
    createdAt: row.created_at.getTime(),
    upcomingId: row.upcoming_id,
    targets: [],
  }));
}

/** The nodes of finished rollouts matter only if those were scheduled: the rest show in the nodes' versions. */
async function withTargets(db: Db, rollouts: readonly RolloutFacts[]): Promise<RolloutFacts[]> {
  const active: readonly string[] = ACTIVE_ROLLOUT_STATUSES;
  const ids = rollouts
    .filter(({ status, height, startAt }) => active.includes(status) || (height ?? startAt) !== null)
    .map(({ id }) => id);
  if (ids.length === 0) return [...rollouts];
  const { rows } = await sql<RolloutTarget & { rolloutId: string }>`
    select rollout_id as "rolloutId", node_id as "nodeId",
           case when status = 'succeeded' then 'upgraded'
                when status in ('failed', 'rolled_back') then 'failed'
                when status <> 'pending' or stage_state = 'activated' then 'upgrading'
                when stage_state in ('staged', 'armed') then 'staged'
                else 'waiting' end as progress
      from rollout_nodes where rollout_id = any(${ids}::uuid[]) and status <> 'skipped'`.execute(db);
  return rollouts.map((rollout) => ({ ...rollout, targets: rows.filter(({ rolloutId }) => rolloutId === rollout.id) }));
}

/** The components of the chain's nodes that have not been removed. */
/** A standby that has yet to sync to a past fork is left out: no release is due on it until it has. */
export async function loadFleet(db: Db, chain: string): Promise<FleetComponent[]> {
  const { rows } = await sql<FleetComponent>`
    select n.id as "nodeId", n.node_type as "nodeType", c.binary_name as binary, n.platform, n.height,
           c.artifact_kind as "artifactKind",
           coalesce(s.binary_version, c.reported_version) as version, c.running_checksum as checksum
      from nodes n
      join node_components c on c.node_id = n.id
      left join node_config_state s on s.node_id = n.id and s.binary_name = c.binary_name
     where n.chain_profile_id = ${chain} and n.removed_at is null and n.state not in ('terminating', 'terminated')`.execute(
    db,
  );
  const waiting = (await loadUncrossedForks(db, chain)).filter(({ isStandby }) => isStandby);
  return rows.filter(
    (row) => !waiting.some(({ nodeId, rollout }) => nodeId === row.nodeId && rollout.binary_name === row.binary),
  );
}
