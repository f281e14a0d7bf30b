import type { Page } from '@hoodcloud/contracts/common/fields';
import type { CheckpointView } from '@hoodcloud/contracts/http/checkpoints';
import { type NodeListQuery, type NodeView, nodeSchema } from '@hoodcloud/contracts/http/nodes';
import { isCrashLooping } from '@hoodcloud/domain/health/crash-loop';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { driftOf } from '@hoodcloud/domain/health/version-drift';
import { displayState } from '@hoodcloud/domain/node-health/node-health';
import { ZONE_LABEL } from '@hoodcloud/domain/plan/plan-share';
import { agentRelease, isAgentOutdated } from '@hoodcloud/domain/release/agent-binary';
import { APPLICATION_HEALTHS } from '@hoodcloud/domain/state/node-state';
import { type Selectable, sql } from 'kysely';
import { containsText, type Db } from '../db/database.ts';
import type { NodeComponentsTable, NodeConfigStateTable, NodesTable } from '../db/generated/tables.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound } from '../http/problem-error.ts';
import { shownColumns } from '../http/views.ts';
import { isOnline, onlineAt } from './liveness.ts';
import { conditionViews, isAmong, loadConditions } from './node-conditions.ts';
import { holdViews } from './node-holds.ts';
import { lagsOf } from './node-metrics.ts';
import { loadShippedAgents, type ShippedAgents } from './shipped-agents.ts';
import { signingView } from './signing-view.ts';

/** One page of nodes in the order of their names. */
export async function listNodes(db: Db, filter: NodeListQuery): Promise<Page<NodeView>> {
  let select = db
    .selectFrom('nodes')
    .selectAll()
    .orderBy('name')
    .limit(filter.limit + 1);
  if (filter.cursor) select = select.where('name', '>', String(decodeCursor(filter.cursor, ['text'])[0]));
  if (filter.chain_profile_id) select = select.where('chain_profile_id', '=', filter.chain_profile_id);
  if (filter.node_type) select = select.where('node_type', '=', filter.node_type);
  if (filter.state) select = select.where('state', '=', filter.state);
  if (filter.node_id) select = select.where('id', 'in', filter.node_id);
  else if (filter.state !== 'terminated') select = select.where('removed_at', 'is', null);
  if (filter.name) select = select.where(containsText('name', filter.name));
  if (filter.zone) select = select.where(sql<boolean>`labels->>${ZONE_LABEL} = ${filter.zone}`);
  if (filter.version) select = select.where(runsVersion(filter.version));
  const now = new Date();
  if (filter.online) select = select.where(onlineAt(now), '=', filter.online === 'true');
  const rows = await select.execute();
  return toPage(rows, filter.limit, await viewsOf(db, rows, now), (row) => [row.name]);
}

/** Loads what the views of these nodes need besides their rows. */
async function viewsOf(db: Db, rows: readonly NodeRow[], now: Date): Promise<(row: NodeRow) => NodeView> {
  const ids = rows.map(({ id }) => id);
  const [components, holds, lags, shipped, observed] = await Promise.all([
    componentsOf(db, ids),
    holdViews(db, ids, now),
    lagsOf(db, ids, now),
    loadShippedAgents(db),
    loadConditions(db, now, isAmong(ids)),
  ]);
  return (row) => {
    const seen = observed.get(row.id);
    return {
      ...nodeView(row, components.get(row.id) ?? [], shipped, now),
      conditions: seen ? conditionViews(seen) : [],
      holds: holds.get(row.id) ?? [],
      lag_blocks: lags.get(row.id) ?? null,
    };
  };
}

function runsVersion(version: string) {
  return sql<boolean>`exists (select from node_config_state s where s.node_id = nodes.id and s.binary_version = ${version})`;
}

/** One node; null when there is none. */
export async function findNode(db: Db, id: string): Promise<NodeView | null> {
  const row = await db.selectFrom('nodes').selectAll().where('id', '=', id).executeTakeFirst();
  return row ? (await viewsOf(db, [row], new Date()))(row) : null;
}

type NodeRow = Selectable<NodesTable>;

type ComponentRow = Selectable<NodeComponentsTable> &
  Partial<Pick<Selectable<NodeConfigStateTable>, 'binary_version'>> & {
    version_source: string | null;
    rolled_out_checksum: string | null;
    recorded_checksums: readonly (string | null)[];
    version_set_at: Date | null;
    config_hashes: unknown;
  };

async function componentsOf(db: Db, nodeIds: readonly string[]): Promise<Map<string, ComponentRow[]>> {
  const rows = await db
    .selectFrom('node_components as c')
    .leftJoin('node_config_state as s', (join) =>
      join.onRef('s.node_id', '=', 'c.node_id').onRef('s.binary_name', '=', 'c.binary_name'),
    )
    .selectAll('c')
    .select([
      's.binary_version',
      's.version_source',
      's.config_hashes',
      's.rolled_out_checksum',
      's.updated_at as version_set_at',
    ])
    .select(sql<(string | null)[]>`array[s.installed_checksum, s.binary_checksum]::text[]`.as('recorded_checksums'))
    .where('c.node_id', '=', sql<string>`any(${[...nodeIds]}::uuid[])`)
    .orderBy('c.binary_name')
    .execute();
  return Map.groupBy(rows, ({ node_id }) => node_id);
}

function nodeView(
  row: NodeRow,
  components: readonly ComponentRow[],
  shipped: ShippedAgents,
  now: Date,
): Omit<NodeView, 'holds'> {
  const agent_version = agentRelease(row.agent_version, row.agent_capabilities);
  return {
    ...shownColumns(nodeSchema, row),
    labels: row.labels as Record<string, string>,
    display_state: displayState(row.state, row.application_health, row.sync_status).text,
    signing: signingView(row, now),
    online: isOnline(row.last_heartbeat_at, now),
    agent_version,
    agent_outdated: isAgentOutdated(agent_version, row.agent_checksum, shipped.get(row.platform)),
    components: components.map((component) => componentView(component, row.state === 'maintenance', now)),
  };
}

function componentView(row: ComponentRow, inMaintenance: boolean, now: Date): NodeView['components'][number] {
  const isReportOlder = row.updated_at < (row.version_set_at ?? row.updated_at);
  const named = inMaintenance && !isReportOlder && mayRunAnother(row) ? null : row;
  const { rolled_out_checksum: rolledOut, running_checksum: running, installed_checksum: installed } = row;
  return {
    ...shownColumns(nodeSchema.shape.components.element, row),
    binary_version: named?.binary_version ?? null,
    version_source: (named?.version_source ?? 'unknown') as NodeView['components'][number]['version_source'],
    configs: configsOf(row),
    crash_looping: isCrashLooping(row.restart_times.map(Number), now.getTime()),
    health: APPLICATION_HEALTHS.find((known) => known === row.health) ?? 'unknown',
    checkpoints: row.checkpoints as CheckpointView[],
    host_changes: inMaintenance ? [] : row.host_changes,
    drift: inMaintenance || isReportOlder ? null : driftOf({ rolledOut, running, installed }),
  };
}

/** An attempt records its version only with its result, which a slow start or a silent runtime delays for minutes. */
function mayRunAnother({
  running_checksum: running,
  recorded_checksums: recorded,
  health_error,
}: ComponentRow): boolean {
  return running === null ? health_error?.startsWith(UNREADABLE) === true : !recorded.includes(running);
}

/** Compares the checksums that rollouts wrote with those the agent reported. An empty hash means a missing file. */
function configsOf(row: ComponentRow): NodeView['components'][number]['configs'] {
  const found = (row.config_checksums ?? {}) as Record<string, string>;
  return Object.entries((row.config_hashes ?? {}) as Record<string, string>)
    .sort(([one], [other]) => one.localeCompare(other))
    .map(([path, written]) => {
      const seen = found[path];
      const missing = (seen === undefined || seen === '') && written !== '';
      return { path, state: seen === written ? 'as_written' : missing ? 'missing' : 'edited' };
    });
}

/** @throws ProblemError 404 */
export async function nodeById(db: Db, id: string): Promise<NodeView> {
  const node = await findNode(db, id);
  if (!node) throw notFound('node', id);
  return node;
}
