import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { AnnounceRequest } from '@hoodcloud/contracts/http/upcoming-requests';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { chainSubject } from '../manifests/chain-subject.ts';
import { uploadProblems } from '../stored-files/upload-problems.ts';
import { requireUpcoming } from './read-upcoming.ts';
import { refreshCalendar } from './refresh-calendar.ts';
import { recordAnnouncements } from './store/announcements.ts';

export interface Announcing extends AnnounceRequest {
  readonly chain: string;
  readonly key: string;
  readonly actor: string;
}

/**
 * Records what an operator's pipeline announces, in the caller's transaction.
 * @returns the upcoming upgrade that it is part of
 * @throws DomainError `unknown_binary`, or the code of an upload that cannot be used
 */
export async function announce(tx: Db, files: ChainReaders, request: Announcing): Promise<UpcomingUpgradeView> {
  const { chain, key, status, actor, binary_name, artifacts = {}, reason = null } = request;
  const binaries = (await files.chains.profile(chain)).profile.binaries.map(({ name }) => name);
  if (binary_name !== undefined && !binaries.includes(binary_name)) {
    throw new DomainError(
      'unknown_binary',
      `binary_name is "${binary_name}", but ${chain} has only ${binaries.join(', ')}.`,
    );
  }
  const downloads = Object.entries(artifacts).flatMap(([platform, { files = [], ...main }]) => [
    { field: `artifacts.${platform}`, ...main },
    ...files.map((file, index) => ({ field: `artifacts.${platform}.files.${index}`, ...file })),
  ]);
  const [problem] = status === 'cancelled' ? [] : await uploadProblems(tx, downloads);
  if (problem) throw new DomainError(problem.code, `${problem.field}: ${problem.message}`);
  if ((await recordAnnouncements(tx, { chain, source: 'api', announcements: [announcementOf(request)] })) > 0) {
    const checksums = Object.values(artifacts).map(({ checksum }) => checksum);
    const data = { chain_profile_id: chain, key, status, checksums, reason };
    await appendEvent(tx, { kind: 'upgrade_announced', ...chainSubject(chain), actor, data });
  }
  for (const [id, { announcements }] of await refreshCalendar(tx, files, chain)) {
    if (announcements.some((one) => one.source === 'api' && one.key === key)) return requireUpcoming(tx, id);
  }
  throw new Error(`announcement ${key} is not in the calendar after it was stored`);
}

function announcementOf(request: Announcing): UpgradeAnnouncement {
  const {
    key,
    status,
    binary_name: binary,
    plan,
    version,
    height,
    due_at,
    artifacts,
    layout,
    title,
    notes,
    link,
  } = request;
  const files = Object.entries(artifacts ?? {})
    .map(([platform, artifact]) => ({ platform, ...artifact }))
    .sort((a, b) => (a.platform < b.platform ? -1 : 1));
  const dueAt = due_at === undefined ? null : Date.parse(due_at);
  const draft = files.length === 0 ? null : { files, layout };
  return { key, status, binary, plan, version, height, dueAt, title, notes, link, draft };
}
