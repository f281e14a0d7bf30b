import { TRUE } from '@hoodcloud/domain/conditions/condition';
import type { ServedNode } from '@hoodcloud/domain/node/agent-upgrade';
import {
  AGENT_BINARY_NAME,
  agentRelease,
  isAgentOutdated,
  type ShippedAgent,
} from '@hoodcloud/domain/release/agent-binary';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { OFFLINE_AFTER_MS } from '../nodes/liveness.ts';
import { loadUnwell } from '../nodes/node-conditions.ts';
import { holdViews } from '../nodes/node-holds.ts';
import { loadShippedAgents } from '../nodes/shipped-agents.ts';

export interface AgentHost {
  readonly name: string;
  /** The first is the one to send the agent's commands to. */
  readonly nodes: [ServedNode, ...ServedNode[]];
  readonly platform: string | null;
  readonly version: string | null;
  readonly shipped: ShippedAgent | undefined;
  readonly outdated: boolean;
  hasValidator: boolean;
}

interface Row extends Omit<ServedNode, 'held' | 'healthy'> {
  readonly hostKey: string;
  readonly hostname: string;
  readonly platform: string | null;
  readonly version: string | null;
  readonly capabilities: string[];
  readonly isValidator: boolean;
}

/** The fleet by host, in the order of their names. Nodes share a host if their agents last reported the same boot. */
export async function loadAgentHosts(db: Db): Promise<AgentHost[]> {
  // A node that lists the agent as a component comes first, because the operator's settings for it must apply.
  const { rows } = await sql<Row>`
    select n.id, n.name, n.chain_profile_id as chain, n.platform, n.agent_checksum as checksum,
           coalesce(s.agent_version, n.agent_version) as version, n.agent_capabilities as capabilities,
           n.observe_only as "observeOnly", n.node_type = 'validator' as "isValidator",
           coalesce(nullif(s.boot_id, '') || s.hostname, n.id::text) as "hostKey",
           coalesce(nullif(s.hostname, ''), n.name) as hostname,
           coalesce(s.is_open and n.last_heartbeat_at > now() - make_interval(secs => ${OFFLINE_AFTER_MS / 1000}), false) as online,
           coalesce(case when s.is_open then date_part('epoch', n.last_heartbeat_at - s.connected_at) * 1000 end, 0) as "reportingMs",
           n.state = 'maintenance' or n.id in (select node_id from agent_commands
             where status in ('pending', 'delivered', 'acknowledged') and rollout_id is not null) as busy,
           n.id in (select node_id from rollout_nodes where stage_state = 'armed' and status <> 'succeeded') as armed
      from nodes n
      left join lateral (select *, ended_at is null as is_open from agent_sessions
                          where node_id = n.id order by connected_at desc limit 1) s on true
     where n.removed_at is null and (n.agent_version is not null or s.id is not null)
     order by hostname, online desc,
           n.id in (select node_id from node_components where binary_name = ${AGENT_BINARY_NAME}) desc, n.name`.execute(
    db,
  );
  const shippedAgents = await loadShippedAgents(db);
  const holds = await holdViews(
    db,
    rows.map(({ id }) => id),
    new Date(),
  );
  const unwell = await loadUnwell(db, new Date(), sql`n.removed_at is null`);
  const hosts = new Map<string, AgentHost>();
  for (const row of rows) {
    const { Healthy = TRUE, Signing = TRUE } = unwell.get(row.id)?.conditions ?? {};
    const healthy = Healthy.status === 'true' && Signing.status !== 'false';
    const node = { ...row, healthy, held: holds.get(row.id)?.some(({ kind }) => kind === 'hold') ?? false };
    const host = hosts.get(row.hostKey);
    if (host) {
      host.nodes.push(node);
      host.hasValidator ||= row.isValidator;
      continue;
    }
    const { hostname: name, platform, isValidator: hasValidator } = row;
    const version = agentRelease(row.version, row.capabilities);
    const shipped = shippedAgents.get(platform);
    const outdated = isAgentOutdated(version, row.checksum, shipped);
    hosts.set(row.hostKey, { name, nodes: [node], platform, version, shipped, outdated, hasValidator });
  }
  return [...hosts.values()];
}
