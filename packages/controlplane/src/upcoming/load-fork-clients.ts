import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import { type ForkLayer, layerOfProbe } from '@hoodcloud/domain/timed-fork/fork-schedule';
import type { ForkClient } from '@hoodcloud/domain/timed-fork/node-standing';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { StoredForkReport } from '../health/fork-reports.ts';
import { isOnline } from '../nodes/liveness.ts';

const OFFLINE = { unknown: 'cannot be asked: its agent is offline' };
const NOT_ASKED = { unknown: 'cannot be asked: its agent is older than 0.3.0, or has no endpoint or probes for it' };

interface Row {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly binary: string;
  readonly heartbeatAt: Date | null;
  readonly report: StoredForkReport | null;
}

export interface ForkFleet {
  readonly clients: readonly ForkClient[];
  /** The components that have no way to name their forks, such as validator clients. */
  readonly unasked: readonly string[];
}

/** The Ethereum clients of a chain's nodes, each with its last answer. Empty for any other chain. */
export async function loadForkClients(db: Db, profile: ChainProfile, now: Date): Promise<ForkFleet> {
  const ofChain = layerIn(profile.health.probes);
  const own = new Map(profile.binaries.map(({ name }) => [name, ownLayer(profile, name)]));
  if (ofChain === null && ![...own.values()].some(Boolean)) return { clients: [], unasked: [] };
  const { rows } = await sql<Row>`
    select n.id as "nodeId", n.name as "nodeName", c.binary_name as binary, n.last_heartbeat_at as "heartbeatAt",
           c.fork_schedule as report
      from nodes n join node_components c on c.node_id = n.id
     where n.chain_profile_id = ${profile.chain_profile_id} and n.removed_at is null
       and n.state not in ('terminating', 'terminated')
     order by c.binary_name`.execute(db);
  const reporting = new Set(rows.filter(({ report }) => report !== null).map(({ nodeId }) => nodeId));
  const clients: ForkClient[] = [];
  const unasked = new Set<string>();
  for (const { heartbeatAt, report, ...client } of rows) {
    // The chain's probes also go to components that are no clients. Only an agent that asks can tell which is which.
    const inherited = reporting.has(client.nodeId) ? null : ofChain;
    const declared = own.get(client.binary);
    const layer = report?.layer ?? (declared === undefined ? inherited : declared);
    if (layer === null) unasked.add(client.binary);
    else
      clients.push({ ...client, layer, answer: isOnline(heartbeatAt, now) ? (report?.answer ?? NOT_ASKED) : OFFLINE });
  }
  return { clients, unasked: [...unasked] };
}

/** @returns undefined for a component that has neither a preset nor rules of its own */
function ownLayer(profile: ChainProfile, binary: string): ForkLayer | null | undefined {
  const health = profile.binaries.find(({ name }) => name === binary)?.health;
  const preset = presetOf(profile, binary);
  if (health === undefined && preset === null) return undefined;
  return layerIn(health?.probes) ?? layerIn(preset?.health.probes);
}

function layerIn(probes: ChainProfile['health']['probes'] = []): ForkLayer | null {
  return probes.map(({ rpc, get }) => layerOfProbe(rpc ?? get ?? '')).find((layer) => layer !== null) ?? null;
}
