import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../db/database.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor } from './calendar-incidents.ts';

const category = 'fork_missed';

/**
 * Keeps one incident open for each fork by time that nodes have missed. One that a person resolved comes back only if
 * a further node is on other rules.
 * @returns how many incidents were opened or resolved
 */
export async function reportMissedForks(tx: Db): Promise<number> {
  const missed = (await readUpcoming(tx, { state: 'missed' })).filter(({ timed_fork }) => timed_fork).map(findingOf);
  const whenOver = 'the calendar no longer shows a node that missed the fork';
  return new LastingIncidents({ actor, categories: [category], whenOver }).update(tx, missed, new Date());
}

function findingOf({ id, chain_profile_id: chain, name, due_at, timed_fork }: UpcomingUpgradeView): Finding {
  const nodes = timed_fork?.not_ready.filter(({ status }) => status === 'missed') ?? [];
  const why = reason(category, { name, at: due_at ?? '', nodes: someNames(nodes.map(({ node_name }) => node_name)) });
  const only = timed_fork?.only_node?.name;
  const doubt = only ? ` Only ${only} has named this fork, so it may be the one that is wrong.` : '';
  return {
    category,
    severity: 'critical',
    chain,
    dedupeKey: `${category}:${id}`,
    summary: `${chain}: ${messageOf(why)}${doubt} See hoodctl upcoming show ${id.slice(0, 8)}.`,
    reason: why,
    isAccepted: ({ details }) => nodes.every(({ node_id }) => (details.node_ids as string[]).includes(node_id)),
    details: { upcoming_id: id, chain_profile_id: chain, node_ids: nodes.map(({ node_id }) => node_id) },
  };
}
