import { type Overview, overviewSchema, type RunningView } from '@hoodcloud/contracts/http/overview';
import type { FastifyInstance } from 'fastify';
import { sql } from 'kysely';
import { listApprovals } from '../approvals/approval-routes.ts';
import type { Database, Db } from '../db/database.ts';
import { type Identity, identityOf } from '../http/actor.ts';
import { route } from '../http/route.ts';
import { storedReason, storedReasons } from '../http/views.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { signingCounts, tallySigning } from '../nodes/validator-list.ts';
import { withLiveReadiness } from '../upcoming/live-readiness.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import {
  haltedChains,
  mostUrgent,
  openIncidents,
  outdatedAgents,
  pendingNodes,
  unnotifiedChains,
  waitingRollouts,
} from './attention.ts';
import { chainSummaries, totalHealth } from './chain-summaries.ts';

interface RunningRow extends Omit<RunningView, 'reason'> {
  readonly status_reason: string | null;
  readonly status_reason_params: unknown;
  readonly waiting: unknown;
  readonly created_at: Date;
}

const MOST_UPCOMING = 5;

/** `GET /overview`: the whole installation in one response. */
export function overviewRoutes(api: FastifyInstance, db: Database, files: ChainFiles): void {
  route(api, 'GET', '/overview', {
    scope: 'read',
    operationId: 'getOverview',
    summary: 'Get an overview of the installation',
    description:
      'Returns what needs an operator, which upgrades are coming, which rollouts are running, and the health ' +
      'and versions of each chain.',
    response: { 200: overviewSchema },
    handler: (request) => overview(db, files, identityOf(request)),
  });
}

async function overview(db: Database, files: ChainFiles, caller: Identity): Promise<Overview> {
  const [chains, upcoming, running, approvals, incidents, pending, agents, tallies] = await Promise.all([
    chainSummaries(db, files),
    readUpcoming(db),
    runningRollouts(db),
    listApprovals(db, caller),
    openIncidents(db),
    pendingNodes(db),
    outdatedAgents(db),
    tallySigning(db, {}, new Date()),
  ]);
  const unnotified = await unnotifiedChains(db, chains);
  return {
    ...mostUrgent([haltedChains(chains), waitingRollouts(approvals), incidents, pending, unnotified, agents]),
    upcoming: await Promise.all(upcoming.slice(0, MOST_UPCOMING).map((item) => withLiveReadiness(db, files, item))),
    upcoming_total: upcoming.length,
    running,
    nodes: chains.reduce((sum, { nodes }) => sum + nodes, 0),
    health: totalHealth(chains),
    validators: signingCounts(tallies),
    chains: chains.map((one) => ({
      ...one,
      validators: signingCounts(tallies.filter(({ chain }) => chain === one.chain_profile_id)),
    })),
  };
}

/** The running and paused rollouts, and the groups that are between two components; oldest first. */
async function runningRollouts(db: Db): Promise<RunningView[]> {
  const { rows } = await sql<RunningRow>`
    select 'rollout' as subject_type, r.id as subject_id, r.chain_profile_id,
           r.binary_name || ' ' || r.target_version as brings, r.status, r.direction = 'rollback' as rolling_back,
           r.status_reason, r.status_reason_params, r.last_decision->'reasons' as waiting, r.created_at,
           r.total_nodes, r.succeeded_nodes, r.failed_nodes, r.skipped_nodes,
           (select count(*)::int from rollout_nodes
             where rollout_id = r.id and status in ('in_progress', 'validating')) as in_flight_nodes
      from rollouts r
     where r.status in ('running', 'paused')
    union all
    select 'rollout_group', g.id, g.chain_profile_id,
           (select string_agg(key || ' ' || value, ', ' order by key) from jsonb_each_text(g.desired_versions)),
           g.status, false, g.status_reason, g.status_reason_params, g.last_decision->'reasons', g.created_at, 0, 0, 0, 0, 0
      from rollout_groups g
     where g.status in ('running', 'paused')
       and not exists (select from rollouts r where r.group_id = g.id and r.status in ('running', 'paused'))
     order by created_at, subject_id`.execute(db);
  return rows.map(({ status_reason, status_reason_params, waiting, created_at: _, ...row }) => ({
    ...row,
    reason:
      (row.status === 'running' ? storedReasons(waiting)[0] : undefined) ??
      storedReason(status_reason, status_reason_params),
  }));
}
