import type { UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { Db } from '../db/database.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
import { readUpgradeSources } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor } from './calendar-incidents.ts';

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
    .map(findingOf);
  const whenOver = 'the source no longer fails';
  return new LastingIncidents({ actor, categories: [category], whenOver }).update(tx, failing, now);
}

function findingOf({ chain_profile_id, source, binary_name, failing_since, error }: UpgradeSourceView): Finding {
  const why = reason(category, { source: binary_name === null ? source : `${source} (${binary_name})` });
  return {
    category,
    severity: 'warning',
    chain: chain_profile_id,
    dedupeKey: [category, chain_profile_id, source, binary_name, failing_since].join(':'),
    summary: `${chain_profile_id}: ${messageOf(why)} See hoodctl upcoming sources. Its error: ${oneLine(error ?? '')}`,
    reason: why,
    isAccepted: () => true,
    details: { chain_profile_id, source, binary_name, failing_since },
  };
}
