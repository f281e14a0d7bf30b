import { type AgentList, agentListSchema, upgradeAgentsSchema } from '@hoodcloud/contracts/http/agents';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { isAgentUpgradeOpen } from '@hoodcloud/domain/node/agent-upgrade';
import type { FastifyInstance } from 'fastify';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutation, mutationSchema } from '../http/mutation.ts';
import { notFound, ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { type AgentHost, loadAgentHosts } from './agent-hosts.ts';
import { beginAgentUpgrades, loadAgentUpgrades, lockAgentUpgrades, skipWaiting } from './agent-upgrade-store.ts';

const common = { tags: ['nodes'], response: { 200: agentListSchema } };

/** Routes that list the agents and upgrade them. */
export function agentRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/agents', {
    scope: 'read',
    operationId: 'listAgents',
    summary: 'List the agents',
    description: 'Returns the agent of each host, with its version and its part in the latest upgrade.',
    ...common,
    handler: () => listAgents(db),
  });
  route(api, 'POST', '/agents/upgrade', {
    scope: 'admin',
    operationId: 'upgradeAgents',
    summary: 'Upgrade the outdated agents',
    description:
      'Installs the agent that comes with the server, on a canary first, and stops at the first failure. ' +
      'Fails with 409 `agent_upgrade_running` until the previous upgrade has ended.',
    ...common,
    ...mutationSchema,
    body: upgradeAgentsSchema,
    handler: mutation(db, 200, (tx, request) => upgradeAgents(tx, request.body.hosts ?? [], actorOf(request))),
  });
  route(api, 'POST', '/agents/upgrade/cancel', {
    scope: 'admin',
    operationId: 'cancelAgentUpgrade',
    summary: 'Cancel the upgrade of the agents',
    description: 'Skips the hosts that still wait. Hosts that have started finish.',
    ...common,
    ...mutationSchema,
    body: controlRequestSchema,
    handler: mutation(db, 200, async (tx, request) => {
      const message = `The upgrade was canceled. ${request.body.reason ?? ''}`.trim();
      await skipWaiting(tx, await lockAgentUpgrades(tx), message, actorOf(request));
      return listAgents(tx);
    }),
  });
}

async function upgradeAgents(tx: Db, names: readonly string[], actor: string): Promise<AgentList> {
  if ((await lockAgentUpgrades(tx)).some(({ status }) => isAgentUpgradeOpen(status))) {
    throw new ProblemError(
      409,
      'agent_upgrade_running',
      'The agents are already being upgraded. See: hoodctl agent list',
    );
  }
  const hosts = await loadAgentHosts(tx);
  const isCalled = (host: AgentHost, name: string): boolean => [host, ...host.nodes].some((one) => one.name === name);
  const unknown = names.find((name) => !hosts.some((host) => isCalled(host, name)));
  if (unknown !== undefined) throw notFound('host', unknown);
  const wanted = hosts
    .filter((host) => host.outdated && (names.length === 0 || names.some((name) => isCalled(host, name))))
    .flatMap(({ nodes, shipped }) => (shipped ? [{ node_id: nodes[0].id, target: shipped }] : []));
  await beginAgentUpgrades(tx, wanted, actor);
  return listAgents(tx);
}

async function listAgents(db: Db): Promise<AgentList> {
  const upgrades = new Map((await loadAgentUpgrades(db)).map((upgrade) => [upgrade.node_id, upgrade]));
  const items = (await loadAgentHosts(db)).map(({ name, nodes, platform, version, shipped, outdated }) => {
    const [upgrade] = nodes.flatMap(({ id }) => upgrades.get(id) ?? []);
    const isSettledOnHost = !outdated && (upgrade?.status === 'manual' || upgrade?.status === 'skipped');
    return {
      host: name,
      nodes: nodes.map((node) => node.name).sort(),
      platform,
      online: nodes[0].online,
      version,
      shipped_version: shipped?.version ?? null,
      outdated,
      upgrade: upgrade && !isSettledOnHost ? { status: upgrade.status, message: upgrade.message } : null,
    };
  });
  return { items };
}
