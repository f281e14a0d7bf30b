import { changesOf } from '@hoodcloud/contracts/files/manifest-changes';
import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import { ANY_NODE_TYPE, type NodeTypes, nodeTypeFields, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import type { ManifestReader, StoredManifest } from '../../manifests/manifest-reader.ts';

/** A request that names no node type is for those of its manifest. */
export function requestedTypes(body: CreateRolloutBody, manifest: UpgradeManifest | null): NodeTypes {
  const isSilent = body.node_type === undefined && body.node_types === undefined;
  return nodeTypesOf(isSilent ? (manifest ?? {}) : body);
}

/** The request with its node types in the form that is stored. */
export function withNodeTypes(body: CreateRolloutBody, types: NodeTypes): CreateRolloutBody & { node_type: string } {
  const { node_types: _, ...rest } = body;
  return { ...rest, ...nodeTypeFields(types) };
}

/** @param known the node types of the chain's profile */
export function nodeTypeProblems(body: CreateRolloutBody, types: NodeTypes, known: readonly string[]): FieldError[] {
  if (body.node_types !== undefined && (body.node_type ?? ANY_NODE_TYPE) !== ANY_NODE_TYPE) {
    return [{ field: 'node_types', code: 'contradiction', message: 'Set node_type or node_types, but not both.' }];
  }
  return (types ?? [])
    .filter((type) => !known.includes(type))
    .map((type) => ({
      field: body.node_types === undefined ? 'node_type' : 'node_types',
      code: 'unknown_node_type',
      message: `The chain has no node type "${type}"; it has ${known.join(', ')}.`,
    }));
}

/**
 * Refuses node types that a manifest is not for. A fork's binary belongs to the whole chain, so its manifest may be
 * used for further types as well, unless that would give them config changes or hooks that were meant for one.
 */
export async function manifestTypeProblems(
  manifests: Pick<ManifestReader, 'list'>,
  { manifest, file }: StoredManifest,
  types: NodeTypes,
): Promise<FieldError[]> {
  const [own] = nodeTypesOf(manifest) ?? [];
  const others = types?.filter((type) => type !== own) ?? null;
  if (own === undefined || others?.length === 0) return [];
  if (manifest.fork !== undefined && (types?.includes(own) ?? true)) {
    if (changesOf(manifest) === '') return [];
    const alike = (await manifests.list(manifest.chain_profile_id))
      .map((stored) => stored.manifest)
      .filter((one) => one.target_version === manifest.target_version && changesOf(one) === changesOf(manifest));
    if (others?.every((type) => alike.some(({ node_type }) => node_type === type))) return [];
  }
  const message = `${file} is for nodes of type ${own}. To use it for others, remove its node_type.`;
  return [{ field: 'node_type', code: 'node_type_mismatch', message }];
}
