import { medianOf } from '@hoodcloud/domain/health/agreement';
import type { Bystander, PeerHeights } from '@hoodcloud/domain/health/health-input';
import { LOOK_BACK_MS } from '@hoodcloud/domain/health/height-progress';
import { agreedHeight, type HeightWitness, type WitnessClock } from '@hoodcloud/domain/health/height-witnesses';
import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { SIGNS } from '../nodes/down-validators.ts';
import { onlineAt, silenceCountsFrom } from '../nodes/liveness.ts';
import { HAS_NO_PEERS } from '../nodes/node-readings.ts';

/** Node IDs are random, so the first ones are a fair sample of a large fleet. */
export const SAMPLE = 101;

/** Of the node `n`. A halted process may go on answering, and a notice stays after its fork. */
const HAS_HALTED = sql`exists (
  select from node_components part
   where part.node_id = n.id and part.halt_height is not null and part.halt_height - n.height between 0 and 1)`;

interface CheckedChain {
  readonly rolloutId: string;
  readonly chainProfileId: string;
  readonly blockIntervalMs: number | null;
}

interface Row extends Omit<HeightWitness, 'reference'> {
  readonly chain: string;
  readonly id: string;
  readonly referenceHeight: number | null;
  readonly referenceGrewAt: number | null;
}

/**
 * By chain and node ID: what the online nodes last said about the height. After an outage, those that have yet to
 * reconnect count too, so that the first one back does not decide alone.
 * @param only a further condition on the node `n`
 */
export async function loadWitnesses(
  db: Db,
  chains: readonly string[],
  now: Date,
  only: RawBuilder<unknown> = sql`true`,
): Promise<Map<string, Map<string, HeightWitness>>> {
  const witnesses = new Map(chains.map((chain) => [chain, new Map<string, HeightWitness>()]));
  if (chains.length === 0) return witnesses;
  const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
  const isPresent = sql`(${onlineAt(now)} or ${recovering} and n.state not in ('down', 'failed', 'terminated'))`;
  const isAlone = sql`(n.application_health in ('critical', 'unknown') or ${HAS_NO_PEERS} or ${HAS_HALTED})`;
  // A node lists a dead sentry as its peer for a minute or more. Only stuck nodes ask, which spares a scan of the fleet.
  const hasLostSentries = sql`n.height_grew_at < ${now}::timestamptz - interval '20 seconds' and (
    select bool_and(not ${isPresent} or ${isAlone} is true) from nodes n
     where n.chain_profile_id = c.chain and n.node_type = ${SENTRY} and n.height is not null and n.removed_at is null)`;
  const { rows } = await sql<Row>`
    select c.chain, w.* from unnest(${[...chains]}::text[]) as c(chain), lateral (
      select n.id, n.height, extract(epoch from n.height_grew_at)::float8 * 1000 as "grewAt",
             n.sync_status = 'syncing' as "isSyncing", n.state = 'maintenance' as "inMaintenance",
             (${isAlone} or ${hasLostSentries}) is true as "isCutOff",
             n.reference_height as "referenceHeight",
             extract(epoch from n.reference_grew_at)::float8 * 1000 as "referenceGrewAt"
        from nodes n
       where n.chain_profile_id = c.chain and n.height is not null and n.removed_at is null and ${only} and ${isPresent}
       order by n.id limit ${SAMPLE}) w`.execute(db);
  for (const { chain, id, referenceHeight: height, referenceGrewAt: grewAt, ...own } of rows) {
    witnesses.get(chain)?.set(id, { ...own, reference: height === null ? null : { height, grewAt } });
  }
  return witnesses;
}

/**
 * The heights that the online nodes of a rollout's chain agree on; null when none reports one. The untouched nodes are
 * also asked apart, because a release that stalls every node that gets it must not outvote them.
 */
export async function loadPeerHeights(
  db: Db,
  { rolloutId, chainProfileId: chain, blockIntervalMs }: CheckedChain,
  when: Omit<WitnessClock, 'blockIntervalMs'>,
): Promise<PeerHeights | null> {
  const clock = { ...when, blockIntervalMs };
  const load = async (only = sql`true`) => [
    ...((await loadWitnesses(db, [chain], new Date(clock.now), only)).get(chain)?.values() ?? []),
  ];
  const ofAll = agreedHeight(await load(), clock);
  if (ofAll === null) return null;
  const untouched = await load(sql`n.application_health in ('ok', 'degraded') and ${isUnchanged(rolloutId)}`);
  const untouchedHeight = agreedHeight(untouched, clock)?.height ?? null;
  const atHead = untouched.filter(({ height }) => height >= (untouchedHeight ?? 0));
  const bestHeight = Math.max(ofAll.height, untouchedHeight ?? 0);
  const earlierHeights: Record<number, number | null> = {};
  for (const ms of LOOK_BACK_MS)
    earlierHeights[ms] = await loadHeightAt(db, chain, bestHeight, new Date(clock.now - ms));
  return {
    bestHeight,
    earlierHeights,
    untouchedHeight,
    untouchedGrewAt: medianOf(atHead.map(({ grewAt }) => grewAt)),
  };
}

/** The best height that some of the nodes which have now reached `reached` had reported by that time. */
async function loadHeightAt(db: Db, chain: string, reached: number, at: Date): Promise<number | null> {
  const { rows } = await sql<{ height: number | null }>`
    select max(beat.height) as height
      from (select id from nodes where chain_profile_id = ${chain} and height >= ${reached} and removed_at is null
             order by id limit ${SAMPLE}) n,
           lateral (select (h.judged ->> 'height')::float8 as height from node_heartbeats h
                     where h.node_id = n.id and h.received_at <= ${at} order by h.received_at desc limit 1) beat`.execute(
    db,
  );
  return rows[0]?.height ?? null;
}

/** The validators that run and that the rollout has not changed. If there are many, those that are worst off. */
export async function loadBystanders(
  db: Db,
  { rolloutId, chainProfileId }: { readonly rolloutId: string; readonly chainProfileId: string },
  now: Date,
): Promise<Bystander[]> {
  const { rows } = await sql<Bystander>`
    select n.name, n.signing, n.height, extract(epoch from n.signed_at)::float8 * 1000 as "signedAt",
           coalesce(extract(epoch from n.last_heartbeat_at - n.height_grew_at)::float8 * 1000, 0) as "stillMs",
           (select extract(epoch from max(h.received_at))::float8 * 1000 from node_heartbeats h
             where n.signing ->> 'status' <> 'signing' and h.node_id = n.id
               and h.received_at > ${now}::timestamptz - interval '1 minute'
               and (h.judged #>> '{signing,status}' = 'unknown' or h.judged ->> 'application_health' = 'critical')) as "awayAt"
      from nodes n
     where n.chain_profile_id = ${chainProfileId} and n.signed_at is not null and ${SIGNS} and ${onlineAt(now)}
       and n.state <> 'maintenance' and n.application_health in ('ok', 'degraded') and ${isUnchanged(rolloutId)}
     order by n.signed_at limit ${SAMPLE}`.execute(db);
  return rows;
}

/** The rollout has not attempted the node `n`. */
export function isUnchanged(rolloutId: string): RawBuilder<boolean> {
  return sql<boolean>`not exists (
    select from rollout_nodes rn where rn.rollout_id = ${rolloutId} and rn.node_id = n.id and rn.attempt_count > 0)`;
}
