import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import { sql } from 'kysely';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from './rows.ts';

const secondsAgo = (seconds: number) => new Date(Date.now() - seconds * 1000);

/** Seconds from the start of an attempt to each phase. */
const PHASES = { PREPARING: 0, STOPPED: 14, MUTATING: 17, STARTING: 18, VERIFYING: 28, COMPLETED: 88 } as const;

/**
 * A running canary rollout over `NAME-1` to `NAME-6`, with events and half an hour of heartbeats. The canary started 15
 * minutes ago and then dropped from 40 peers to 25. Four more nodes followed, each down for longer; the last is pending.
 */
export async function insertObservedRollout(db: Database, name: string): Promise<string> {
  const rolloutId = await insertRollout(db, {
    chain_profile_id: name,
    strategy: 'canary',
    batch_size: 2,
    status: 'running',
    started_at: secondsAgo(900),
    targets_resolved_at: secondsAgo(900),
    total_nodes: 6,
    succeeded_nodes: 5,
    pending_nodes: 1,
  });
  for (const [index, ago] of [900, 500, 499, 400, 399, null].entries()) {
    const nodeId = await insertNode(db, { name: `${name}-${index + 1}`, chain_profile_id: name });
    const startedAt = ago === null ? null : secondsAgo(ago);
    await insertRolloutNode(db, rolloutId, nodeId, {
      batch_index: Math.ceil(index / 2),
      ...(ago !== null && {
        status: 'succeeded',
        upgrade_phase: 'COMPLETED',
        attempt_count: 1,
        started_at: startedAt,
        ended_at: secondsAgo(ago - PHASES.COMPLETED),
        duration_ms: PHASES.COMPLETED * 1000,
        downtime_ms: 4000 + index * 1500,
      }),
    });
    await sql`
      insert into events (subject_type, subject_id, rollout_id, node_id, kind, actor, data, occurred_at)
      select 'node', ${nodeId}, ${rolloutId}, ${nodeId}, 'node_upgrade_phase_changed', 'system:gateway',
             jsonb_build_object('phase', key), ${startedAt}::timestamptz + make_interval(secs => value::int)
        from jsonb_each_text(${json(PHASES)}::jsonb) where ${startedAt}::timestamptz is not null
       order by value::int`.execute(db);
    await insertHeartbeats(db, nodeId, index === 0 ? startedAt : null, startedAt);
  }
  return rolloutId;
}

/** One every 10 s, on a chain with a block every 5 s. The new version needs 3 GB instead of 2. */
async function insertHeartbeats(
  db: Database,
  nodeId: string,
  losesPeersAt: Date | null,
  upgradedAt: Date | null,
): Promise<void> {
  await sql`
    insert into node_heartbeats (node_id, session_id, received_at, lag, components, judged)
    select ${nodeId}, gen_random_uuid(), at,
           case when at - ${upgradedAt}::timestamptz between '15 s' and '45 s' then 3 else 0 end,
           jsonb_build_array(jsonb_build_object('binary_name', 'cometbft', 'metrics', jsonb_build_array(
             jsonb_build_object('name', 'comet_peers', 'value', case when at > ${losesPeersAt} then 25 else 40 end)),
             'memory_bytes', (case when at > ${upgradedAt} then 3 else 2 end * 2 ^ 30)::bigint::text)),
           jsonb_build_object('height', 4181000 - 2 * beat)
      from generate_series(0, 180) as beat, lateral (select now() - beat * interval '10 s' as at) t`.execute(db);
}

/**
 * A running rollout of plan `v2` at height 1,000, with the chain at height 880 and an armed node of each of the types,
 * named `NAME-1` and so on.
 */
export async function insertArmedFork(
  db: Database,
  name: string,
  types: readonly string[] = ['validator', 'sentry', 'sentry', 'rpc'],
): Promise<{ rolloutId: string; nodeIds: string[] }> {
  const rolloutId = await insertRollout(db, {
    chain_profile_id: name,
    strategy: 'all_at_once',
    status: 'running',
    stage: true,
    activation: 'plan',
    plan_name: 'v2',
    start_at_height: 1000,
    started_at: secondsAgo(600),
    targets_resolved_at: secondsAgo(600),
    total_nodes: types.length,
    pending_nodes: types.length,
  });
  const chain = { chain_profile_id: name, best_height: 880, grew_at: new Date(), block_interval_ms: 6000 };
  await db.insertInto('chain_heights').values(chain).execute();
  const nodeIds: string[] = [];
  for (const [index, node_type] of types.entries()) {
    const nodeId = await insertNode(db, {
      name: `${name}-${index + 1}`,
      chain_profile_id: name,
      node_type,
      height: 880,
    });
    const armed = { stage_goal: 'armed', stage_state: 'armed', previous_installed_checksum: checksumOf('a') } as const;
    await insertRolloutNode(db, rolloutId, nodeId, { ...armed, previous_version: 'v1.0.0' });
    nodeIds.push(nodeId);
  }
  return { rolloutId, nodeIds };
}

/** Takes the nodes of `insertArmedFork` to the fork. They have swapped, and see this percentage of the voting power. */
export async function swapAtFork(db: Database, name: string, nodeIds: string[], percent: number): Promise<void> {
  await db.updateTable('chain_heights').set({ best_height: 1000 }).where('chain_profile_id', '=', name).execute();
  await db.updateTable('nodes').set({ height: 1000 }).where('id', 'in', nodeIds).execute();
  const running = { running_checksum: checksumOf('b') };
  await db.updateTable('node_components').set(running).where('node_id', 'in', nodeIds).execute();
  const swapped = { stage_state: 'activated' } as const;
  await db.updateTable('rollout_nodes').set(swapped).where('node_id', 'in', nodeIds).execute();
  const votes = { height: '1001', round: 0, voted_power: `${percent}`, total_power: '100', own_vote: true };
  const report = { binary_name: 'cometbft', metrics: [{ name: 'comet_peers', value: 7 }], consensus_votes: votes };
  const heartbeats = nodeIds.map((id) => ({ node_id: id, session_id: id, components: json([report]) }));
  await db.insertInto('node_heartbeats').values(heartbeats).execute();
}
