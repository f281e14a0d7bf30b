import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../db/database.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { type NewIncident, openIncident, restateIncident } from '../incidents/open-incident.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor, readCalendarIncidents } from './calendar-incidents.ts';

const category = 'fork_missed';

/**
 * Keeps one incident open for each fork by time that nodes have missed. One that a person resolved comes back only if
 * a further node is on other rules.
 * @returns how many incidents were opened or resolved
 */
export async function reportMissedForks(tx: Db): Promise<number> {
  const missed = (await readUpcoming(tx, { state: 'missed' })).filter(({ timed_fork }) => timed_fork).map(incidentOf);
  const keys = missed.map(({ dedupeKey }) => dedupeKey);
  const known = await readCalendarIncidents(tx, category, keys);
  let changes = 0;
  for (const incident of missed) {
    const last = known.get(incident.dedupeKey);
    if (last !== undefined && last.status !== 'resolved') {
      if (last.summary !== incident.summary) await restateIncident(tx, last.id, incident);
      continue;
    }
    const accepted = new Set(last === undefined || last.resolved_by === actor ? [] : nodeIdsIn(last.details));
    if (nodeIdsIn(incident.details).every((id) => accepted.has(id))) continue;
    await openIncident(tx, incident);
    changes += 1;
  }
  const ended = [...known.values()].filter(({ dedupe_key }) => !keys.includes(dedupe_key));
  const why = 'the calendar no longer shows a node that missed the fork';
  for (const { id } of ended) await resolveIncident(tx, { id, actor }, { why });
  return changes + ended.length;
}

function nodeIdsIn(details: unknown): readonly string[] {
  return (details as { readonly node_ids: readonly string[] }).node_ids;
}

function incidentOf({ id, chain_profile_id: chain, name, due_at, timed_fork }: UpcomingUpgradeView): NewIncident {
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
    actor,
    details: { upcoming_id: id, chain_profile_id: chain, node_ids: nodes.map(({ node_id }) => node_id) },
  };
}
