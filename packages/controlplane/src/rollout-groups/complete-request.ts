import type { CreateRolloutGroupRequest } from '@hoodcloud/contracts/http/rollout-groups';
import { ANY_NODE_TYPE } from '@hoodcloud/domain/node/node-types';
import type { RolloutFiles } from '../rollouts/create/upgrade-definition.ts';
import { GroupRulesError } from './group-errors.ts';

type Entry = CreateRolloutGroupRequest['component_order'][number];

/** A request in which the group has its node type and every entry its component. */
export type CompleteGroupRequest = Omit<CreateRolloutGroupRequest, 'node_type' | 'component_order'> & {
  readonly node_type: string;
  readonly component_order: (Entry & { readonly binary_name: string })[];
};

/**
 * Fills in what the manifests and the chain's profile already say.
 * @throws GroupRulesError when they do not say it; ConfigFileNotFoundError, FileFormatError
 */
export async function completeRequest(
  files: RolloutFiles,
  request: CreateRolloutGroupRequest,
): Promise<CompleteGroupRequest> {
  const { chain_profile_id: chain, component_order: entries } = request;
  const { chains, manifests } = await files.chains.latest(chain);
  const { profile } = await chains.profile(chain);
  const named = await Promise.all(entries.map(({ upgrade_id: id }) => (id ? manifests.get(chain, id) : null)));
  const component_order = entries.map((entry, index) => {
    const binary_name = entry.binary_name ?? named[index]?.manifest.binary_name;
    if (binary_name === undefined) throw missing(`component_order.${index}.binary_name`, 'binary_name or upgrade_id');
    return { ...entry, binary_name };
  });
  const [onlyType] = profile.node_types.length === 1 ? profile.node_types : [];
  const ofManifests = named.find((one) => one?.manifest.node_type)?.manifest.node_type;
  const node_type = request.node_type ?? ofManifests ?? onlyType ?? (named.includes(null) ? undefined : ANY_NODE_TYPE);
  if (node_type === undefined) throw missing('node_type', `node_type to one of ${profile.node_types.join(', ')}`);
  // Otherwise a host would run mixed versions for as long as its later downloads take.
  const staging = request.host_by_host && { stage: request.stage ?? true };
  return { ...request, ...staging, node_type, component_order };
}

function missing(field: string, what: string): GroupRulesError {
  return new GroupRulesError([{ field, code: 'missing', message: `Set ${what}.` }]);
}
