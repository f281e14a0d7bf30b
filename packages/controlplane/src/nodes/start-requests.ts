import { awaitedHolders, type KeyRequest, mayHaveKeyUnseen, type Neighbour } from '@hoodcloud/domain/guards/start-ban';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { MAY_RUN, type SharedKeys } from './shared-keys.ts';

/** A component whose agent asks whether its key is unused. */
export interface StartRequest extends KeyRequest {
  readonly binaryName: string;
  /** Its first local key; empty if it has none. */
  readonly key: string;
  /** Epoch milliseconds at which a node of the chain was last seen to run with that key; null if none was. */
  readonly keySeenAt: number | null;
  readonly neighbours: readonly Neighbour[];
}

export async function loadStartRequests(db: Db): Promise<StartRequest[]> {
  // Only the last two heartbeats count, so that a request that is repeated needs new reports too.
  const { rows } = await sql<StartRequest>`
    with asking as materialized (
      select c.node_id, n.chain_profile_id, c.binary_name, coalesce(c.local_keys[1], '') as key, beats.asked_at
        from node_components c join nodes n on n.id = c.node_id
       cross join lateral (
          select min(at) filter (where asks) as asked_at, max(at) filter (where asks) = max(at) as still_asks
            from (select h.received_at as at,
                         h.components @> jsonb_build_array(jsonb_build_object('binary_name', c.binary_name, 'asks_to_start', true)) as asks
                    from node_heartbeats h where h.node_id = c.node_id order by h.received_at desc limit 2) latest) beats
       where not c.active and beats.still_asks)
    select a.node_id as "nodeId", a.binary_name as "binaryName", a.key,
           (extract(epoch from a.asked_at) * 1000)::float8 as "askedAt", chain.*
      from asking a
     cross join lateral (
        select (extract(epoch from max(c.keys_loaded_at) filter (where a.key = any(c.local_keys))) * 1000)::float8 as "keySeenAt",
               coalesce(jsonb_agg(jsonb_build_object(
                 'name', n.name, 'reportedAt', extract(epoch from c.updated_at) * 1000,
                 'withholdsKeys', coalesce(cardinality(c.local_keys), 0) > 0 and ${MAY_RUN}
                                    and c.keys_loaded_at is distinct from c.updated_at
               )) filter (where n.id <> a.node_id), '[]') as neighbours
          from nodes n join node_components c on c.node_id = n.id
         where n.chain_profile_id = a.chain_profile_id and n.state not in ('terminating', 'terminated')) chain`.execute(
    db,
  );
  return rows;
}

/** By node id, for every node that asks: the keys with which it may start. */
export function checkedKeysOf(requests: readonly StartRequest[], shared: readonly SharedKeys[]): Map<string, string[]> {
  const asking = new Set(requests.map(({ nodeId }) => nodeId));
  const checked = new Map([...asking].map((nodeId): [string, string[]] => [nodeId, []]));
  for (const request of requests) {
    if (awaitedNodes(request, asking, shared).length === 0) checked.get(request.nodeId)?.push(request.key);
  }
  return checked;
}

/** The names of the nodes that have not shown that they leave its key alone. */
export function awaitedNodes(
  request: StartRequest,
  asking: ReadonlySet<string>,
  shared: readonly SharedKeys[],
): string[] {
  const { nodeId, binaryName, keySeenAt, neighbours } = request;
  const unseen = neighbours.filter((node) => keySeenAt !== null && mayHaveKeyUnseen(request, keySeenAt, node));
  const rivals = shared
    .filter(({ holders }) => holders.some((one) => one.nodeId === nodeId && one.binaryName === binaryName))
    .flatMap(({ holders }) => awaitedHolders(request, holders, asking));
  return [...new Set([...rivals, ...unseen].map(({ name }) => name))];
}
