import type { Hello } from '@hoodcloud/contracts/wire/agent-v1';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { platformOf, storableJson, storableText } from '../db/storable-json.ts';

/** What an agent said about itself when it connected. */
interface NodeHello {
  readonly node: { readonly nodeId: string };
  readonly hello: Hello;
}

export interface NewSession {
  readonly nodeId: string;
  readonly sessionId: string;
  /** Increases with each session of a node. */
  readonly openedAt: number;
}

/** @returns by node */
export async function insertSessions(
  tx: Db,
  gatewayId: string,
  arrivals: readonly NodeHello[],
): Promise<Map<string, NewSession>> {
  const said = arrivals.map(({ node, hello }) => ({
    node_id: node.nodeId,
    instance_nonce: hello.instanceNonce,
    boot_id: storableText(hello.bootId, 100),
    agent_version: storableText(hello.agentVersion, 50),
    hostname: storableText(hello.hostname, 255),
    os: storableText(hello.platform?.os ?? '', 20),
    arch: storableText(hello.platform?.arch ?? '', 20),
  }));
  // Not now(): two transactions that waited for one another may carry start times in the wrong order.
  const { rows } = await sql<NewSession>`
    insert into agent_sessions (gateway_id, connected_at, node_id, instance_nonce, boot_id, agent_version, hostname, os, arch)
    select ${gatewayId}, clock_timestamp(), s.*
      from jsonb_to_recordset(${storableJson(said)}::jsonb)
           as s(node_id uuid, instance_nonce text, boot_id text, agent_version text, hostname text, os text, arch text)
    returning node_id as "nodeId", id as "sessionId", extract(epoch from connected_at)::float8 as "openedAt"`.execute(
    tx,
  );
  return new Map(rows.map((row) => [row.nodeId, row]));
}

/** A host may have been replaced, so the agent's hello overwrites the stored platform, capabilities and mode. */
export async function storeHosts(tx: Db, arrivals: readonly NodeHello[]): Promise<void> {
  const hosts = arrivals.map(({ node, hello }) => ({
    id: node.nodeId,
    platform: platformOf(hello.platform),
    capabilities: hello.capabilities,
    observe_only: hello.observeOnly,
    version: storableText(hello.agentVersion, 50),
    checksum: storableText(hello.agentChecksum, 71) || null,
    label: hello.host === '' ? {} : { host: storableText(hello.host, 500) },
  }));
  // An operator's own `host` label wins. Rows that would not change are not written, for the sake of reconnect storms.
  // The limit tells the planner how many rows there are, so that a few nodes are looked up instead of scanned for.
  await sql`
    update nodes n
       set platform = coalesce(h.platform, n.platform), agent_capabilities = h.capabilities, labels = h.label || n.labels,
           observe_only = h.observe_only, agent_version = h.version, agent_checksum = h.checksum
      from (select * from jsonb_to_recordset(${storableJson(hosts)}::jsonb)
            as h(id uuid, platform text, capabilities text[], label jsonb, observe_only boolean, version text, checksum text)
             limit ${hosts.length}) h
     where n.id = h.id
       and (n.platform, n.agent_capabilities, n.labels, n.observe_only, n.agent_version, n.agent_checksum)
           is distinct from (coalesce(h.platform, n.platform), h.capabilities, h.label || n.labels, h.observe_only,
                             h.version, h.checksum)`.execute(tx);
}
