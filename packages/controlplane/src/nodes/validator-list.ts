import type {
  SigningCounts,
  ValidatorListQuery,
  ValidatorPage,
  ValidatorView,
} from '@hoodcloud/contracts/http/signing';
import { WORST_FIRST } from '@hoodcloud/contracts/http/signing-text';
import type { SigningStatus } from '@hoodcloud/domain/signing/signing';
import { type RawBuilder, type Selectable, sql } from 'kysely';
import { containsText, type Db } from '../db/database.ts';
import type { NodesTable } from '../db/generated/tables.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { IS_REPLACED } from './down-as.ts';
import { onlineAt } from './liveness.ts';
import { signingView } from './signing-view.ts';

type Filter = Omit<ValidatorListQuery, 'limit' | 'cursor'>;

/** How many validators of a chain have one status. */
export interface SigningTally {
  readonly chain: string;
  readonly status: SigningStatus;
  readonly nodes: number;
  readonly unreported: number;
  readonly keys_missing: number;
}

type Row = Pick<
  Selectable<NodesTable>,
  'id' | 'name' | 'chain_profile_id' | 'node_type' | 'signing' | 'last_heartbeat_at'
> &
  Pick<ValidatorView, 'rollout_status'> & { readonly rank: number };

/** The nodes that have a `signingView`. */
const IS_VALIDATOR = sql`(node_type = 'validator' or signing ->> 'signedAs' is not null or signing ->> 'standing' <> 'inactive')`;

function validators({ chain_profile_id: chain, name, rollout_id: rollout }: Filter, now: Date): RawBuilder<unknown> {
  const online = onlineAt(now);
  const conditions = [
    sql`removed_at is null and not pending_approval and ${IS_VALIDATOR}`,
    // Its successor stands for the key. To show it as not signing would invite somebody to start it.
    sql`not ${IS_REPLACED}`,
    ...(chain ? [sql`chain_profile_id = ${chain}`] : []),
    ...(name ? [containsText('name', name)] : []),
    ...(rollout ? [sql`chain_profile_id = (select chain_profile_id from rollouts where id = ${rollout})`] : []),
  ];
  return sql`(
    select id, name, chain_profile_id, node_type, signing, last_heartbeat_at,
           case when signing is null then 'unknown'
                when ${online} then signing ->> 'status'
                else 'unknown' end as status
      from nodes n where ${sql.join(conditions, sql` and `)})`;
}

export async function tallySigning(db: Db, filter: Filter, now: Date): Promise<SigningTally[]> {
  const { rows } = await sql<SigningTally>`
    select chain_profile_id as chain, status, count(*)::int as nodes, (count(*) - count(signing))::int as unreported,
           count(signing -> 'keyLoss')::int as keys_missing
      from ${validators(filter, now)} v group by 1, 2`.execute(db);
  return rows;
}

export function signingCounts(tallies: readonly SigningTally[]): SigningCounts {
  const counts = Object.fromEntries([...WORST_FIRST, 'unreported'].map((name) => [name, 0])) as SigningCounts;
  for (const one of tallies) {
    counts[one.status] += one.nodes;
    counts.unreported += one.unreported;
    if (one.status === 'signing' && one.keys_missing > 0)
      counts.keys_missing = (counts.keys_missing ?? 0) + one.keys_missing;
  }
  return counts;
}

/**
 * One page of validators: by status, then those that the rollout is changing or has changed, then by name. Those that
 * report nothing come last, so that a fleet of old agents does not fill the page.
 */
export async function listValidators(db: Db, query: ValidatorListQuery, now: Date): Promise<ValidatorPage> {
  const [rank, name] = query.cursor ? decodeCursor(query.cursor, ['number', 'text']) : [-1, ''];
  const page = sql<Row>`
    select * from (
      select v.*, a.status as rollout_status,
             case when v.signing is null then 100 else array_position(${WORST_FIRST}::text[], v.status) * 3 end +
               case when a.status in ('in_progress', 'validating') then 0 when a.started_at is not null then 1 else 2 end as rank
        from ${validators(query, now)} v
        left join rollout_nodes a on a.node_id = v.id and a.rollout_id = ${query.rollout_id ?? null}) ranked
     where (rank, name) > (${rank}::bigint, ${name})
     order by rank, name limit ${query.limit + 1}`;
  const [{ rows }, tallies] = await Promise.all([page.execute(db), tallySigning(db, query, now)]);
  const views = rows.flatMap((row) => {
    const { id: node_id, name: node_name, chain_profile_id, rollout_status } = row;
    const signing = signingView(row, now);
    return signing ? { rank: row.rank, view: { node_id, node_name, chain_profile_id, signing, rollout_status } } : [];
  });
  return {
    ...toPage(
      views,
      query.limit,
      ({ view }) => view,
      (one) => [one.rank, one.view.node_name],
    ),
    counts: signingCounts(tallies),
  };
}
