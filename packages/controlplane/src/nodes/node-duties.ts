import type { NodeDuty } from '@hoodcloud/domain/node/node-duty';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/**
 * The duties of each node according to its latest heartbeat, by node ID. A duty is unknown if the node has no
 * heartbeat, or if the duty was added to the profile after that heartbeat.
 */
export async function loadDuties(
  db: Db,
  names: readonly string[],
  nodeIds: readonly string[],
): Promise<Map<string, NodeDuty[]>> {
  if (names.length === 0 || nodeIds.length === 0) return new Map();
  const { rows } = await sql<{ id: string; duties: NodeDuty[] | null }>`
    select n.id, h.judged -> 'duties' as duties
      from unnest(${[...nodeIds]}::uuid[]) as n(id)
      left join lateral (select judged from node_heartbeats
                          where node_id = n.id order by received_at desc limit 1) as h on true`.execute(db);
  return new Map(rows.map(({ id, duties }) => [id, names.map((name) => dutyOf(duties ?? [], name))]));
}

function dutyOf(judged: readonly NodeDuty[], name: string): NodeDuty {
  return judged.find((duty) => duty.name === name) ?? { name, free: null, waitSeconds: null, missing: [] };
}
