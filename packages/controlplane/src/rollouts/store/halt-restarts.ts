import type { OpenRestart, WantedRestart } from '@hoodcloud/domain/rollout/gates/halt-restarts';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { storableJson } from '../../db/storable-json.ts';
import { isOnline } from '../../nodes/liveness.ts';

/** How the staging error of a node begins while it fails its check. */
const UNHEALTHY = 'it is not healthy after its restart for the halt height: ';

export async function loadOpenRestarts(
  db: Db,
  chain: string,
  now: Date,
): Promise<(OpenRestart & { readonly rowId: string })[]> {
  const { rows } = await sql<Omit<OpenRestart, 'online'> & { rowId: string; heardAt: Date | null }>`
    select rn.id as "rowId", n.id as "nodeId", hr.status, hr.failure, n.last_heartbeat_at as "heardAt",
           extract(epoch from hr.began_at)::float8 * 1000 as "beganAt"
      from halt_restarts hr join rollout_nodes rn on rn.id = hr.rollout_node_id join nodes n on n.id = rn.node_id
     where hr.status <> 'ended' and n.chain_profile_id = ${chain}
     order by hr.began_at`.execute(db);
  return rows.map(({ heardAt, ...row }) => ({ ...row, online: isOnline(heardAt, now) }));
}

/** A node that has failed its last check is still compared with what it was before that one. */
export async function beginRestart(
  tx: Db,
  rowId: string,
  goal: WantedRestart['goal'],
  baseline: object | null,
): Promise<void> {
  await sql`
    insert into halt_restarts as hr (rollout_node_id, goal, baseline)
    values (${rowId}, ${goal}, ${baseline && storableJson(baseline)}::jsonb)
    on conflict (rollout_node_id) do update
       set goal = excluded.goal, status = excluded.status, began_at = excluded.began_at, since = null, failure = null,
           baseline = case when hr.status = 'failed' then hr.baseline else excluded.baseline end`.execute(tx);
}

/** Records that the row takes over another rollout's height without a restart. Clearing it needs one all the same. */
export async function noteInheritedHeight(tx: Db, rowId: string): Promise<void> {
  await sql`insert into halt_restarts (rollout_node_id, goal, status) values (${rowId}, 'armed', 'ended')
            on conflict do nothing`.execute(tx);
}

/** Starts the checks of the nodes whose agents have answered. A command that replaced the restart's runs after it. */
export async function beginRestartChecks(db: Db): Promise<void> {
  await sql`
    update halt_restarts hr
       set status = case when baseline is null then 'ended' else 'checking' end, since = clock_timestamp()
     where status = 'restarting'
       and not exists (select from rollout_nodes rn join agent_commands c on c.id = rn.stage_command_id
                        where rn.id = hr.rollout_node_id and c.result_taken_at is null)`.execute(db);
}

/** The check starts over, so that a node that has been repaired can pass. The first failure says the most, and stays. */
export async function failRestartCheck(db: Db, rowId: string, failure: string, since: Date): Promise<void> {
  await sql`update halt_restarts set status = 'failed', failure = coalesce(failure, ${failure}), since = ${since}
             where rollout_node_id = ${rowId} and status in ('checking', 'failed')`.execute(db);
  await sql`update rollout_nodes rn set stage_error = ${UNHEALTHY} || hr.failure, updated_at = now()
              from halt_restarts hr
             where rn.id = ${rowId} and hr.rollout_node_id = rn.id and hr.status = 'failed'
               and rn.stage_error is null and rn.stage_state <> 'activated'`.execute(db);
}

/** @param status as it was read, so that a newer restart of the node is left alone */
export async function endRestart(db: Db, rowId: string, status: OpenRestart['status']): Promise<void> {
  await sql`update rollout_nodes set stage_error = null, updated_at = now()
             where id = ${rowId} and starts_with(stage_error, ${UNHEALTHY})`.execute(db);
  await sql`update halt_restarts set status = 'ended' where rollout_node_id = ${rowId} and status = ${status}`.execute(
    db,
  );
}
