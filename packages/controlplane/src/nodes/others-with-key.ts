import type { KeyHolder } from '@hoodcloud/domain/guards/start-ban';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadHolders } from './shared-keys.ts';

interface OtherNode {
  readonly id: string;
  /** It has not been seen with another key since. */
  readonly hasKey: boolean;
  readonly hasLocalKeys: boolean;
}

/** The other nodes that have run with a key. Not only by local keys, because those of pods and remote signers are not known. */
export async function othersWithKey(
  db: Db,
  { nodeId, chainProfileId }: { readonly nodeId: string; readonly chainProfileId: string },
  identity: string,
): Promise<OtherNode[]> {
  const { rows } = await sql<OtherNode>`
    select id, coalesce(signing -> 'keys' ->> 'identity' = ${identity}, true) as "hasKey",
           exists (select from node_components where node_id = n.id and cardinality(local_keys) > 0) as "hasLocalKeys"
      from nodes n
     where chain_profile_id = ${chainProfileId} and id <> ${nodeId}
       and ${identity} in (signing -> 'keys' ->> 'identity', signing -> 'signedAs' ->> 'identity')`.execute(db);
  return rows;
}

/** The signing components of those that still have the key. */
export async function holdersAmong(db: Db, nodes: readonly OtherNode[]): Promise<KeyHolder[]> {
  const ids = nodes.filter(({ hasKey }) => hasKey).map(({ id }) => id);
  return [...(await loadHolders(db, ids)).values()].filter(({ loadedAt }) => loadedAt > 0);
}
