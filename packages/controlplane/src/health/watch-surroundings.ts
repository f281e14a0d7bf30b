import type { Bystander } from '@hoodcloud/domain/health/health-input';
import type { OtherCauses } from '@hoodcloud/domain/health/other-causes';
import { TROUBLES, type Trouble } from '@hoodcloud/domain/health/upgrade-watch';
import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { onlineAt } from '../nodes/liveness.ts';
import { isUnchanged, loadBystanders } from './load-witnesses.ts';
import type { OpenValidation } from './open-validations.ts';

/** What the rest of the chain shows while a rollout's nodes are watched. */
export interface WatchSurroundings extends OtherCauses {
  /** The trouble that most unchanged nodes have. One is not enough, because it may always be behind. */
  readonly shared: readonly Trouble[];
  readonly bystanders: readonly Bystander[];
}

export async function loadSurroundings(db: Db, check: OpenValidation, now: Date): Promise<WatchSurroundings> {
  const { rolloutId, chainProfileId: chain } = check;
  const { rows } = await sql<Record<Trouble, boolean> & OtherCauses>`
    with sentries as (
      select id, state from nodes where chain_profile_id = ${chain} and node_type = ${SENTRY} and removed_at is null)
    select count(*) filter (where n.signing ->> 'status' = 'not_signing')
             > greatest(1, count(*) filter (where n.signing ->> 'status' = 'signing')) as signing,
           count(*) filter (where n.sync_status in ('syncing', 'stalled')) > greatest(1, count(*) / 2) as lag,
           count(*) filter (where n.application_health = 'degraded') > greatest(1, count(*) / 2) as health,
           bool_or(n.application_health in ('ok', 'degraded')) is true as "hasWitness",
           (select bool_and(state = 'down') is true from sentries) as "areSentriesDown",
           (select extract(epoch from max(started_at))::float8 * 1000 from rollout_nodes
             where node_id = any(array(select id from sentries))
               and coalesce(ended_at, ${now}) > ${now}::timestamptz - interval '1 minute') as "sentryChangedAt"
      from nodes n
     where n.chain_profile_id = ${chain} and ${onlineAt(now)} and ${isUnchanged(rolloutId)}`.execute(db);
  const { hasWitness = false, areSentriesDown = false, sentryChangedAt = null } = rows[0] ?? {};
  const shared = TROUBLES.filter((trouble) => rows[0]?.[trouble]);
  return { shared, hasWitness, areSentriesDown, sentryChangedAt, bystanders: await loadBystanders(db, check, now) };
}
