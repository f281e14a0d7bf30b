import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { isSameVersion } from '@hoodcloud/domain/release/find/version-scheme';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';

interface EarlierRow {
  readonly nodeId: string;
  readonly binary: string;
  readonly target: string;
  readonly version: string | null;
  /** Null if the node joined after that component's rollout had chosen its nodes. */
  readonly status: string | null;
  readonly why: string | null;
}

/**
 * By node: why it lacks an earlier component of the rollout's group. A component that an operator gave up as a whole
 * does not count.
 */
export async function loadLeftBehind(db: Db, rolloutId: string): Promise<Map<string, Reason>> {
  const { rows } = await sql<EarlierRow>`
    select n.id as "nodeId", r.binary_name as binary, r.target_version as target, s.binary_version as version,
           rn.status, rn.status_reason as why
      from rollouts mine
      join rollouts r on r.group_id = mine.group_id and r.component_index < mine.component_index
      join nodes n on n.chain_profile_id = r.chain_profile_id
      left join rollout_nodes rn on rn.rollout_id = r.id and rn.node_id = n.id
      left join node_components c on c.node_id = n.id and c.binary_name = r.binary_name
      left join node_config_state s on s.node_id = n.id and s.binary_name = r.binary_name
     where mine.id = ${rolloutId} and mine.leader_id is null and r.status = 'completed'
       and (rn.status in ('failed', 'rolled_back')
            or c.node_id is not null and coalesce(rn.status, 'skipped') = 'skipped')
     order by r.component_index desc`.execute(db);
  const found = new Map<string, Reason>();
  for (const { nodeId, binary, target, version, status, why } of rows) {
    const hasTarget = version !== null && isSameVersion(version, target);
    if (status === 'failed' || status === 'rolled_back')
      found.set(nodeId, reason('earlier_component_failed', { binary }));
    else if (status === null ? !hasTarget : needsUpgrade(why))
      found.set(nodeId, reason('earlier_component_skipped', { binary }));
  }
  return found;
}
