import { AGENT_OPERATIONS, type AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';

/** Nodes skipped at the start belong to no batch (-1) and come last. */
export const BATCH_ORDER = sql<number>`case when rn.batch_index < 0 then 2147483647 else rn.batch_index end`;

export function selectNodes(db: Db, rolloutId: string) {
  return db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('rollouts as r', 'r.id', 'rn.rollout_id')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .leftJoin('node_components as c', (join) =>
      join.onRef('c.node_id', '=', 'rn.node_id').onRef('c.binary_name', '=', 'r.binary_name'),
    )
    .leftJoinLateral(
      (eb) =>
        eb
          .selectFrom('agent_commands as ac')
          .selectAll()
          .whereRef('ac.rollout_node_id', '=', 'rn.id')
          .where('ac.operation', 'in', [...AGENT_OPERATIONS])
          .orderBy('ac.created_at', 'desc')
          .limit(1)
          .as('cmd'),
      (join) => join.onTrue(),
    )
    .leftJoinLateral(
      (eb) =>
        eb
          .selectFrom('health_validations as v')
          .select(['v.reasons', 'v.attempt_id', 'v.watch_until', 'v.watch_reason', 'v.regressed_at'])
          .whereRef('v.rollout_node_id', '=', 'rn.id')
          .orderBy('v.created_at', 'desc')
          .limit(1)
          .as('health'),
      (join) => join.onTrue(),
    )
    .selectAll('rn')
    .select([
      BATCH_ORDER.as('batch_order'),
      'r.stage',
      'n.name as node_name',
      'n.state as node_state',
      'n.last_heartbeat_at',
      'n.height',
      'c.running_checksum as current_checksum',
      sql<boolean | null>`c.installed_checksum = rn.installed_checksum`.as('has_release'),
      'cmd.attempt_id as command_attempt_id',
      sql<AgentOperation | null>`cmd.operation`.as('operation'),
      'cmd.status as command_status',
      'cmd.action_index',
      'cmd.action_name',
      'cmd.progress_pct',
      'cmd.progress_note',
      'cmd.progress_at',
      'cmd.action_since',
      'cmd.created_at as command_created_at',
      'cmd.delivered_at',
      'cmd.acknowledged_at',
      'cmd.deadline_at',
      'cmd.late_result',
      'health.watch_until',
      'health.watch_reason',
      'health.regressed_at',
      'health.reasons as health_reasons',
      'health.attempt_id as health_attempt_id',
    ])
    .where('rn.rollout_id', '=', rolloutId);
}

/** A node's row in a rollout, with its latest command and health check. */
export type RolloutNodeRow = Awaited<ReturnType<ReturnType<typeof selectNodes>['executeTakeFirstOrThrow']>>;
