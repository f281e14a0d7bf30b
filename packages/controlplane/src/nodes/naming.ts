import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { contentsOf, type TargetArtifact } from '@hoodcloud/domain/release/target-artifact';
import type { Db } from '../db/database.ts';
import { appendEvent, nodeSubject } from '../events/append-event.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { ConfigFileNotFoundError } from '../manifests/config-dir.ts';
import type { ManifestReader } from '../manifests/manifest-reader.ts';

/** The sources that map checksums to versions. */
export interface VersionSources {
  readonly chains: Pick<ChainFiles, 'profile' | 'versionScheme'>;
  readonly manifests: Pick<ManifestReader, 'list'>;
}

export interface RunningComponent {
  readonly nodeId: string;
  readonly binaryName: string;
  /** `sha256:<hex>` of what runs now. */
  readonly runningChecksum: string;
  readonly installedChecksum: string | null;
}

interface NamedVersion {
  readonly version: string;
  readonly url: string | null;
  readonly checksum: string;
  readonly source: 'manifest' | 'profile' | 'rollout' | 'discovery';
  /** Member of the archive that has this checksum; null: the checksum is the running file's. */
  readonly member: string | null;
  readonly contents?: string | null;
}

/**
 * Identifies the running version by its checksum, from the chain profile, manifests and earlier rollouts, so that a new
 * node has a version before its first rollout. An unknown checksum is stored without a version until an operator
 * records one. Nodes in maintenance are skipped, because their rollout records the version.
 * @returns the component's version; null if it is unknown, and undefined while its rollout has yet to record it
 */
export async function nameRunningComponent(
  db: Db,
  sources: VersionSources,
  component: RunningComponent,
): Promise<string | null | undefined> {
  const known = await stateOf(db, component);
  if (!known) return null;
  const unchanged =
    known.installed_checksum === component.runningChecksum || known.binary_checksum === component.runningChecksum;
  // A version that a host discovered gives way to one from the chain's files, which also have its URL.
  const isSettled = unchanged && known.binary_version !== null && known.version_source !== 'discovery';
  if (isSettled) return known.binary_version;
  if (known.node_state === 'maintenance') return unchanged ? known.binary_version : undefined;
  const named = await findVersion(db, sources, known.chain_profile_id, component);
  if (!named && unchanged) return known.binary_version;
  // What the binary says of itself outweighs a manifest, which may name the wrong file.
  if (unchanged && named?.source === 'manifest') {
    const scheme = await schemeOf(sources, known.chain_profile_id, component.binaryName);
    if (compareVersions(known.binary_version ?? '', named.version, scheme)) return known.binary_version;
  }
  await storeVersion(db, component, named);
  if (named) await appendNamed(db, component, named.version, named.source, 'system:naming');
  return named?.version ?? null;
}

export interface OperatorNaming {
  readonly nodeId: string;
  readonly binaryName: string;
  readonly version: string;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/**
 * Records the version that an operator gives.
 * @returns false when the node has no such component
 */
export async function nameByOperator(
  db: Db,
  { nodeId, binaryName, version, actor, reason }: OperatorNaming,
): Promise<boolean> {
  const running = await db
    .selectFrom('node_components')
    .select(['running_checksum', 'installed_checksum'])
    .where('node_id', '=', nodeId)
    .where('binary_name', '=', binaryName)
    .executeTakeFirst();
  if (!running) return false;
  const values = {
    binary_version: version,
    binary_checksum: running.running_checksum,
    artifact_member: null,
    artifact_contents: null,
    installed_checksum: running.installed_checksum,
    rolled_out_checksum: null,
    version_source: 'operator' as const,
    updated_at: new Date(),
  };
  await db
    .insertInto('node_config_state')
    .values({ node_id: nodeId, binary_name: binaryName, ...values })
    .onConflict((conflict) => conflict.columns(['node_id', 'binary_name']).doUpdateSet(values))
    .execute();
  await appendNamed(db, { nodeId, binaryName }, version, 'operator', actor, reason);
  return true;
}

/** Records the version that a host found for the checksum that it runs, unless that checksum has a version. */
export async function nameByDiscovery(
  db: Db,
  found: { readonly nodeId: string; readonly binaryName: string; readonly version: string; readonly checksum: string },
  actor: string,
): Promise<void> {
  const { nodeId, binaryName, version, checksum } = found;
  const component = { nodeId, binaryName, runningChecksum: checksum, installedChecksum: checksum };
  const known = await stateOf(db, component);
  if (known?.binary_version && known.installed_checksum === checksum) return;
  await storeVersion(db, component, { version, checksum, url: null, member: null, source: 'discovery' });
  await appendNamed(db, found, version, 'discovery', actor);
}

function stateOf(db: Db, { nodeId, binaryName }: RunningComponent) {
  return db
    .selectFrom('nodes')
    .leftJoin('node_config_state as state', (join) =>
      join.onRef('state.node_id', '=', 'nodes.id').on('state.binary_name', '=', binaryName),
    )
    .select([
      'nodes.chain_profile_id',
      'nodes.state as node_state',
      'state.binary_version',
      'state.version_source',
      'state.binary_checksum',
      'state.installed_checksum',
    ])
    .where('nodes.id', '=', nodeId)
    .executeTakeFirst();
}

async function findVersion(
  db: Db,
  sources: VersionSources,
  chainProfileId: string,
  { nodeId, binaryName, runningChecksum }: RunningComponent,
): Promise<NamedVersion | null> {
  return (
    (await fromProfile(sources, chainProfileId, binaryName, runningChecksum)) ??
    (await fromManifests(sources, chainProfileId, binaryName, runningChecksum)) ??
    (await fromRollouts(db, chainProfileId, binaryName, runningChecksum)) ??
    (await fromEarlierState(db, nodeId, binaryName, runningChecksum))
  );
}

async function fromProfile(
  { chains }: VersionSources,
  chainProfileId: string,
  binaryName: string,
  checksum: string,
): Promise<NamedVersion | null> {
  try {
    const { profile } = await chains.profile(chainProfileId);
    const binary = profile.binaries.find(({ name }) => name === binaryName);
    const known = binary?.known_versions.find((version) => version.checksum === checksum);
    return known ? { version: known.version, url: known.url ?? null, checksum, source: 'profile', member: null } : null;
  } catch (error) {
    // An unreadable profile provides no versions. Planning and linting report the error.
    if (error instanceof FileFormatError || error instanceof ConfigFileNotFoundError) return null;
    throw error;
  }
}

function schemeOf({ chains }: VersionSources, chainProfileId: string, binaryName: string) {
  return chains.versionScheme(chainProfileId, binaryName).catch((error: unknown) => {
    if (error instanceof FileFormatError) return undefined; // as for its known versions
    throw error;
  });
}

async function fromManifests(
  { manifests }: VersionSources,
  chainProfileId: string,
  binaryName: string,
  checksum: string,
): Promise<NamedVersion | null> {
  for (const { manifest } of await manifests.list(chainProfileId)) {
    if (manifest.binary_name !== binaryName) continue;
    const found = filesOf(manifest).find((file) => file.checksum === checksum);
    if (!found) continue;
    return { version: manifest.target_version, url: found.url, checksum, source: 'manifest', member: null };
  }
  return null;
}

/** The manifest's artifacts that are installed as they are. No other has the checksum that a host reports. */
function filesOf({ artifacts, target_url, target_checksum, target_member, target_files }: UpgradeManifest) {
  if (artifacts)
    return Object.values(artifacts).filter(({ member, files }) => member === undefined && files === undefined);
  const plain =
    target_url !== undefined &&
    target_checksum !== undefined &&
    target_member === undefined &&
    target_files === undefined;
  return plain ? [{ url: target_url, checksum: target_checksum }] : [];
}

/** Finds binaries that were extracted from archives, by the checksum that an earlier rollout recorded. */
async function fromRollouts(
  db: Db,
  chainProfileId: string,
  binaryName: string,
  checksum: string,
): Promise<NamedVersion | null> {
  const row = await db
    .selectFrom('rollout_nodes')
    .innerJoin('rollouts', 'rollouts.id', 'rollout_nodes.rollout_id')
    .select([
      'target_version',
      'target_binary_url',
      'target_binary_checksum',
      'target_artifact_member',
      'target_artifact',
    ])
    .where('chain_profile_id', '=', chainProfileId)
    .where('binary_name', '=', binaryName)
    .where('rollout_nodes.status', '=', 'succeeded')
    .where('rollout_nodes.running_checksum', '=', checksum)
    .orderBy('rollout_nodes.ended_at', 'desc')
    .limit(1)
    .executeTakeFirst();
  if (!row) return null;
  const {
    url,
    checksum: of,
    member,
  } = (row.target_artifact as TargetArtifact | null) ?? {
    url: row.target_binary_url,
    checksum: row.target_binary_checksum,
    member: row.target_artifact_member,
  };
  const contents = row.target_artifact === null ? null : contentsOf(row.target_artifact as unknown as TargetArtifact);
  return { version: row.target_version, url, checksum: of, member, contents, source: 'rollout' };
}

/**
 * Finds what the node ran before one of its upgrades, to which a rollback on the host returns. If discovery or an
 * operator named that version, nothing else remembers it.
 */
async function fromEarlierState(
  db: Db,
  nodeId: string,
  binaryName: string,
  checksum: string,
): Promise<NamedVersion | null> {
  const row = await db
    .selectFrom('rollout_nodes as n')
    .innerJoin('rollouts as r', 'r.id', 'n.rollout_id')
    .select([
      'n.previous_version as version',
      'n.previous_binary_url as url',
      'n.previous_checksum as checksum',
      'n.previous_artifact_member as member',
      'n.previous_artifact_contents as contents',
    ])
    .where('n.node_id', '=', nodeId)
    .where('r.binary_name', '=', binaryName)
    .where('n.previous_installed_checksum', '=', checksum)
    .where('n.previous_version', 'is not', null)
    // The version is that of what ran, which is not the installed file if someone had replaced it.
    .where((is) =>
      is('n.previous_checksum', '=', checksum)
        .or('n.previous_artifact_member', 'is not', null)
        .or('n.previous_artifact_contents', 'is not', null),
    )
    .orderBy('r.created_at', 'desc')
    .limit(1)
    .executeTakeFirst();
  if (!row?.version) return null;
  return { ...row, version: row.version, checksum: row.checksum ?? checksum, source: 'rollout' };
}

async function storeVersion(db: Db, component: RunningComponent, named: NamedVersion | null): Promise<void> {
  const values = {
    binary_version: named?.version ?? null,
    binary_url: named?.url ?? null,
    binary_checksum: named?.checksum ?? component.runningChecksum,
    artifact_member: named?.member ?? null,
    artifact_contents: named?.contents ?? null,
    installed_checksum: component.installedChecksum ?? component.runningChecksum,
    version_source: named?.source ?? ('unknown' as const),
    updated_at: new Date(),
  };
  await db
    .insertInto('node_config_state')
    .values({ node_id: component.nodeId, binary_name: component.binaryName, ...values })
    .onConflict((conflict) => conflict.columns(['node_id', 'binary_name']).doUpdateSet(values))
    .execute();
}

async function appendNamed(
  db: Db,
  { nodeId, binaryName }: Pick<RunningComponent, 'nodeId' | 'binaryName'>,
  version: string,
  source: string,
  actor: string,
  reason?: string,
): Promise<void> {
  await appendEvent(db, {
    kind: 'node_version_named',
    ...nodeSubject(nodeId),
    actor,
    data: { binary_name: binaryName, version, source, ...(reason !== undefined && { reason }) },
  });
}
