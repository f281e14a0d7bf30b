import { archiveKind } from '../release/import/announcement.ts';
import type { Draft, DraftFile, UpgradeProblem } from '../upcoming/upgrade-announcement.ts';

/** A problem that reading the download resolves. */
export const MEMBER_MISSING = 'archive_member_missing';

/** Problems that a lookup reports again. The calendar itself reports a missing checksum. */
export function withoutGaps(problems: readonly UpgradeProblem[]): UpgradeProblem[] {
  return problems.filter(({ code }) => code !== MEMBER_MISSING && code !== 'checksum_missing');
}

export function memberMissing(name: string): UpgradeProblem {
  return { code: MEMBER_MISSING, message: `${name} is an archive that has not been read yet.`, stops: true };
}

/** `member` is null for an archive whose URL does not show it, such as an asset of a private release. */
export function lacksMember({ url, member }: Pick<DraftFile, 'url' | 'member'>): boolean {
  return !member && (archiveKind(url) === 'archive' || (member === null && /\/releases\/assets\/\d+$/.test(url)));
}

/** What a draft still waits for, the first step first; `unusable` if waiting will not help. */
export function draftOutlook(
  draft: Draft | null | undefined,
  problems: readonly UpgradeProblem[] = [],
): 'complete' | 'needs_checksum' | 'needs_member' | 'unusable' {
  if (!draft?.files.length || withoutGaps(problems).some(({ stops }) => stops)) return 'unusable';
  if (draft.files.some(({ checksum }) => checksum === null)) return 'needs_checksum';
  return draft.files.some(lacksMember) ? 'needs_member' : 'complete';
}
