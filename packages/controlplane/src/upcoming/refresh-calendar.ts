import { computeCalendar } from '@hoodcloud/domain/upcoming/compute-calendar';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';
import { isClosed, type UpcomingState } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { chainSubject } from '../manifests/chain-subject.ts';
import { abandonedContent, contentOf } from './entry-content.ts';
import { loadCalendarFacts } from './load-calendar-facts.ts';
import { readUpcomingUpgrade } from './read-upcoming.ts';
import { lockCalendar } from './store/calendar-lock.ts';
import { deleteEntry, type EntryContent, type EntryRow, readEntryRows, writeEntry } from './store/entries.ts';
import { isTimedFork, timedForkContents } from './timed-fork-entries.ts';

export interface RefreshOptions {
  readonly now?: Date;
  /** The request that is the cause if this upgrade changes state. */
  readonly request?: { readonly id: string; readonly actor: string; readonly reason?: string | undefined };
}

/**
 * Computes a chain's calendar again and stores it, with an event for each change of state, in the caller's transaction.
 * @returns the entries by ID, without forks by time and those that nothing claims any more
 * @throws ConfigFileNotFoundError or FileFormatError if the chain has no valid profile
 */
export async function refreshCalendar(
  tx: Db,
  files: ChainReaders,
  chain: string,
  options: RefreshOptions = {},
): Promise<Map<string, CalendarEntry>> {
  const { now = new Date() } = options;
  await lockCalendar(tx, chain);
  const rows = await readEntryRows(tx, chain);
  for (const fork of await timedForkContents(tx, files, chain, rows, now)) {
    await store(
      tx,
      chain,
      rows.find(({ key }) => key === fork.key),
      fork,
      { ...options, now },
    );
  }
  const claimed = rows.filter((row) => !isTimedFork(row));
  const facts = await loadCalendarFacts(tx, files, chain, claimed, now);
  const { entries, abandoned, absorbed } = computeCalendar(facts);
  const rowOf = (id: string | undefined): EntryRow | undefined => rows.find((row) => row.id === id);
  for (const { id } of absorbed) await deleteEntry(tx, id);
  for (const { entry, cause } of abandoned) {
    const row = rowOf(entry.id);
    if (row) await store(tx, chain, row, abandonedContent(row, cause, facts.rollouts), { ...options, now });
  }
  const stored = new Map<string, CalendarEntry>();
  for (const entry of entries) {
    stored.set(await store(tx, chain, rowOf(entry.previous?.id), contentOf(entry), { ...options, now }), entry);
  }
  return stored;
}

/** Cancels the open upgrades of a chain that was removed. */
export async function closeCalendar(tx: Db, chain: string, now: Date): Promise<void> {
  await lockCalendar(tx, chain);
  for (const row of await readEntryRows(tx, chain)) {
    if (!isClosed(row.state)) await store(tx, chain, row, abandonedContent(row, 'withdrawn', []), { now });
  }
}

async function store(
  tx: Db,
  chain: string,
  before: EntryRow | undefined,
  content: EntryContent,
  { now, request }: RefreshOptions & { readonly now: Date },
): Promise<string> {
  const id = await writeEntry(tx, chain, before, content, now);
  if (before?.state !== content.state)
    await appendChange(tx, id, before?.state ?? null, request?.id === id ? request : undefined);
  return id;
}

async function appendChange(
  tx: Db,
  id: string,
  from: UpcomingState | null,
  request: RefreshOptions['request'],
): Promise<void> {
  const view = await readUpcomingUpgrade(tx, id);
  if (view === null) throw new Error(`upcoming upgrade ${id} is missing after it was stored`);
  const { chain_profile_id, binary_name, name, title, height, expected_at, readiness, cancel_cause, state: to } = view;
  const upgrade = { chain_profile_id, binary_name, name, title, height, expected_at, readiness, cancel_cause };
  await appendEvent(tx, {
    kind: 'upcoming_upgrade_changed',
    ...chainSubject(chain_profile_id),
    severity: to === 'missed' ? 'critical' : 'info',
    actor: request?.actor ?? 'system:calendar',
    data: { upcoming_id: id, from, to, ...upgrade, reason: request?.reason ?? null },
  });
}
