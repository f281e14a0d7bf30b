import { versionSchemeSchema } from '@hoodcloud/contracts/files/release-source';
import { ANY_NODE_TYPE, nodeTypeFields } from '@hoodcloud/domain/node/node-types';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { oldestFirst, type RolloutFacts } from '@hoodcloud/domain/upcoming/calendar-facts';
import { type ChosenDraft, isUsable } from '@hoodcloud/domain/upcoming/choose-draft';
import { draftProofs } from '@hoodcloud/domain/upcoming/draft-trust';
import type { CalendarEntry } from '@hoodcloud/domain/upcoming/evaluate-upgrade';
import { CANCELLED_TEXT } from '@hoodcloud/domain/upcoming/state-rule';
import { type CancelCause, isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { RecordedAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { EntryContent, EntryDetails, EntryRow } from './store/entries.ts';

/** What is stored of an entry. */
export function contentOf(entry: CalendarEntry): EntryContent {
  const { key, members, state, reachedAt, dismissedBy } = entry;
  const reached_at = reachedAt === null ? null : new Date(reachedAt);
  return { key, members: [...members], state, reached_at, dismissed_by: dismissedBy, details: detailsOf(entry) };
}

/** An entry that nothing claims any more. Its rollouts stay current, because they may have to be cancelled. */
export function abandonedContent(row: EntryRow, cause: CancelCause, rollouts: readonly RolloutFacts[]): EntryContent {
  const { key, members, state, reached_at, dismissed_by } = row;
  const before = row.details as EntryDetails;
  const linked = rollouts.filter(
    ({ id, upcomingId }) => upcomingId === row.id || before.rollouts.some((one) => one.id === id),
  );
  const details = { ...before, rollouts: linked.sort(oldestFirst).map(rolloutOf) };
  if (isClosed(state)) return { key, members, state, reached_at, dismissed_by, details };
  const cancelled = { ...details, cancel_cause: cause, readiness: CANCELLED_TEXT[cause], prepared: false };
  return { key, members, state: 'cancelled', reached_at: null, dismissed_by, details: cancelled };
}

/** The first value that a standing announcement has. */
export function announced<Field extends keyof RecordedAnnouncement>(
  { standing }: CalendarEntry,
  field: Field,
): NonNullable<RecordedAnnouncement[Field]> | null {
  return standing.find((one) => (one[field] ?? null) !== null)?.[field] ?? null;
}

function detailsOf(entry: CalendarEntry): EntryDetails {
  const { plan, version, height, status, progress, draft, forkRelease } = entry;
  return {
    status,
    binary_name: entry.binary,
    name: plan ?? version ?? (height === null ? 'unnamed' : `height ${height}`),
    plan,
    version,
    prerelease: entry.prerelease,
    cancel_cause: entry.cancelCause,
    readiness: entry.readiness,
    prepared: entry.prepared,
    nodes: { total: progress.total, staged: progress.staged, upgraded: progress.upgraded },
    height,
    due_at: timeOf(entry.dueAt),
    voting_ends_at: timeOf(announced(entry, 'votingEndsAt')),
    released_at: timeOf(announced(entry, 'releasedAt')),
    title: announced(entry, 'title'),
    notes: announced(entry, 'notes'),
    link: announced(entry, 'link'),
    announcements: entry.announcements.map(({ source, key, status, currentPlan, title, link, firstSeenAt }) => ({
      source,
      key,
      status,
      current_plan: currentPlan === true,
      title: title ?? null,
      link: link ?? null,
      first_seen_at: new Date(firstSeenAt).toISOString(),
    })),
    draft: draft && { ...draftOf(draft), verified_by: draftProofs(entry) },
    ...(forkRelease && {
      fork_release: {
        authority: forkRelease.authority,
        versions: [...forkRelease.versions],
        checksums: [...forkRelease.checksums],
        ...(forkRelease.scheme && { scheme: versionSchemeSchema.parse(forkRelease.scheme) }),
      },
    }),
    problems: entry.problems.map(({ code, message, stops }) => ({ code, message: maskUrlSecrets(message), stops })),
    manifests: manifestsOf(entry),
    rollouts: entry.rollouts.map(rolloutOf),
  };
}

/** One row for each node type that a manifest serves. An adopted one serves only those that have none of their own. */
function manifestsOf({ manifests, nodeTypes }: CalendarEntry): EntryDetails['manifests'] {
  const isTaken = (type: string): boolean => manifests.some(({ nodeType, adopted }) => nodeType === type && !adopted);
  return manifests.flatMap(({ upgradeId, nodeType, adopted }) => {
    const every = nodeTypes.length === 0 ? [ANY_NODE_TYPE] : nodeTypes.filter((type) => !(adopted && isTaken(type)));
    return (nodeType === null ? every : [nodeType]).map((type) => ({
      upgrade_id: upgradeId,
      node_type: type,
      adopted,
    }));
  });
}

function draftOf(draft: ChosenDraft): NonNullable<EntryDetails['draft']> {
  const { source, layout, changed } = draft;
  const files = draft.files.map(({ platform, url, checksum, member = null, signature, files = [], acceptedBy }) => ({
    platform,
    url,
    checksum,
    member,
    signed: Boolean(signature) && files.every((file) => file.url === undefined || file.signature !== undefined),
    accepted_by: acceptedBy,
  }));
  return { source, files, layout, usable: isUsable(draft), signed: files.every(({ signed }) => signed), changed };
}

function rolloutOf({ id, nodeTypes, status, createdBy }: RolloutFacts): EntryDetails['rollouts'][number] {
  return { id, ...nodeTypeFields(nodeTypes), status, created_by: createdBy };
}

/** Null also for a time that RFC 3339 cannot express. */
function timeOf(ms: number | null): string | null {
  return ms !== null && ms >= 0 && ms < Date.UTC(9999, 0) ? new Date(ms).toISOString() : null;
}
