import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import { chainAdvancing } from '@hoodcloud/domain/health/chain-height';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { type Finding, resolvedAfter } from '../incidents/lasting-incidents.ts';
import { isUnobserved } from '../nodes/node-conditions.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { maxBlockIntervalMs } from './heartbeat-ingest.ts';
import { chainsOf, hostOf, type Suspect } from './suspects.ts';
import { isInDoubt, type Surroundings } from './validator-findings.ts';

const HALTED_MS = 15_000;
/** At a fork the chain waits until two thirds of its validators have migrated. */
const HALTED_FOR_FORK_MS = 600_000;
/** With the half minute until a host counts as offline, this covers a quick reboot. */
const OFFLINE_MS = 45_000;
/** More hosts than this that fall silent in the same minute have lost a network or a site. */
const FEW_HOSTS = 5;

interface ChainRow {
  readonly chain: string;
  readonly height: number;
  readonly grewAt: Date;
  readonly isPlanned: boolean;
  readonly isUnobserved: boolean;
}

/**
 * The chains that are not advancing. Without a node that runs, that is unknown, and the nodes have the incidents.
 * @param unobservedAt by chain: the height at which nobody could see it. It is updated, and kept between calls
 */
export async function haltFindings(
  db: Db,
  evaluators: ChainEvaluators,
  suspects: readonly Suspect[],
  now: Date,
  { isRecovering, unobservedAt }: { readonly isRecovering: boolean; readonly unobservedAt: Map<string, number> },
): Promise<Finding[]> {
  const { rows } = await sql<ChainRow>`
    select h.chain_profile_id as chain, h.best_height as height, h.grew_at as "grewAt",
           exists (select from rollouts o
                    where o.chain_profile_id = h.chain_profile_id and o.status = 'running' and o.created_at < h.grew_at
                      and abs(o.start_at_height - h.best_height) <= 1) as "isPlanned",
           ${isUnobserved(now)} as "isUnobserved"
      from chain_heights h
     where exists (select from nodes n where n.chain_profile_id = h.chain_profile_id and n.state <> 'terminated')`.execute(
    db,
  );
  const findings: Finding[] = [];
  for (const { chain, height, grewAt, isPlanned, ...row } of rows) {
    const isExcused = row.isUnobserved || isRecovering;
    if (isExcused) unobservedAt.set(chain, height);
    const longest = maxBlockIntervalMs(await evaluators.of(chain));
    const facts = {
      chainProfileId: chain,
      bestHeight: height,
      heightGrewAt: grewAt.getTime(),
      maxBlockIntervalMs: longest,
    };
    const { status, reason: why } = chainAdvancing(facts, now.getTime());
    if (status !== 'false' || why === null) continue;
    const validators = suspects.filter((one) => one.chain === chain && isInDoubt(one) && !one.isReplaced);
    const risk =
      validators.length === 0
        ? ''
        : ` If it goes on, blocks are being missed by ${someNames(validators.map(({ name }) => name))}.`;
    // A node that has just returned needs time to find peers.
    const usualMs = HALTED_MS + (unobservedAt.get(chain) === height ? (longest ?? 0) : 0);
    findings.push({
      category: 'chain_halted',
      severity: 'critical',
      chain,
      dedupeKey: `chain_halted:${chain}`,
      summary: `${chain}: ${messageOf(why)} Either the chain has halted or your nodes are cut off from it, so compare with a block explorer.${risk}`,
      reason: why,
      lastsMs: isPlanned ? HALTED_FOR_FORK_MS : usualMs,
      isExcused,
      isAccepted: resolvedAfter(grewAt),
    });
  }
  return findings;
}

/** One finding for each offline host, or for all those that fell silent together. */
export function hostFindings({ offlineHosts, isRecovering }: Surroundings): Finding[] {
  const byMinute = Map.groupBy([...offlineHosts], ([, nodes]) => Math.floor(lastHeard(nodes) / 60_000));
  return [...byMinute].flatMap(([minute, hosts]) => {
    const areMany = hosts.length > FEW_HOSTS;
    const each = hosts.map(([id, nodes]) => ({ ...offlineFinding(id, nodes), isExcused: isRecovering || areMany }));
    if (!areMany) return each;
    return [
      ...each,
      {
        ...offlineFinding(
          `${minute}`,
          hosts.flatMap(([, nodes]) => nodes),
        ),
        isExcused: isRecovering,
      },
    ];
  });
}

function lastHeard(nodes: readonly Suspect[]): number {
  return nodes.reduce((latest, { lastHeartbeatAt }) => Math.max(latest, lastHeartbeatAt ?? 0), 0);
}

function offlineFinding(key: string, nodes: readonly Suspect[]): Finding {
  const hosts = new Map(nodes.map(hostOf).map(({ id, name }) => [id, name]));
  const since = new Date(lastHeard(nodes));
  const why = reason('agent_offline', { node: someNames(nodes.map(({ name }) => name)), since: since.toISOString() });
  const what = hosts.size > 1 ? `${hosts.size} hosts do` : `The host ${[...hosts.values()][0]} does`;
  const [first] = nodes;
  return {
    category: 'host_offline',
    severity: nodes.every(({ process, isReplaced }) => process === 'stopped' || isReplaced) ? 'warning' : 'critical',
    ...(first && { chain: first.chain, nodeId: nodes.length === 1 ? first.id : null }),
    dedupeKey: `host_offline:${key}`,
    summary: `${what} not report. ${messageOf(why)} Check the power, the network and the agent's service. The nodes may still be running.`,
    reason: why,
    lastsMs: OFFLINE_MS,
    cause: { key, since },
    details: chainsOf(nodes),
    isAccepted: resolvedAfter(since),
  };
}
