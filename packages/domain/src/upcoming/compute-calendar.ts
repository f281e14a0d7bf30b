import { compareVersions, isSameMinor, versionStep } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import { isSameVersion } from '../release/find/version-scheme.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import { type CalendarFacts, isHeightReached, type StoredEntry } from './calendar-facts.ts';
import { isUsable } from './choose-draft.ts';
import { claimsOf, type MergedUpgrade, mergeClaims, statusOf } from './claims.ts';
import { type CalendarEntry, evaluateUpgrade } from './evaluate-upgrade.ts';
import { type CancelCause, isClosed } from './upcoming-state.ts';

export interface Calendar {
  readonly entries: readonly CalendarEntry[];
  /** Stored entries that nothing claims any more. They are cancelled unless they are closed already. */
  readonly abandoned: readonly { readonly entry: StoredEntry; readonly cause: CancelCause }[];
  /** Stored entries that turned out to be part of another. */
  readonly absorbed: readonly StoredEntry[];
}

/** One chain's calendar. */
export function computeCalendar(facts: CalendarFacts): Calendar {
  const upgrades = mergeClaims(claimsOf(facts));
  const stored = storedEntries(upgrades, facts.stored);
  const evaluate = (upgrade: MergedUpgrade, cause: CancelCause | null): CalendarEntry =>
    evaluateUpgrade(upgrade, stored.get(upgrade) ?? null, facts, cause);
  const first = upgrades.map((upgrade) => {
    const replaced = isReplaced(upgrade, upgrades, stored.get(upgrade), facts.bestHeight);
    return { upgrade, entry: evaluate(upgrade, replaced ? 'replaced' : null) };
  });
  const releases = first.map(({ entry }) => entry).filter(isPlainRelease);
  const entries = first
    .map(({ upgrade, entry }) =>
      isSuperseded(entry, releases, facts.schemes?.[entry.binary]) ? evaluate(upgrade, 'superseded') : entry,
    )
    .filter((entry) => entry.previous !== null || isWorthListing(entry, facts.bestHeight));

  const kept = new Set(stored.values());
  const left = facts.stored
    .filter((entry) => !kept.has(entry))
    .map((entry) => ({ entry, heir: upgrades.find((upgrade) => sharesMember(entry, upgrade)) }));
  const isAbsorbed = ({ entry, heir }: (typeof left)[number]): boolean =>
    heir !== undefined &&
    mayBecome(entry, heir) &&
    !facts.rollouts.some(({ upcomingId, status }) => upcomingId === entry.id && !isEndedRollout(status));
  return {
    entries,
    abandoned: left
      .filter((one) => !isAbsorbed(one))
      .map(({ entry, heir }) => ({ entry, cause: heir ? 'replaced' : 'withdrawn' })),
    absorbed: left.filter(isAbsorbed).map(({ entry }) => entry),
  };
}

/** An upgrade keeps its stored entry, and so its ID, when more becomes known about it. */
function storedEntries(
  upgrades: readonly MergedUpgrade[],
  stored: readonly StoredEntry[],
): Map<MergedUpgrade, StoredEntry> {
  const keys = new Set(upgrades.map(({ key }) => key));
  const free = new Set(stored.filter(({ key }) => !keys.has(key)).sort((a, b) => (a.key < b.key ? -1 : 1)));
  const found = new Map<MergedUpgrade, StoredEntry>();
  for (const upgrade of upgrades) {
    const entry =
      stored.find(({ key }) => key === upgrade.key) ??
      [...free].find((one) => sharesMember(one, upgrade) && mayBecome(one, upgrade));
    if (entry === undefined) continue;
    free.delete(entry);
    found.set(upgrade, entry);
  }
  return found;
}

function sharesMember({ members }: StoredEntry, { claims }: MergedUpgrade): boolean {
  return claims.some(({ ref, founds }) => founds && members.includes(ref));
}

/** Another height or version is another upgrade: what was staged for the old one must be taken back. */
function mayBecome(entry: StoredEntry, upgrade: MergedUpgrade): boolean {
  if (entry.height !== null) return entry.height === upgrade.height;
  return (
    entry.plan !== null ||
    upgrade.claims.some(({ version, founds, scheme }) => founds && isSameVersion(version, entry.version, scheme))
  );
}

/** A chain has one plan at a time, so its current plan replaces any other that had passed. */
function isReplaced(
  upgrade: MergedUpgrade,
  all: readonly MergedUpgrade[],
  previous: StoredEntry | undefined,
  bestHeight: number | null,
): boolean {
  const isCurrent = ({ claims }: MergedUpgrade): boolean =>
    claims.some(({ announcement, status }) => announcement?.currentPlan && status === 'scheduled');
  const voted = upgrade.claims.filter(({ origin }) => origin === 'governance');
  if (voted.length === 0 || isCurrent(upgrade) || statusOf(upgrade) === 'proposed') return false;
  if (previous?.cancelCause === 'replaced') return true;
  const hadPassed = voted.some(({ announcement, status }) => announcement?.currentPlan || status === 'scheduled');
  if (!hadPassed || previous?.cancelCause === 'withdrawn' || isHeightReached(upgrade, bestHeight)) return false;
  return all.some((other) => isCurrent(other) && !isHeightReached(other, bestHeight));
}

function isPlainRelease({ plan, height, dueAt, status, state }: CalendarEntry): boolean {
  return plan === null && height === null && dueAt === null && status === 'scheduled' && state !== 'cancelled';
}

/** What stays listed is the newest patch of each line that nodes run, and the newest release of each major version. */
function isSuperseded(entry: CalendarEntry, releases: readonly CalendarEntry[], scheme?: VersionScheme): boolean {
  const { version, progress, rollouts } = entry;
  if (version === null || !releases.includes(entry) || entry.state === 'done') return false;
  if (rollouts.some(({ status }) => !isEndedRollout(status))) return false;
  const running = [...new Set(progress.behind.flatMap((node) => node.version ?? []))];
  const isPatch = running.some((other) => isSameMinor(other, version, scheme));
  const standsIn = (newer: string): boolean =>
    running.length === 0 ||
    isSameMinor(newer, version, scheme) ||
    (!isPatch && versionStep(version, newer, scheme) === 'minor');
  const hasBinary = ({ draft, manifests }: CalendarEntry): boolean => isUsable(draft) || manifests.length > 0;
  return releases.some(
    (newer) =>
      newer.binary === entry.binary &&
      newer.version !== null &&
      (compareVersions(newer.version, version, scheme) ?? 0) > 0 &&
      standsIn(newer.version) &&
      (entry.prerelease || !newer.prerelease) &&
      (hasBinary(newer) || !hasBinary(entry)),
  );
}

/** Sources also list what happened long ago, which never enters the calendar. */
function isWorthListing(entry: CalendarEntry, bestHeight: number | null): boolean {
  const { state, height, announcements, rollouts } = entry;
  if (announcements.some(({ source }) => source === 'api')) return true;
  if (rollouts.some(({ status }) => !isEndedRollout(status))) return true;
  if (height === null) return !isClosed(state) && (state !== 'missed' || announcements.length > 0);
  if (bestHeight !== null && bestHeight > height) return false;
  // Until a node reports its height, the registry's past upgrades look like future ones.
  if (bestHeight === null && entry.members.every((ref) => ref.startsWith('registry:') || ref.startsWith('github:')))
    return false;
  return state !== 'done';
}
