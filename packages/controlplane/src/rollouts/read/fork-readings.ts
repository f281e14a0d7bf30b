import type { ForkReading } from '@hoodcloud/domain/fork/fork-readiness';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { PEERS_OF_PART } from '../../nodes/heartbeat-peers.ts';

/** The protocol's `ConsensusVotes` as JSON, which writes 64-bit numbers as text. */
interface StoredVotes {
  readonly height: string;
  readonly round: number;
  readonly voted_power: string;
  readonly total_power: string;
  readonly own_vote?: boolean;
}

type Row = Omit<ForkReading, 'votes'> & { readonly id: string; readonly votes: StoredVotes | null };

/** By node id: what the last heartbeat says about one component. Nodes without a heartbeat are absent. */
export async function loadForkReadings(
  db: Db,
  binaryName: string,
  nodeIds: readonly string[],
): Promise<Map<string, ForkReading>> {
  const { rows } = await sql<Row>`
    select n.id, coalesce(part ->> 'metrics_error', '') = '' as answers, ${PEERS_OF_PART} as peers,
           part -> 'consensus_votes' as votes, (part ->> 'reference_height')::float8 as "referenceHeight"
      from unnest(${[...nodeIds]}::uuid[]) as n(id),
           lateral (select components from node_heartbeats where node_id = n.id order by received_at desc limit 1) h,
           jsonb_array_elements(h.components) as part
     where part ->> 'binary_name' = ${binaryName}`.execute(db);
  return new Map(rows.map(({ id, votes, ...reading }) => [id, { ...reading, votes: votes && roundOf(votes) }]));
}

function roundOf(votes: StoredVotes): ForkReading['votes'] {
  const [votedPower, totalPower] = [BigInt(votes.voted_power), BigInt(votes.total_power)];
  if (totalPower === 0n || votedPower > totalPower) return null;
  return { height: Number(votes.height), round: votes.round, votedPower, totalPower, ownVote: votes.own_vote ?? null };
}
