import type { CreateRolloutGroupRequest } from '@hoodcloud/contracts/http/rollout-groups';
import { type CreateRolloutBody, createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { ANY_NODE_TYPE } from '@hoodcloud/domain/node/node-types';
import { resolveAliases } from '../rollouts/create/request-aliases.ts';
import type { RolloutFiles } from '../rollouts/create/upgrade-definition.ts';
import { RolloutRulesError } from '../rollouts/store/rollout-errors.ts';

type Entry = CreateRolloutGroupRequest['component_order'][number];

/** A request in which the group has its node type and every entry its component. */
export type CompleteGroupRequest = Omit<CreateRolloutGroupRequest, 'node_type' | 'component_order'> & {
  readonly node_type: string;
  readonly component_order: (Entry & { readonly binary_name: string })[];
};

/**
 * Fills in what the manifests and the chain's profile already say.
 * @throws RolloutRulesError when they do not say it; ConfigFileNotFoundError, FileFormatError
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

function missing(field: string, what: string): RolloutRulesError {
  return new RolloutRulesError([{ field, code: 'missing', message: `Set ${what}.` }], 'group');
}

export type ComponentRequest = CompleteGroupRequest['component_order'][number];

/** The component as a rollout: its own settings, then the group's, then the defaults of `POST /rollouts`. */
export function componentRequest(group: CompleteGroupRequest, component: ComponentRequest): CreateRolloutBody {
  const { component_index: _, ...own } = component;
  const replaced = replacedBy(component);
  const inherited = Object.entries(resolveAliases(group)).filter(
    ([field]) => field in createRolloutSchema.shape && !replaced.includes(field),
  );
  const given = Object.entries(resolveAliases(own)).filter(([, value]) => value !== undefined);
  const version = group.desired_versions[component.binary_name];
  // In auto mode the manifest says the version, and `versionMismatch` compares.
  const target = component.upgrade_id === undefined && version !== undefined ? { target_version: version } : {};
  return createRolloutSchema.parse({ ...Object.fromEntries([...inherited, ...given]), ...target });
}

/** The group's ordering fields that the component's own would conflict with. It has no way to unset them. */
function replacedBy(own: ComponentRequest): string[] {
  const hasNoCanaries = own.strategy !== undefined && own.strategy !== 'canary';
  return [
    ...(hasNoCanaries || own.canary_node_ids || own.canary_selector ? ['canary_node_ids', 'canary_selector'] : []),
    ...(own.canary_size === undefined ? [] : ['canary_node_ids']),
    ...(own.canary_node_ids ? ['canary_size'] : []),
    ...(own.strategy === 'all_at_once' ? ['batches', 'ramp'] : []),
    ...(own.batch_size === undefined ? [] : ['ramp']),
    ...(own.ramp ? ['batch_size'] : []),
  ];
}
