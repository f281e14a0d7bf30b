import { hasHalted } from '@hoodcloud/domain/fork/fork-position';
import { baselineOf, withTakeover } from '@hoodcloud/domain/health/baseline';
import type { Baseline } from '@hoodcloud/domain/health/health-input';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { writeBaselines } from '../health-checks/check-results.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { maxBlockIntervalMs } from './heartbeat-ingest.ts';
import { readingsOf, type StoredReading, toReading } from './stored-readings.ts';

/** `health_validations.baseline` */
export interface StoredBaseline extends Baseline {
  /** The height of the fork for which the node had halted. */
  readonly haltHeight?: number;
}

interface Row {
  readonly id: string;
  readonly chainProfileId: string;
  /** The new release, if the agent may have started it before its command was written. */
  readonly startedEarly: string | null;
  /** The last height that the node has ever reported. */
  readonly lastHeight: number | null;
  /** The last turn that it had reported when this attempt started. */
  readonly lastTurn: number | null;
  /** The last report with keys from the release that this attempt replaced, if that is later than the readings. */
  readonly lastSigning: Signing | null;
  readonly readings: StoredReading[];
}

const PAGE = 200;

/**
 * Computes a baseline for every open health check from the heartbeats before its command. If another attempt ran
 * minutes earlier, the heartbeats before that one are used, because a just-restarted node would set too low a bar.
 * An agent may have swapped by itself long before the command, so the old release's last heartbeats count as well.
 */
export async function recordBaselines(db: Db, evaluators: ChainEvaluators): Promise<void> {
  for (let rows = await withoutBaseline(db); rows.length > 0; rows = await withoutBaseline(db)) {
    const baselines: { id: string; baseline: StoredBaseline }[] = [];
    for (const { id, chainProfileId, startedEarly, lastHeight, lastTurn, lastSigning, readings } of rows) {
      const before = beforeSwap(readings, startedEarly);
      const baseline = baselineOf(before.map(toReading), maxBlockIntervalMs(await evaluators.of(chainProfileId)));
      const haltHeight = haltedAt(before, lastHeight);
      // Missed turns are counted from here, and those of an earlier attempt are not this one's.
      const isLater = baseline.signing && lastTurn !== null && startedEarly === null;
      const signing = isLater ? { ...baseline.signing, lastTurn } : (baseline.signing ?? null);
      baselines.push({
        id,
        baseline: {
          ...withTakeover({ ...baseline, signing }, lastSigning),
          ...(haltHeight !== null && { haltHeight }),
        },
      });
    }
    await writeBaselines(db, baselines);
  }
}

/** A stopped process names no release, so its readings count only until the new release was seen to run. */
function beforeSwap(readings: readonly StoredReading[], startedEarly: string | null): StoredReading[] {
  let running = '';
  return readings
    .toSorted((a, b) => a.received_at - b.received_at)
    .filter(({ report }) => {
      running = report.running_checksum || running;
      return running !== startedEarly;
    });
}

function haltedAt(before: readonly StoredReading[], lastHeight: number | null): number | null {
  const sorted = before.toSorted((a, b) => a.received_at - b.received_at);
  const noticed = sorted.findLast(({ report }) => report.halt_notice)?.report.halt_notice;
  if (!noticed) return null;
  const heights = sorted.map((reading) => toReading(reading).height);
  const notice = { height: Number(noticed.height), plan: noticed.plan_name || null };
  const height = heights.findLast((known) => known !== null) ?? lastHeight;
  const position = { height, heightGrewAt: null, down: heights.at(-1) === null, notice, swappedBefore: false };
  return hasHalted(position, { height: null, plan: null }, null) ? notice.height : null;
}

/** Components that change together all get their baseline from before the first of them. */
async function withoutBaseline(db: Db): Promise<Row[]> {
  const { rows } = await sql<Row>`
    select v.id, o.chain_profile_id as "chainProfileId", n.height as "lastHeight", early.checksum as "startedEarly",
           coalesce(older.readings, '[]') || coalesce(r.readings, '[]') as readings,
           (select h.judged -> 'signing' -> 'lastTurn' from node_heartbeats h
             where h.node_id = v.node_id and h.received_at > commanded.at and h.received_at <= rn.started_at
               and h.judged -> 'signing' -> 'currentTurn' <> 'null'
             order by h.received_at desc limit 1) as "lastTurn",
           (select h.judged -> 'signing' from node_heartbeats h
             where h.node_id = v.node_id and h.received_at > commanded.at and h.received_at <= v.since
               and h.judged -> 'signing' -> 'keys' <> 'null'
               and exists (select from jsonb_array_elements(h.components) as part
                            where part.value ->> 'binary_name' = v.binary_name and v.expected_checksum <> ''
                              and part.value ->> 'running_checksum' not in ('', v.expected_checksum))
             order by h.received_at desc limit 1) as "lastSigning"
      from (select * from health_validations where status = 'open' and baseline is null limit ${PAGE}) v
      join nodes n on n.id = v.node_id
      join rollouts o on o.id = v.rollout_id
      join rollout_nodes rn on rn.id = v.rollout_node_id
     cross join lateral (
        select least(v.since, min(a.created_at)) as at from rollout_nodes part
          join rollout_nodes host on host.rollout_id = v.rollout_id and host.node_id = v.node_id
         -- The offset keeps this a lookup. With stale statistics a join scans all commands for every check.
         cross join lateral (select operation, attempt_id, created_at from agent_commands
                              where rollout_node_id = part.id offset 0) a
         where part.node_id = v.node_id and part.rollout_id = any(host.host_rollout_ids || host.rollout_id)
           and a.operation = 'UPGRADE'
           and (a.attempt_id = v.attempt_id or a.created_at > v.since - interval '15 minutes'
                or (host.host_rollout_ids is not null and a.created_at >= host.started_at))
      ) commanded
     cross join lateral (
        select case when o.activation <> 'rollout' and rn.attempt_direction = 'upgrade'
                    then v.expected_checksum end as checksum
      ) early
      left join lateral (
        select h.received_at as at from node_heartbeats h
         where early.checksum is not null and h.node_id = v.node_id and h.received_at <= commanded.at
           and exists (select 1 from jsonb_array_elements(h.components) as part
                        where part.value ->> 'binary_name' = v.binary_name
                          and part.value ->> 'running_checksum' not in ('', early.checksum))
         order by h.received_at desc limit 1
      ) last_old on true
      left join lateral (
        ${readingsOf(sql`h.received_at between last_old.at - interval '10 minutes' and last_old.at
                         and h.received_at < commanded.at - interval '10 minutes'`)}
      ) older on true
      left join lateral (
        ${readingsOf(sql`h.received_at between commanded.at - interval '10 minutes' and commanded.at`)}
      ) r on true`.execute(db);
  return rows;
}
