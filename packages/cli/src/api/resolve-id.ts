import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { EnrollmentTokenView } from '@hoodcloud/contracts/http/enrollment';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { CliError } from '../core/cli-error.ts';
import type { ApiClient } from './api-client.ts';
import { allPages } from './api-client.ts';

/** A full id, which needs no lookup. */
export const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** Finds one of a list by its id, a prefix of its id, or `latest`. The finder throws CliError unless one matches. */
function idResolver(noun: string, path: string): (api: ApiClient, given: string) => Promise<string> {
  return async (api, given) => {
    if (UUID.test(given)) return given;
    const { items } = await api.get<Page<{ id: string }>>(path, { limit: 100 });
    const found = given === 'latest' ? items.slice(0, 1) : items.filter(({ id }) => id.startsWith(given));
    return only(found, `${noun} "${given}"`, `hoodctl ${noun} list`).id;
  };
}

export const resolveRolloutId = idResolver('rollout', PATHS.rollouts);
export const resolveGroupId = idResolver('group', PATHS.groups);
export const resolvePlanId = idResolver('plan', PATHS.savedPlans);

/** A node by its id or name. @throws CliError when there is none */
export async function resolveNodeId(api: ApiClient, given: string): Promise<string> {
  if (UUID.test(given)) return given;
  const named = async (query: { state?: 'terminated' }) =>
    (await allPages<NodeView>(api, PATHS.nodes, query)).filter(({ name }) => name === given);
  const current = await named({});
  // A removed node keeps its history.
  const found = current.length > 0 ? current : await named({ state: 'terminated' });
  return only(found, `node "${given}"`, 'hoodctl node list').id;
}

/** An enrollment token by its id or a prefix of it. @throws CliError when none or several match */
export async function resolveEnrollmentTokenId(api: ApiClient, given: string): Promise<string> {
  if (UUID.test(given)) return given;
  const next = 'hoodctl token list';
  if (!/^[0-9a-f-]+$/.test(given)) throw new CliError('Give the id of the token, not its secret.', { next });
  const tokens = await allPages<EnrollmentTokenView>(api, PATHS.enrollmentTokens);
  const found = tokens.filter(({ id }) => id.startsWith(given));
  return only(found, `token "${given}"`, next).id;
}

/** A rollout's node by its id or name. @throws CliError when the rollout has no such node */
export async function resolveRolloutNodeId(api: ApiClient, rolloutId: string, given: string): Promise<string> {
  if (UUID.test(given)) return given;
  const nodes = await allPages<RolloutNodeView>(api, PATHS.rolloutNodes(rolloutId));
  const named = nodes.filter(({ node_name }) => node_name === given);
  return only(named, `node "${given}" in this rollout`, `hoodctl rollout nodes ${rolloutId}`).node_id;
}

function only<Item>(found: readonly Item[], what: string, next: string): Item {
  const [first, second] = found;
  if (first === undefined) throw new CliError(`There is no ${what}.`, { next });
  if (second !== undefined)
    throw new CliError(`Several matches for ${what}. Give more characters of the id.`, { next });
  return first;
}
