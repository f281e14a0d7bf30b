import type { ConfigHashes } from '@hoodcloud/domain/node/eligibility';
import { type NamedNodeTypes, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import type { ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { IN_FLIGHT_NODE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { DOWN_AS } from '../../nodes/down-as.ts';
import { SIGNS } from '../../nodes/down-validators.ts';
import { HEARTBEAT_MS } from '../../nodes/liveness.ts';

/** The fields of a rollout that choose its nodes. */
export interface TargetChoice extends NamedNodeTypes {
  readonly chain_profile_id: string;
  readonly binary_name: string;
  /** Null: every node of the chain and its selected types. */
  readonly node_ids: readonly string[] | null;
}

/** Selects the rollout's target nodes, aliased as `n`. */
export function selectTargets(db: Db, spec: TargetChoice) {
  const nodes = db.selectFrom('nodes as n');
  if (spec.node_ids !== null) return nodes.where('n.id', '=', sql<string>`any(${spec.node_ids}::uuid[])`);
  const types = nodeTypesOf(spec);
  const ofChain = nodes
    .where('n.chain_profile_id', '=', spec.chain_profile_id)
    .where('n.state', 'not in', ['terminated', 'failed']);
  if (types !== null) return ofChain.where('n.node_type', 'in', types);
  // Other clients of the chain are no targets. A node that has not reported its components yet may be one.
  return ofChain.where(sql<boolean>`coalesce((select bool_or(own.binary_name = ${spec.binary_name})
    from node_components own where own.node_id = n.id), true)`);
}

/** The columns that have few distinct values in a fleet. */
const SHARED = [
  'chain_profile_id',
  'node_type',
  'state',
  'maintenance_owner',
  'in_attempt',
  'platform',
  'agent_capabilities',
  'pending_approval',
  'observe_only',
  'runtime_type',
  'artifact_kind',
  'running_checksum',
  'binary_version',
  'joined',
  'quarantined',
  'removed',
  'pinned',
  'down_as',
  'signs',
] as const;

/**
 * Reads the targets in one statement, with one row for all nodes that differ only in the lists. The driver spends more
 * time on a row for each node than Postgres spends on the query. The lists of a row are parallel.
 */
export function loadTargetGroups(db: Db, spec: TargetChoice) {
  return db
    .selectFrom(selectTargetRows(db, spec).as('t'))
    .select(SHARED)
    .select([
      sql<string[]>`json_agg(id)`.as('ids'),
      sql<string[]>`json_agg(name)`.as('names'),
      sql<number[]>`json_agg(place)`.as('places'),
      sql<ScopedNode['labels'][]>`json_agg(labels)`.as('labels'),
      sql<(number | null)[]>`json_agg(heartbeat_ms)`.as('heartbeats_ms'),
      sql<(ConfigHashes | null)[]>`json_agg(config_checksums)`.as('config_checksums'),
    ])
    .groupBy(SHARED)
    .execute();
}

/** Nodes that are alike. `places` are their positions among all targets in the order of the names, from 0. */
export type TargetGroup = Awaited<ReturnType<typeof loadTargetGroups>>[number];

function selectTargetRows(db: Db, spec: TargetChoice) {
  const { binary_name: binary } = spec;
  // `offset 0` forces one lookup for each node. With stale statistics, a join would read the whole table for each.
  const isOwn = sql<boolean>`node_id = n.id and binary_name = ${binary}`;
  const component = db.selectFrom('node_components').selectAll().where(isOwn).offset(sql.lit(0));
  const state = db.selectFrom('node_config_state').select('binary_version').where(isOwn).offset(sql.lit(0));
  return selectTargets(db, spec)
    .leftJoinLateral(component.as('c'), (join) => join.onTrue())
    .leftJoinLateral(state.as('s'), (join) => join.onTrue())
    .leftJoin('node_holds as h', (join) =>
      join.onRef('h.node_id', '=', 'n.id').on('h.kind', '=', 'pin').on('h.binary_name', '=', binary),
    )
    .select([
      'n.id',
      'n.name',
      'n.labels',
      'n.chain_profile_id',
      'n.node_type',
      'n.state',
      'n.maintenance_owner',
      'n.platform',
      'n.agent_capabilities',
      'n.pending_approval',
      'n.observe_only',
      'c.runtime_type',
      'c.artifact_kind',
      'c.running_checksum',
      'c.config_checksums',
      's.binary_version',
      sql<boolean>`n.joined_at is not null`.as('joined'),
      sql<boolean>`n.quarantined_at is not null`.as('quarantined'),
      sql<boolean>`n.removed_at is not null`.as('removed'),
      sql<boolean>`h.node_id is not null`.as('pinned'),
      sql<boolean>`n.maintenance_owner is not null and exists (select from rollout_nodes
        where rollout_id = n.maintenance_owner and node_id = n.id and status = any(${[...IN_FLIGHT_NODE_STATUSES]}) offset 0)`.as(
        'in_attempt',
      ),
      DOWN_AS.as('down_as'),
      SIGNS.as('signs'),
      HEARTBEAT_MS.as('heartbeat_ms'),
      sql<number>`row_number() over (order by n.name) - 1`.as('place'),
    ]);
}
