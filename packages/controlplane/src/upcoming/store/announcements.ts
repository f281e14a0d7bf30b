import { isDeepStrictEqual } from 'node:util';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import {
  type Draft,
  type RecordedAnnouncement,
  type ResolvedDraft,
  type SeenChecksums,
  seeDraft,
  type UpgradeAnnouncement,
  type UpgradeSource,
} from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { type RawBuilder, sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import { storableJson } from '../../db/storable-json.ts';
import { appendEvent } from '../../events/append-event.ts';
import { chainSubject } from '../../manifests/chain-subject.ts';
import { lockCalendar, wakeCalendar } from './calendar-lock.ts';

/** One source of one chain. */
export interface SourceId {
  readonly chain: string;
  readonly source: UpgradeSource;
  /** The binary, for a source that is polled once per component. */
  readonly component?: string;
}

export interface SourceReport extends SourceId {
  readonly announcements: readonly UpgradeAnnouncement[];
  /** The list is complete: what it no longer has is cancelled, unless its height was reached. */
  readonly withdrawMissing?: boolean;
  /** The height at which the chain was read, which may be ahead of the last heartbeat. */
  readonly atHeight?: number | null;
}

export type { RecordedAnnouncement };

/**
 * Stores what a source says, in the caller's transaction, and wakes the calendar. Long text is cut.
 * @returns the number of announcements that are new or have changed
 */
export async function recordAnnouncements(tx: Db, report: SourceReport): Promise<number> {
  const { chain, source, component = '' } = report;
  await lockCalendar(tx, chain);
  const stored = new Map((await readAnnouncements(tx, chain, source)).map((one) => [one.key, one]));
  const reported = new Map(report.announcements.map(bounded).map((one) => [one.key, one]));
  const missing = [...stored.values()].filter((one) => one.component === component && !reported.has(one.key));
  let changes = 0;
  for (const announcement of [...reported.values(), ...(await withdrawn(tx, report, missing))]) {
    const before = stored.get(announcement.key);
    if (before && isDeepStrictEqual(contentOf(before), announcement)) continue;
    const { key, status, height = null, draft = null, problems } = announcement;
    const changed = {
      ...(await afterSeeing(tx, { chain_profile_id: chain, source, key }, draft)),
      ...(isDeepStrictEqual([before?.draft ?? null, before?.problems], [draft, problems]) ? {} : { resolved: null }),
    };
    const row = { component, status, height, content: json(announcement), updated_at: sql<Date>`now()`, ...changed };
    await tx
      .insertInto('upgrade_announcements')
      .values({ chain_profile_id: chain, source, key, ...row })
      .onConflict((conflict) => conflict.columns(['chain_profile_id', 'source', 'key']).doUpdateSet(row))
      .execute();
    changes += 1;
  }
  if (changes > 0) await wakeCalendar(tx);
  return changes;
}

/**
 * Completes an announcement's draft, in the caller's transaction.
 * @param read the announcement as it was read before the lookup
 * @returns false if its files have changed since, in which case nothing is stored
 */
export async function resolveDraft(
  tx: Db,
  chain: string,
  read: Pick<RecordedAnnouncement, 'source' | 'key' | 'draft'>,
  resolved: ResolvedDraft,
): Promise<boolean> {
  await lockCalendar(tx, chain);
  const now = (await readAnnouncements(tx, chain, read.source)).find(({ key }) => key === read.key);
  if (now === undefined || !isDeepStrictEqual(now.draft ?? null, read.draft ?? null)) return false;
  const id = { chain_profile_id: chain, source: read.source, key: read.key };
  await tx
    .updateTable('upgrade_announcements')
    .set({ resolved: sql`${storableJson(resolved)}::jsonb`, ...(await afterSeeing(tx, id, resolved.draft)) })
    .where((where) => where.and(id))
    .execute();
  await wakeCalendar(tx);
  return true;
}

/** A chain's announcements, of one source or of all. */
export async function readAnnouncements(
  db: Db,
  chain: string,
  source?: UpgradeSource,
): Promise<RecordedAnnouncement[]> {
  const query = db.selectFrom('upgrade_announcements').selectAll().where('chain_profile_id', '=', chain);
  const rows = await (source === undefined ? query : query.where('source', '=', source)).orderBy('key').execute();
  return rows.map((row) => ({
    ...(row.content as UpgradeAnnouncement),
    source: row.source,
    component: row.component,
    firstSeenAt: row.first_seen_at.getTime(),
    resolved: row.resolved as ResolvedDraft | null,
    filesChanged: row.files_changed_at !== null,
  }));
}

/** The announcement as its source reported it. */
export function contentOf(recorded: RecordedAnnouncement): UpgradeAnnouncement {
  const {
    source: _source,
    component: _component,
    firstSeenAt: _seen,
    filesChanged: _changed,
    resolved: _resolved,
    ...content
  } = recorded;
  return content;
}

/** The columns that record a draft's checksums, and that one of them has changed. */
async function afterSeeing(
  tx: Db,
  id: { readonly chain_profile_id: string; readonly source: UpgradeSource; readonly key: string },
  draft: Draft | null,
): Promise<{ seen_checksums: RawBuilder<unknown>; files_changed_at?: Date }> {
  const row = await tx
    .selectFrom('upgrade_announcements')
    .select('seen_checksums')
    .where((where) => where.and(id))
    .executeTakeFirst();
  const { seen, changed } = seeDraft((row?.seen_checksums ?? {}) as SeenChecksums, draft);
  return { seen_checksums: sql`${storableJson(seen)}::jsonb`, ...(changed ? { files_changed_at: new Date() } : {}) };
}

/** A plan also disappears when it is applied, which is no cancellation. */
async function withdrawn(
  tx: Db,
  { chain, withdrawMissing, atHeight }: SourceReport,
  missing: readonly RecordedAnnouncement[],
): Promise<UpgradeAnnouncement[]> {
  if (!withdrawMissing || missing.length === 0) return [];
  const known = await tx
    .selectFrom('chain_heights')
    .select('best_height')
    .where('chain_profile_id', '=', chain)
    .executeTakeFirst();
  const reached = atHeight ?? known?.best_height ?? 0;
  return missing
    .filter(({ status, height }) => status === 'proposed' || (height ?? Number.POSITIVE_INFINITY) > reached)
    .map((one) => ({ ...contentOf(one), status: 'cancelled' }));
}

/** The announcement as it reads back from Postgres. */
function bounded(announcement: UpgradeAnnouncement): UpgradeAnnouncement {
  const { key, plan, version, title, notes, link, problems = [] } = announcement;
  const isPage = typeof link === 'string' && /^https?:\/\/[^\s\p{Cc}]{1,2000}$/iu.test(link) && URL.canParse(link);
  return JSON.parse(
    storableJson({
      ...announcement,
      key: key.slice(0, 400),
      plan: plan?.slice(0, 300) || null,
      version: version?.slice(0, 100) || null,
      title: title?.slice(0, 300) || null,
      notes: notes?.slice(0, 4000) || null,
      link: isPage ? link : null,
      problems: problems
        .toSorted((a, b) => Number(b.stops) - Number(a.stops))
        .slice(0, 20)
        .map(({ code, message, stops }) => ({ code, message: message.slice(0, 1000), stops })),
    }),
  );
}

export interface HashAcceptance {
  readonly chain: string;
  readonly url: string;
  /** `sha256:<hex>`. */
  readonly checksum: string;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/** Records who accepted the hash of a download. It then completes every draft of the chain that lacks it. */
export async function recordAcceptedHash(tx: Db, acceptance: HashAcceptance): Promise<void> {
  const { chain, url, checksum, actor, reason = null } = acceptance;
  await lockCalendar(tx, chain);
  const row = { checksum, accepted_by: actor, accepted_at: new Date() };
  await tx
    .insertInto('accepted_hashes')
    .values({ chain_profile_id: chain, url, ...row })
    .onConflict((conflict) => conflict.columns(['chain_profile_id', 'url']).doUpdateSet(row))
    .execute();
  const data = { chain_profile_id: chain, url: maskUrlSecrets(url), checksum, reason };
  await appendEvent(tx, { kind: 'download_hash_accepted', ...chainSubject(chain), actor, data });
  await wakeCalendar(tx);
}
