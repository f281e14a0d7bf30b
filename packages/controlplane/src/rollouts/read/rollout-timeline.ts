import type { NodeTimeline, RolloutTimeline, RolloutTimelineQuery } from '@hoodcloud/contracts/http/rollout-history';
import { sql } from 'kysely';
import { containsText, type Db } from '../../db/database.ts';
import { decodeCursor, toPage } from '../../http/page-cursor.ts';
import { timestamp, timestampOrNull } from '../../http/views.ts';

/** An attempt has at most eight phases, unless it is resumed again and again. */
const MOST_PHASES = 32;

const STARTED_MS = sql`floor(extract(epoch from rn.started_at) * 1000)::float8`;
/** Each order as a whole number that ascends, so that one cursor serves them all. */
const SORT_KEYS = {
  first: STARTED_MS,
  latest: sql`-${STARTED_MS}`,
  downtime: sql`-coalesce(rn.downtime_ms, -1)::float8`,
} as const;

interface Row extends Pick<NodeTimeline, 'node_id' | 'node_name' | 'batch_index' | 'status' | 'downtime_ms'> {
  readonly sort_key: number;
  readonly started_at: Date;
  readonly ended_at: Date | null;
  readonly phases: NodeTimeline['phases'] | null;
}

/** One page of the nodes that have started, each with the phases of its latest attempt. */
export async function findRolloutTimeline(
  db: Db,
  rolloutId: string,
  { order, name, cursor, limit }: RolloutTimelineQuery,
): Promise<RolloutTimeline> {
  const key = SORT_KEYS[order];
  const after = cursor === undefined ? null : decodeCursor(cursor, ['number', 'text']);
  // The page is chosen first, so that events are read only for its nodes.
  const { rows } = await sql<Row>`
    with page as materialized (
      select rn.node_id, n.name as node_name, rn.batch_index, rn.status, rn.started_at, rn.ended_at, rn.downtime_ms,
             ${key} as sort_key
        from rollout_nodes rn join nodes n on n.id = rn.node_id
       where rn.rollout_id = ${rolloutId} and rn.started_at is not null
         and ${name ? containsText('n.name', name) : sql`true`}
         and ${after ? sql`(${key}, n.name) > (${after[0]}::float8, ${after[1]}::varchar)` : sql`true`}
       order by sort_key, n.name limit ${limit + 1})
    select page.*,
           (select jsonb_agg(jsonb_build_object('phase', e.phase, 'at', e.occurred_at) order by e.id)
              from (select id, data ->> 'phase' as phase, occurred_at from events
                     where node_id = page.node_id and kind like 'node\\_upgrade\\_%' and data ->> 'phase' is not null
                       -- compared as text, so that the index by node is used and not the one by rollout
                       and rollout_id::text = ${rolloutId.toLowerCase()}::text and occurred_at >= page.started_at
                     order by id limit ${MOST_PHASES}) e) as phases
      from page order by sort_key, node_name`.execute(db);
  const page = toPage(rows, limit, timelineOf, (row) => [row.sort_key, row.node_name]);
  return { ...page, ...(await summaryOf(db, rolloutId)) };
}

function timelineOf({ sort_key: _, phases, ...row }: Row): NodeTimeline {
  return {
    ...row,
    started_at: timestamp(row.started_at),
    ended_at: timestampOrNull(row.ended_at),
    // The agent and the worker both report some phases.
    phases: (phases ?? [])
      .filter(({ phase }, index, all) => phase !== all[index - 1]?.phase)
      .map(({ phase, at }) => ({ phase, at: timestamp(new Date(at)) })),
  };
}

async function summaryOf(db: Db, rolloutId: string): Promise<Pick<RolloutTimeline, 'started_nodes' | 'downtime'>> {
  const { started, median, longest } = await db
    .selectFrom('rollout_nodes')
    .select([
      sql<number>`count(started_at)::int`.as('started'),
      sql<number | null>`percentile_disc(0.5) within group (order by downtime_ms)`.as('median'),
      sql<number | null>`max(downtime_ms)`.as('longest'),
    ])
    .where('rollout_id', '=', rolloutId)
    .executeTakeFirstOrThrow();
  const downtime = median === null || longest === null ? null : { median_ms: median, longest_ms: longest };
  return { started_nodes: started, downtime };
}
