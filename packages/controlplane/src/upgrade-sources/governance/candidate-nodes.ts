import type { CandidateNode } from '@hoodcloud/domain/governance/node-to-ask';
import type { Voter } from '@hoodcloud/domain/governance/poll-step';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { WatchedChain } from './watched-chain.ts';

export interface ChainNode extends CandidateNode {
  readonly id: string;
  readonly isConnected: boolean;
  readonly isAble: boolean;
  readonly isRunning: boolean;
  /** It has the component, and has not been silent for more than a day. */
  readonly isPresent: boolean;
}

/** The chain's nodes that have joined, by name. */
export async function readChainNodes(db: Db, { chain, binary }: WatchedChain): Promise<ChainNode[]> {
  const { rows } = await sql<ChainNode>`
    select n.id, n.name, n.height, n.sync_status = 'syncing' as "isSyncing",
           n.node_type = 'validator' or coalesce(n.voting_power, 0) > 0 as "isValidator",
           exists (select from agent_sessions s where s.node_id = n.id and s.ended_at is null) as "isConnected",
           'governance' = any(n.agent_capabilities) as "isAble",
           coalesce(c.active, false) as "isRunning",
           c.node_id is not null and coalesce(n.last_heartbeat_at, n.joined_at) > now() - interval '1 day' as "isPresent"
      from nodes n left join node_components c on c.node_id = n.id and c.binary_name = ${binary}
     where n.chain_profile_id = ${chain} and n.removed_at is null and n.joined_at is not null
     order by n.name`.execute(db);
  return rows;
}

/** The nodes that have a say about the plan, also while they cannot be asked. */
export function votersOf(nodes: readonly ChainNode[]): (ChainNode & Voter)[] {
  return nodes
    .filter(({ isAble, isPresent, isConnected, isRunning }) => isAble && (isPresent || (isConnected && isRunning)))
    .map((node) => ({ ...node, isAvailable: node.isConnected && node.isRunning }));
}

/** Why none of these nodes can be asked, for the operator. */
export function whyNobody(nodes: readonly ChainNode[], binary: string): string {
  const connected = nodes.filter(({ isConnected }) => isConnected);
  if (connected.length === 0) return 'No node of the chain is connected.';
  if (connected.some(({ isAble }) => isAble)) return `No connected node with a current agent is running ${binary}.`;
  const names = connected.slice(0, 3).map(({ name }) => name);
  const more = connected.length > names.length ? ` and ${connected.length - names.length} more` : '';
  return `The agent is too old to read governance on ${names.join(', ')}${more}. Upgrade it on at least one node.`;
}
