import type { UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { Db } from '../db/database.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { type NewIncident, openIncident } from '../incidents/open-incident.ts';
import { readUpgradeSources } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor, readCalendarIncidents } from './calendar-incidents.ts';

const category = 'source_failing';
/** Longer than GitHub's rate limit, which resets every hour. */
const TOLERATED_MS = 90 * 60_000;

/**
 * Opens one incident for each series of failures that lasts, and resolves it when the series ends.
 * @returns how many incidents were opened or resolved
 */
export async function reportFailingSources(tx: Db, now: Date): Promise<number> {
  const failing = (await readUpgradeSources(tx))
    .filter(({ failing_since: since }) => since !== null && now.getTime() - Date.parse(since) >= TOLERATED_MS)
    .map(incidentOf);
  const keys = failing.map(({ dedupeKey }) => dedupeKey);
  const known = await readCalendarIncidents(tx, category, keys);
  const begun = failing.filter(({ dedupeKey }) => !known.has(dedupeKey));
  const ended = [...known.values()].filter(({ dedupe_key }) => !keys.includes(dedupe_key));
  for (const incident of begun) await openIncident(tx, incident);
  for (const { id } of ended) await resolveIncident(tx, { id, actor }, { why: 'the source no longer fails' });
  return begun.length + ended.length;
}

function incidentOf({ chain_profile_id, source, binary_name, failing_since, error }: UpgradeSourceView): NewIncident {
  const why = reason(category, { source: binary_name === null ? source : `${source} (${binary_name})` });
  return {
    category,
    severity: 'warning',
    chain: chain_profile_id,
    dedupeKey: [category, chain_profile_id, source, binary_name, failing_since].join(':'),
    summary: `${chain_profile_id}: ${messageOf(why)} See hoodctl upcoming sources. Its error: ${oneLine(error ?? '')}`,
    reason: why,
    actor,
    details: { chain_profile_id, source, binary_name, failing_since },
  };
}
