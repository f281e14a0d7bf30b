import { type Overview, overviewSchema } from '@hoodcloud/contracts/http/overview';
import type { FastifyInstance } from 'fastify';
import { listApprovals } from '../approvals/approval-read-model.ts';
import type { Database } from '../db/database.ts';
import { type Identity, identityOf } from '../http/actor.ts';
import { route } from '../http/route.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { signingCounts, tallySigning } from '../nodes/validator-list.ts';
import { withLiveReadiness } from '../upcoming/live-readiness.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { haltedChains, mostUrgent, openIncidents, outdatedAgents, pendingNodes, waitingRollouts } from './attention.ts';
import { chainSummaries, totalHealth } from './chain-summaries.ts';
import { runningRollouts } from './running-rollouts.ts';

const MOST_UPCOMING = 5;

/** `GET /overview`: the whole installation in one response. */
export function overviewRoutes(db: Database, files: ChainFiles): (api: FastifyInstance) => void {
  return (api) => {
    route(api, 'GET', '/overview', {
      scope: 'read',
      operationId: 'getOverview',
      summary: 'Get an overview of the installation',
      description:
        'Returns what needs an operator, which upgrades are coming, which rollouts are running, and the health ' +
        'and versions of each chain.',
      tags: ['overview'],
      response: { 200: overviewSchema },
      handler: (request) => overview(db, files, identityOf(request)),
    });
  };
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
  return {
    ...mostUrgent([haltedChains(chains), waitingRollouts(approvals), incidents, pending, agents]),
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
