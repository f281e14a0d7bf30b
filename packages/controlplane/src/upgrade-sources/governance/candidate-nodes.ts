import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { type GovernanceWatch, governanceWatchSchema } from '@hoodcloud/contracts/files/profile-watch';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import type { CandidateNode } from '@hoodcloud/domain/governance/node-to-ask';
import type { Voter } from '@hoodcloud/domain/governance/poll-step';
import { isSyncing } from '@hoodcloud/domain/node-health/node-conditions';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { loadUnwell } from '../../nodes/node-conditions.ts';

/** A chain whose governance is read. */
export interface WatchedChain extends Omit<GovernanceWatch, 'enabled'> {
  readonly chain: string;
  readonly binary: string;
  /** The binary's path inside a release's archive, if it is the same in every release. */
  readonly member: string | null;
}

const DEFAULTS = governanceWatchSchema.parse({});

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
  const { rows } = await sql<Omit<ChainNode, 'isSyncing'>>`
    select n.id, n.name, n.height,
           n.node_type = 'validator' or coalesce(n.voting_power, 0) > 0 as "isValidator",
           exists (select from agent_sessions s where s.node_id = n.id and s.ended_at is null) as "isConnected",
           'governance' = any(n.agent_capabilities) as "isAble",
           coalesce(c.active, false) as "isRunning",
           c.node_id is not null and coalesce(n.last_heartbeat_at, n.joined_at) > now() - interval '1 day' as "isPresent"
      from nodes n left join node_components c on c.node_id = n.id and c.binary_name = ${binary}
     where n.chain_profile_id = ${chain} and n.removed_at is null and n.joined_at is not null
     order by n.name`.execute(db);
  const unwell = await loadUnwell(db, new Date(), sql`n.chain_profile_id = ${chain}`);
  return rows.map((row) => ({ ...row, isSyncing: isSyncing(unwell.get(row.id)?.conditions) }));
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

/** @returns null if the profile does not ask for it, by a preset or by `watch.governance` */
export function watchedChain(profile: ChainProfile): WatchedChain | null {
  const ofPreset = profile.binaries.find(({ name }) => presetOf(profile, name)?.has_governance);
  const watch = profile.watch?.governance ?? (ofPreset && DEFAULTS);
  const binary = watch?.binary ?? (ofPreset ?? profile.binaries[0])?.name;
  if (!watch?.enabled || binary === undefined) return null;
  const member = profile.binaries.find(({ name }) => name === binary)?.releases?.member;
  return { ...watch, chain: profile.chain_profile_id, binary, member: member && !member.includes('{') ? member : null };
}
