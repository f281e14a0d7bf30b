import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import { type UpcomingUpgradeView, upcomingUpgradeSchema } from '@hoodcloud/contracts/http/upcoming';
import { type AcceptHashRequest, acceptHashSchema } from '@hoodcloud/contracts/http/upcoming-requests';
import { draftOutlook } from '@hoodcloud/domain/release-watch/draft-gaps';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { RecordedAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { FastifyInstance } from 'fastify';
import type { Database, Db } from '../../db/database.ts';
import { actorOf } from '../../http/actor.ts';
import { mutate, mutationSchema } from '../../http/mutation.ts';
import { ProblemError } from '../../http/problem-error.ts';
import { route } from '../../http/route.ts';
import type { ChainReaders } from '../../manifests/chain-files.ts';
import { withLiveReadiness } from '../../upcoming/live-readiness.ts';
import { requireUpcoming } from '../../upcoming/read-upcoming.ts';
import { refreshCalendar } from '../../upcoming/refresh-calendar.ts';
import { recordAcceptedHash, resolveDraft } from '../../upcoming/store/announcements.ts';
import type { SourceAccess } from '../polling/source-access.ts';
import { type CompletedDraft, completeDraft, completionFacts } from './complete-draft.ts';

/** `POST /upcoming-upgrades/{id}/accept-hash` */
export function acceptHashRoute(api: FastifyInstance, db: Database, files: ChainReaders, access: SourceAccess): void {
  route(api, 'POST', '/upcoming-upgrades/:id/accept-hash', {
    scope: 'admin',
    operationId: 'acceptDownloadHash',
    summary: 'Accept the hash of a download that has no published checksum',
    description:
      "Looks for the draft's missing checksums in its release. A file that has none is downloaded once, up to " +
      '1 GiB, and its hash is recorded with your name in the event `download_hash_accepted`. That hash proves ' +
      'only that every host gets the same file. The binary in an archive is found on the way. A dry run shows ' +
      'the hashes. Fails with `nothing_to_accept`, `download_failed` or `hash_differs`.',
    params: idParamsSchema,
    ...mutationSchema,
    body: acceptHashSchema,
    response: { 200: upcomingUpgradeSchema },
    handler: async (request, reply) => {
      const view = await requireUpcoming(db, request.params.id);
      // Downloads take too long for a transaction. A refusal waits for it, so that a replay gets its stored answer.
      const read = await readDraft(db, files, access, view);
      const acceptance = { ...request.body, actor: actorOf(request) };
      return mutate(db, reply, 200, (tx) => accept(tx, files, view, read, acceptance));
    },
  });
}

interface ReadDraft extends CompletedDraft {
  readonly announcement: RecordedAnnouncement;
}

const conflict = (code: string, message: string): ProblemError => new ProblemError(409, code, message);

async function readDraft(
  db: Db,
  { chains }: ChainReaders,
  access: SourceAccess,
  view: UpcomingUpgradeView,
): Promise<ReadDraft | ProblemError> {
  if (isClosed(view.state)) return conflict('upcoming_closed', `This upgrade is ${view.state}.`);
  const { announcements, ...facts } = await completionFacts(db, chains, view);
  const shown = view.draft?.files.map(({ url }) => url).join();
  const candidates = announcements.filter(
    ({ source, draft }) => source === view.draft?.source && draft?.files.map(({ url }) => url).join() === shown,
  );
  const announcement = candidates.find(({ currentPlan }) => currentPlan) ?? candidates[0];
  if (announcement === undefined) return conflict('nothing_to_accept', 'No source names a binary for this upgrade.');
  if (draftOutlook(announcement.draft, announcement.problems) === 'unusable') {
    const obstacles = view.problems.filter(({ stops }) => stops).map(({ message }) => message);
    return conflict('nothing_to_accept', `A hash would not make this draft usable. ${obstacles.join(' ')}`);
  }
  const { draft, problems } = announcement.resolved ?? announcement;
  if (draftOutlook(draft, problems) === 'complete') {
    return conflict('nothing_to_accept', 'Every file of this draft has a published checksum.');
  }
  return { announcement, ...(await completeDraft({ ...facts, access, announcement, accepted: null })) };
}

async function accept(
  tx: Db,
  files: ChainReaders,
  { id, chain_profile_id: chain }: UpcomingUpgradeView,
  read: ReadDraft | ProblemError,
  { checksums, reason, actor }: AcceptHashRequest & { readonly actor: string },
): Promise<UpcomingUpgradeView> {
  if (read instanceof ProblemError) throw read;
  const { announcement, resolved, observed, failures } = read;
  if (failures.length > 0) throw conflict('download_failed', failures.map(({ message }) => message).join(' '));
  const other = checksums && observed.find(({ platform, checksum }) => checksums[platform] !== checksum);
  if (other) {
    const given = checksums[other.platform] ?? 'none';
    throw conflict(
      'hash_differs',
      `The file for ${other.platform} hashes to ${other.checksum}, but checksums has ${given}.`,
    );
  }
  if (!(await resolveDraft(tx, chain, announcement, resolved))) {
    throw conflict('upcoming_changed', 'The draft changed during the download. Review it again.');
  }
  for (const [url, checksum] of new Map(observed.map(({ url, checksum }) => [url, checksum]))) {
    await recordAcceptedHash(tx, { chain, url, checksum, actor, reason });
  }
  await refreshCalendar(tx, files, chain, { request: { id, actor, reason } });
  return withLiveReadiness(tx, files.chains, await requireUpcoming(tx, id));
}
