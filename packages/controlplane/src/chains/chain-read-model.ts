import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { forkOf } from '@hoodcloud/contracts/files/manifest-fork';
import type { ChainFileView, ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import { isDefinition, isSafeName } from '@hoodcloud/domain/chain-config/chain-paths';
import { chainAdvancing } from '@hoodcloud/domain/health/chain-height';
import { ANY_NODE_TYPE } from '@hoodcloud/domain/node/node-types';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { conditionView, timestamp, timestampOrNull } from '../http/views.ts';
import type { ChainFiles, ChainReaders } from '../manifests/chain-files.ts';
import { problemsOf } from '../manifests/file-reader.ts';
import type { InspectedManifest } from '../manifests/manifest-reader.ts';
import type { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import type { LoadResult } from '../manifests/snapshot/snapshot-loader.ts';
import type { StoredSnapshot } from '../manifests/snapshot/snapshot-store.ts';
import { onlineAt, silenceCountsFrom } from '../nodes/liveness.ts';
import { isUnobserved } from '../nodes/node-conditions.ts';

export interface ChainSources {
  readonly db: Db;
  readonly chains: ChainFiles;
  readonly snapshots: ConfigSnapshots;
}

/** Every chain that has a profile or nodes, by name. */
export async function listChains(sources: ChainSources): Promise<ChainView[]> {
  const { ids, rows, load } = await survey(sources);
  return Promise.all(ids.map((id) => chainView(sources, id, rows.get(id), load)));
}

/** One chain; null when it has neither a profile nor nodes. */
export async function findChain(sources: ChainSources, id: string): Promise<ChainView | null> {
  const { ids, rows, load } = await survey(sources);
  return ids.includes(id) ? chainView(sources, id, rows.get(id), load) : null;
}

/** A chain's manifests as they are now, with their errors; null when it has neither a profile nor nodes. */
export async function listManifests(sources: ChainSources, id: string): Promise<ManifestView[] | null> {
  const { ids, load } = await survey(sources);
  if (!ids.includes(id)) return null;
  const { manifests } = await latestReaders(sources, id, load);
  return (await manifests.inspect(id)).map((manifest) => manifestView(id, manifest));
}

type ChainHeight = Pick<ChainView, 'best_height' | 'height_grew_at' | 'halted'>;

/** The height of every chain that has reported one, by the profiles in force. It does not load the config directory. */
export async function chainHeights(db: Db, chains: ChainFiles): Promise<ReadonlyMap<string, ChainHeight>> {
  const [rows, defined] = await Promise.all([chainRows(db), chains.chains()]);
  const heights = new Map<string, ChainHeight>();
  for (const [id, row] of rows) {
    if (row.best_height === null) continue;
    let profile: ChainProfile | null = null;
    await problemsOf(async () => {
      if (defined.includes(id)) profile = (await chains.profile(id)).profile;
    });
    const { best_height, height_grew_at, halted } = ofRow(id, profile, row);
    heights.set(id, { best_height, height_grew_at, halted });
  }
  return heights;
}

/** Loads the files first, so that a user sees what they have just written. */
async function survey({ db, chains, snapshots }: ChainSources) {
  const [load, rows] = await Promise.all([snapshots.loadForDisplay(), chainRows(db)]);
  return { ids: [...new Set([...(await chains.chains()), ...rows.keys()])].sort(), rows, load };
}

async function latestReaders(sources: ChainSources, id: string, load: LoadResult | undefined): Promise<ChainReaders> {
  const files = load?.latest.get(id) ?? (await sources.snapshots.all()).get(id)?.files;
  return sources.chains.readersOf(id, files ?? new Map());
}

interface ChainRow {
  readonly chain_profile_id: string;
  readonly nodes: number;
  readonly online: number;
  readonly best_height: number | null;
  readonly grew_at: Date | null;
  readonly confirmed: boolean | null;
  readonly owner_type: 'rollout' | 'rollout_group' | null;
  readonly owner_id: string | null;
  /** The control plane is just back from an outage, so an old height does not mean that the chain has halted. */
  readonly unobserved: boolean;
}

async function chainRows(db: Db): Promise<ReadonlyMap<string, ChainRow>> {
  const now = new Date();
  const { rows } = await sql<ChainRow>`
    select n.*, h.best_height, h.grew_at, h.confirmed, a.owner_type, a.owner_id, ${isUnobserved(now)} as unobserved
      from (select chain_profile_id, count(*)::int as nodes,
                   (count(*) filter (where ${onlineAt(now)}))::int as online
              from nodes where removed_at is null group by chain_profile_id) n
      left join chain_heights h using (chain_profile_id)
      left join active_chains a using (chain_profile_id)`.execute(db);
  const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
  return new Map(rows.map((row) => [row.chain_profile_id, { ...row, unobserved: row.unobserved || recovering }]));
}

async function chainView(
  sources: ChainSources,
  id: string,
  row: ChainRow | undefined,
  load: LoadResult | undefined,
): Promise<ChainView> {
  const snapshot = (await sources.snapshots.all()).get(id);
  const inForce = sources.chains.readersOf(id, snapshot?.files ?? new Map()).chains;
  const latest = await latestReaders(sources, id, load);
  let profile: ChainProfile | null = null;
  let runtime: ChainView['runtime_type'] = null;
  const unusable = await problemsOf(async () => {
    profile = (await inForce.profile(id)).profile;
    runtime = (await inForce.runtime(id))?.runtime?.type ?? null;
  });
  const rejected =
    snapshot?.problems.filter(({ path }) => isDefinition(path)).flatMap(({ messages }) => messages) ?? [];
  const sourceError = snapshot ? snapshot.sourceError : (load?.sourceError ?? null);
  const errors = [
    ...(sourceError === null ? [] : [sourceError]),
    ...(snapshot?.problems.flatMap(({ messages }) => messages) ?? []),
  ];
  return {
    ...ofProfile(profile),
    ...ofRow(id, profile, row),
    chain_profile_id: id,
    problems: rejected.length > 0 ? rejected : [...unusable],
    runtime_type: runtime,
    manifests: isSafeName(id) ? (await latest.manifests.inspect(id)).length : 0,
    last_error: errors[0] ?? null,
    ...(snapshot && { snapshot: snapshotView(snapshot, errors) }),
  };
}

function snapshotView(snapshot: StoredSnapshot, errors: string[]): NonNullable<ChainView['snapshot']> {
  const { revision, hash, loadedAt } = snapshot;
  return { revision, hash, loaded_at: timestamp(loadedAt), errors, files: fileViews(snapshot) };
}

export function fileViews({ files }: StoredSnapshot): ChainFileView[] {
  const views = [...files.values()].map(({ path, origin, hash }) => ({ path, origin, content_hash: hash }));
  return views.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function ofProfile(profile: ChainProfile | null) {
  return {
    node_types: profile?.node_types ?? [],
    binaries: (profile?.binaries ?? []).map(({ name, artifact_kind, known_versions }) => ({
      name,
      artifact_kind,
      known_versions: known_versions.map(({ version, checksum }) => ({ version, checksum })),
    })),
    two_person_approval: profile?.two_person_approval ?? false,
    trust: profile && {
      minimum_release_age_hours: profile.trust.minimum_release_age_hours ?? null,
      allowed_origins: profile.trust.allowed_origins ?? null,
      approvals: profile.trust.approvals ?? null,
    },
    health: profile?.health ?? null,
  };
}

function ofRow(chainProfileId: string, profile: ChainProfile | null, row: ChainRow | undefined) {
  const seconds = profile?.health.max_block_interval_seconds;
  const height = {
    chainProfileId,
    bestHeight: row?.best_height ?? null,
    heightGrewAt: row?.grew_at?.getTime() ?? null,
    maxBlockIntervalMs: seconds === undefined ? null : seconds * 1000,
    isUnobserved: row?.unobserved ?? true,
  };
  const advancing = chainAdvancing(height, Date.now());
  return {
    nodes: row?.nodes ?? 0,
    nodes_online: row?.online ?? 0,
    best_height: height.bestHeight,
    ...(row?.confirmed != null && { height_confirmed: row.confirmed }),
    height_grew_at: timestampOrNull(row?.grew_at ?? null),
    conditions: [conditionView('Advancing', advancing, advancing.status === 'true' ? null : row?.grew_at)],
    halted: advancing.status === 'false',
    active: row?.owner_type && row.owner_id ? { type: row.owner_type, id: row.owner_id } : null,
  };
}

/** A manifest as the API shows it. */
export function manifestView(chainProfileId: string, inspected: InspectedManifest): ManifestView {
  const { manifest, upgradeId, file, contentHash, signature, problems } = inspected;
  return {
    upgrade_id: upgradeId,
    chain_profile_id: chainProfileId,
    file,
    content_hash: contentHash,
    signature,
    problems: [...problems],
    upgrade: manifest && {
      node_type: manifest.node_type ?? ANY_NODE_TYPE,
      binary_name: manifest.binary_name,
      target_version: manifest.target_version,
      migration_type: manifest.state_compatibility.migration_type,
      notes: manifest.state_compatibility.notes ?? null,
      recovery_plan: manifest.recovery_plan ?? null,
      artifacts: artifactsOf(manifest),
      config_paths: [...manifest.config_changes, ...(manifest.config_edits ?? [])].map(({ path }) => path),
      drift: manifest.drift ?? 'fail',
      ...(manifest.fork && { fork: forkOf(manifest.fork) }),
    },
  };
}

type Manifest = NonNullable<InspectedManifest['manifest']>;

function artifactsOf(manifest: Manifest): NonNullable<ManifestView['upgrade']>['artifacts'] {
  if (manifest.artifacts) return manifest.artifacts;
  const { target_url: url = '', target_checksum: checksum = '', target_member: member, target_signature } = manifest;
  return {
    any: {
      url,
      checksum,
      ...(member && { member }),
      ...(target_signature && { signature: target_signature }),
      ...(manifest.target_files && { files: manifest.target_files }),
    },
  };
}
