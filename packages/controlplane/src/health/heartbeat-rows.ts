import type { BlockRate, ChainHeight } from '@hoodcloud/domain/health/chain-height';
import type { HeightWitness, Sighting } from '@hoodcloud/domain/health/height-witnesses';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';
import { writeNodeReadings } from '../nodes/node-readings.ts';
import type { Evaluation, ReportedPower } from './chain-evaluator.ts';
import type { VotingReading } from './reported-power.ts';

const MAX_INT4 = 2_147_483_647;

interface LockedNode {
  readonly session_id: string;
  readonly id: string;
  readonly chainProfileId: string;
  readonly inMaintenance: boolean;
  readonly height: number | null;
  readonly grewAt: number | null;
  readonly referenceHeight: number | null;
  readonly referenceGrewAt: number | null;
  readonly signing: Signing | null;
  readonly now: number;
}

/** A node's row while a batch of heartbeats is applied to it. Times are epoch milliseconds of the database's clock. */
export class NodeRow {
  readonly id: string;
  readonly chainProfileId: string;
  readonly now: number;
  /** The node is being upgraded, so a health check may be waiting for this heartbeat. */
  readonly inMaintenance: boolean;
  height: number | null;
  heightGrewAt: number | null;
  reference: Sighting | null;
  signing: Signing | null;
  evaluation: Evaluation | null = null;
  clockSkewMs: number | null = null;
  power: ReportedPower = { own: null, total: null };
  voting: VotingReading | null = null;

  constructor(row: Omit<LockedNode, 'session_id'>) {
    this.id = row.id;
    this.chainProfileId = row.chainProfileId;
    this.height = row.height;
    this.heightGrewAt = row.grewAt;
    this.reference = row.referenceHeight === null ? null : { height: row.referenceHeight, grewAt: row.referenceGrewAt };
    this.signing = row.signing;
    this.now = row.now;
    this.inMaintenance = row.inMaintenance;
  }

  /** A higher height counts as growth. A lower one, after a state reset, becomes the new starting point. */
  applyHeight(height: number | null): void {
    if (height === null) return;
    if (this.height === null || height > this.height) this.heightGrewAt = this.now;
    this.height = height;
  }

  applyReference(height: number | null): void {
    const known = this.reference;
    this.reference =
      height === null ? null : { height, grewAt: known && height <= known.height ? known.grewAt : this.now };
  }

  /** Null until it has reported a height. */
  get witness(): HeightWitness | null {
    const { height, heightGrewAt: grewAt, inMaintenance, reference } = this;
    const isSyncing = this.evaluation?.sync_status === 'syncing';
    return height === null ? null : { height, grewAt, isSyncing, inMaintenance, reference };
  }

  applyEvaluation(evaluation: Evaluation, clockSkewMs: number | null): void {
    this.evaluation = evaluation;
    if (clockSkewMs !== null) this.clockSkewMs = Math.max(-MAX_INT4, Math.min(MAX_INT4, Math.round(clockSkewMs)));
  }
}

/** Locks and returns the nodes of the open sessions, by session. Locking in id order prevents gateway deadlocks. */
export async function lockNodesOfSessions(tx: Db, sessionIds: readonly string[]): Promise<Map<string, NodeRow>> {
  const { rows } = await sql<LockedNode>`
    select s.id as session_id, n.id, n.chain_profile_id as "chainProfileId", n.height,
           n.state = 'maintenance' as "inMaintenance", extract(epoch from n.height_grew_at)::float8 * 1000 as "grewAt",
           n.reference_height as "referenceHeight", n.signing,
           extract(epoch from n.reference_grew_at)::float8 * 1000 as "referenceGrewAt",
           extract(epoch from clock_timestamp())::float8 * 1000 as now
      from agent_sessions s join nodes n on n.id = s.node_id
     where s.id = any(${sessionIds}::uuid[]) and s.ended_at is null
     order by n.id
       for no key update of n`.execute(tx);
  return new Map(rows.map((row) => [row.session_id, new NodeRow(row)]));
}

export interface ChainPace extends ChainHeight, BlockRate {
  /** Present once the height has grown in this batch. */
  readonly isConfirmed?: boolean;
}

/** Locks and returns the best heights of these chains, in id order. Chains without a reported height are absent. */
export async function lockChainHeights(tx: Db, chainIds: readonly string[]): Promise<Map<string, ChainPace>> {
  const { rows } = await sql<ChainPace & { id: string }>`
    select chain_profile_id as id, best_height as "bestHeight", extract(epoch from grew_at)::float8 * 1000 as "grewAt",
           block_interval_ms as "blockIntervalMs", blocks_measured as "blocksMeasured"
      from chain_heights where chain_profile_id = any(${chainIds}) order by 1 for no key update`.execute(tx);
  return new Map(rows.map(({ id, ...row }) => [id, row]));
}

/** Writes each node's liveness and the evaluation of its last heartbeat. */
export async function writeNodes(tx: Db, nodes: readonly NodeRow[]): Promise<void> {
  const rows = nodes.map((node) => ({
    id: node.id,
    application_health: node.evaluation?.application_health ?? 'unknown',
    sync_status: node.evaluation?.sync_status ?? 'unknown',
    height: node.height,
    height_grew_at: node.heightGrewAt,
    reference_height: node.reference?.height ?? null,
    reference_grew_at: node.reference?.grewAt ?? null,
    clock_skew_ms: node.clockSkewMs,
    voting_power: node.power.own,
    chain_power: node.power.total,
    voting_key: node.voting?.key ?? null,
    reported_power: node.voting?.report ?? null,
    signing: node.signing,
  }));
  await writeNodeReadings(tx, rows);
}

/** Writes the best height of each chain, unless another gateway has already written a higher one. */
export async function writeChainHeights(tx: Db, heights: ReadonlyMap<string, ChainPace>): Promise<void> {
  const rows = [...heights]
    .filter(([, row]) => row.isConfirmed !== undefined)
    .map(([id, row]) => ({
      id,
      best_height: row.bestHeight,
      grew_at: row.grewAt,
      block_interval_ms: row.blockIntervalMs,
      blocks_measured: row.blocksMeasured,
      confirmed: row.isConfirmed,
    }));
  if (rows.length === 0) return;
  await sql`
    insert into chain_heights (chain_profile_id, best_height, grew_at, block_interval_ms, blocks_measured, confirmed)
    select h.id, h.best_height, to_timestamp(h.grew_at / 1000), h.block_interval_ms, h.blocks_measured, h.confirmed
      from jsonb_to_recordset(${storableJson(rows)}::jsonb)
           as h(id text, best_height bigint, grew_at float8, block_interval_ms float8, blocks_measured integer, confirmed boolean)
     order by 1
    on conflict (chain_profile_id) do update
       set best_height = excluded.best_height, grew_at = excluded.grew_at, block_interval_ms = excluded.block_interval_ms,
           blocks_measured = excluded.blocks_measured, confirmed = excluded.confirmed
     where chain_heights.best_height < excluded.best_height`.execute(tx);
}
