import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { HAS_HALTED } from '../nodes/at-halt.ts';
import type { NewIncident } from './open-incident.ts';

interface Trouble extends Pick<NewIncident, 'nodeId' | 'chain' | 'category'> {
  readonly lastsMs?: number;
  readonly isLocal?: boolean;
}

/** No change of another node touches a host's files and processes, which the other categories are about. */
const SPREADING: readonly NewIncident['category'][] = ['validator_not_signing', 'validator_jailed', 'node_unhealthy'];

/**
 * A sentence about the last change within an hour before the trouble: of the node itself or a sentry, or else of its
 * chain. If one rollout has changed both, the node is named. The release before a fork has to halt for it, so only a
 * fork's own rollout is named there. An upgrade that left the node running is no cause of a person's stop.
 */
export async function rolloutBefore(
  db: Db,
  { nodeId = null, chain, lastsMs = 0, category, isLocal = !SPREADING.includes(category) }: Trouble,
): Promise<string | undefined> {
  const isClose = sql`(n.id = ${nodeId} or n.node_type = ${SENTRY} and ${nodeId !== null}) is true`;
  const isStoppedByHand = sql`(select components @> '[{"stopped": true}]' from node_heartbeats
    where node_id = ${nodeId} order by received_at desc limit 1)`;
  const { rows } = await sql<{ id: string; version: string; node: string; isUndone: boolean }>`
    select o.id, o.target_version as version, n.name as node,
           (rn.status = 'rolled_back' or rn.status = 'failed' and rn.upgrade_phase = 'ROLLED_BACK') is true as "isUndone"
      from rollouts o join rollout_nodes rn on rn.rollout_id = o.id join nodes n on n.id = rn.node_id
     where o.chain_profile_id = coalesce(${chain ?? null}, (select chain_profile_id from nodes where id = ${nodeId}))
       and coalesce(o.ended_at, now()) > now() - interval '1 hour'
       and (o.started_at > now() - make_interval(secs => ${lastsMs / 1000})) is not true
       and (n.id = ${nodeId} or ${nodeId === null || !isLocal})
       and (o.activation <> 'rollout' or not exists (
             select from nodes n join node_components c on c.node_id = n.id
               left join chain_heights h on h.chain_profile_id = n.chain_profile_id
              where n.chain_profile_id = o.chain_profile_id and (n.id = ${nodeId} or ${nodeId === null}) and ${HAS_HALTED}))
       and (rn.status = 'succeeded' and rn.status_reason is distinct from 'left_stopped' and ${isStoppedByHand}) is not true
       and (rn.attempt_count > 0 or rn.stage_state = 'activated')
       and coalesce(rn.ended_at, now()) > now() - interval '1 hour'
     order by ${isClose} desc, max(coalesce(rn.ended_at, now())) over (partition by o.id, ${isClose}) desc,
              (n.id = ${nodeId}) is true desc, rn.ended_at desc limit 1`.execute(db);
  if (!rows[0]) return undefined;
  const { id, version, node, isUndone } = rows[0];
  return `Shortly before, rollout ${id} (${version}) reached ${node}${isUndone ? ' and was rolled back there' : ''}.`;
}
