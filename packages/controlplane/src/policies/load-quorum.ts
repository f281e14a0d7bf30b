import { VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { countQuorum, type VotingNode } from '@hoodcloud/domain/policy/count-quorum';
import { DEFAULT_QUORUM, type QuorumFacts, type QuorumRule } from '@hoodcloud/domain/policy/quorum-facts';
import { NO_MEMBER_STATES } from '@hoodcloud/domain/rollout/snapshot/availability';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { VOTING_POWER } from '../nodes/voting-power.ts';
import { FLYING, isDown, isUnavailable } from './unavailable-nodes.ts';

/** What the quorum guard needs to know of a chain's profile. */
export interface QuorumSettings {
  /** `health.max_block_interval_seconds` in milliseconds; null when the chain has none. */
  maxBlockIntervalMs(chainProfileId: string): Promise<number | null>;
  /** The profile's `quorum`. Null or absent if it has none. */
  quorum?(chainProfileId: string): Promise<QuorumRule | null>;
}

/** The profile's rule, or else the default if an agent has read voting power from the chain. */
export async function loadQuorumRule(db: Db, chains: QuorumSettings, chain: string): Promise<QuorumRule | null> {
  const configured = await chains.quorum?.(chain);
  if (configured) return configured;
  const { rows } = await sql<{ onlyWarns: boolean }>`
    select exists (select from unguarded_chains where chain_profile_id = ${chain}) as "onlyWarns"
      from nodes where chain_profile_id = ${chain} and voting_key is not null limit 1`.execute(db);
  return rows[0] ? { ...DEFAULT_QUORUM, ...rows[0] } : null;
}

/** A chain's voting power; null if it has no quorum rule. */
export async function loadQuorum(
  db: Db,
  chains: QuorumSettings,
  chain: string,
  now: Date,
): Promise<QuorumFacts | null> {
  const rule = await loadQuorumRule(db, chains, chain);
  if (rule === null) return null;
  const { rows } = await sql<Omit<VotingNode, 'configured'> & { configured: string | null }>`
    select n.id, n.name, n.node_type as "nodeType", n.voting_key as key, n.reported_power as report,
           (${VOTING_POWER})::text as configured,
           case when n.chain_power > 0 then jsonb_build_object('total', n.chain_power::text,
             'at', extract(epoch from n.voting_power_at) * 1000) end as "metricTotal",
           flying.node_id is not null as "isInFlight", ${isUnavailable(now)} as "isUnavailable", ${isDown(now)} as "isDown",
           coalesce(extract(epoch from n.last_heartbeat_at - n.height_grew_at)::float8 * 1000, 0) as "stillMs"
      from nodes n ${FLYING}
     where n.chain_profile_id = ${chain} and n.state <> all(${[...NO_MEMBER_STATES]}::text[])
       and (n.voting_key is not null or n.voting_power_at is not null or n.labels->>'voting_power' is not null
            or n.node_type = any(${[VALIDATOR, ...rule.nodeTypes]}::text[]))
     order by n.name`.execute(db);
  const height = await db
    .selectFrom('chain_heights')
    .select('grew_at')
    .where('chain_profile_id', '=', chain)
    .executeTakeFirst();
  const stillMs = now.getTime() - (height?.grew_at ?? now).getTime();
  return countQuorum(
    { ...rule, chain, stillMs, maxBlockIntervalMs: await chains.maxBlockIntervalMs(chain) },
    rows.map((row) => ({ ...row, configured: row.configured === null ? null : BigInt(row.configured) })),
    now.getTime(),
  );
}
