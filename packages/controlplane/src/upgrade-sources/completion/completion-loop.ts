import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { archiveKind } from '@hoodcloud/domain/release/import/announcement';
import { isUploadUrl, UPLOADS_ORIGIN } from '@hoodcloud/domain/release/stored-file';
import { draftOutlook, withoutGaps } from '@hoodcloud/domain/release-watch/draft-gaps';
import type { RecordedAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { Reconciler, Services } from '../../feature/feature.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { readUpcoming } from '../../upcoming/read-upcoming.ts';
import { resolveDraft } from '../../upcoming/store/announcements.ts';
import type { SourceAccess } from '../polling/source-access.ts';
import { readProfiles } from '../polling/source-loop.ts';
import { type Completion, completeDraft, completionFacts, keysOf } from './complete-draft.ts';

const RETRIES = { firstMs: 60_000, capMs: 3_600_000 };

/** An announcement whose draft lacks something. */
interface Gap extends Omit<Completion, 'access' | 'accepted'> {
  readonly chain: string;
}

interface Attempts {
  readonly count: number;
  readonly nextAt: number;
}

/**
 * Completes the drafts of every source, on chains that have opted in to requests on the internet. Anyone can submit a
 * proposal, so its URLs are not requested before it has passed.
 */
export function completionLoop({ db, log }: Services, chains: ChainFiles, access: SourceAccess): Reconciler {
  // Only delays are kept here, so a new leader merely tries again sooner.
  let attempts = new Map<string, Attempts>();
  const attempt = async ({ chain, ...gap }: Gap): Promise<void> => {
    const { resolved } = await completeDraft({ ...gap, access, accepted: await acceptedHashes(db, chain) });
    await db.transaction().execute((tx) => resolveDraft(tx, chain, gap.announcement, resolved));
  };
  return {
    name: 'draft-completion',
    intervalMs: 5_000,
    run: async (now) => {
      const before = attempts;
      attempts = new Map();
      for (const gap of await findGaps(db, chains)) {
        const { chain, announcement } = gap;
        const key = JSON.stringify([chain, announcement.source, announcement.key, announcement.draft, keysOf(gap)]);
        const last = before.get(key) ?? { count: 0, nextAt: 0 };
        const isDue = last.nextAt <= now.getTime();
        const next = { count: last.count + 1, nextAt: now.getTime() + backoffMs(RETRIES, last.count) };
        attempts.set(key, isDue ? next : last);
        if (!isDue) continue;
        await attempt(gap).catch((error: unknown) => {
          access.network.signal.throwIfAborted();
          log.error({ err: error, chain, key: announcement.key }, 'could not complete a draft; retrying');
        });
      }
      return 0;
    },
  };
}

async function findGaps(db: Db, chains: ChainFiles): Promise<Gap[]> {
  const profiles = await readProfiles(chains);
  const optedIn = [...profiles.keys()].filter((chain) => {
    const { watch, trust } = profiles.get(chain) ?? {};
    return watch?.lookups ?? watch?.releases ?? watch?.registry ?? trust?.drafts?.length;
  });
  const gaps: Gap[] = [];
  const watched = [...optedIn, ...(await chainsWithUploads(db)).filter((chain) => profiles.has(chain))];
  for (const view of watched.length === 0 ? [] : await readUpcoming(db)) {
    const { chain_profile_id: chain, draft } = view;
    if (!watched.includes(chain) || draft === null) continue;
    const { announcements, ...facts } = await completionFacts(db, chains, view);
    const keys = keysOf(facts);
    const isComplete =
      draft.usable && !draft.files.some(({ url, member }) => member === null && archiveKind(url) === 'archive');
    const incomplete = announcements.filter(
      (one) => (optedIn.includes(chain) || namesOnlyUploads(one)) && isWorthTrying(one, keys, isComplete),
    );
    gaps.push(...incomplete.map((announcement) => ({ ...facts, chain, announcement })));
  }
  return gaps;
}

async function chainsWithUploads(db: Db): Promise<string[]> {
  const rows = await db
    .selectFrom('upgrade_announcements')
    .select('chain_profile_id')
    .distinct()
    .where('source', '=', 'api')
    .where(sql<boolean>`position(${UPLOADS_ORIGIN} in content::text) > 0`)
    .execute();
  return rows.map(({ chain_profile_id }) => chain_profile_id);
}

/** Reading these needs no request on the internet, and so no opt-in. */
function namesOnlyUploads({ draft }: RecordedAnnouncement): boolean {
  return (draft?.files ?? [])
    .flatMap((file) => [file, ...(file.files ?? [])])
    .flatMap(({ url, signature }) => [url, signature?.url, signature?.checksums_url])
    .every((url) => url === undefined || isUploadUrl(url));
}

/** @param isComplete the upgrade has a complete draft, though maybe from another source */
function isWorthTrying(announcement: RecordedAnnouncement, keys: string | undefined, isComplete: boolean): boolean {
  const { status, source, resolved } = announcement;
  if (status !== 'scheduled' || draftOutlook(announcement.draft, announcement.problems) === 'unusable') return false;
  if (resolved?.keys !== keys) return true;
  const { draft, problems = [] } = resolved ?? announcement;
  // The GitHub source looks for signatures again whenever the release changes.
  const passing = ['download_failed', 'signature_unchecked', ...(source === 'github' ? [] : ['signature_missing'])];
  const stopping = withoutGaps(problems).filter(({ stops }) => stops);
  if (stopping.some(({ code }) => !passing.includes(code))) return false;
  return (
    problems.some(({ code }) => passing.includes(code)) || (!isComplete && draftOutlook(draft, problems) !== 'complete')
  );
}

async function acceptedHashes(db: Db, chain: string): Promise<Map<string, string>> {
  const rows = await db
    .selectFrom('accepted_hashes')
    .select(['url', 'checksum'])
    .where('chain_profile_id', '=', chain)
    .execute();
  return new Map(rows.map(({ url, checksum }) => [url, checksum]));
}
