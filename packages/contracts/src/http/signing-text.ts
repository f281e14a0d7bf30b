import { missedText as missedTurnsText } from '@hoodcloud/domain/signing/missed-turns';
import type { SigningStatus } from '@hoodcloud/domain/signing/signing';
import { isSigned, MARKS, type Mark, missesMost, TURNS_KEPT, type TurnUnit } from '@hoodcloud/domain/signing/turns';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { RolloutNodeView } from './rollout-node-views.ts';
import type { MissedTurnsView, SigningCounts, SigningView, ValidatorView } from './signing.ts';

/** In the order in which validators are listed. */
export const SIGNING_LABELS: Readonly<Record<SigningStatus, string>> = {
  slashed: 'slashed',
  jailed: 'jailed',
  not_signing: 'not signing',
  unknown: 'unknown',
  signing: 'signing',
  inactive: 'inactive',
};
export const WORST_FIRST = Object.keys(SIGNING_LABELS) as readonly SigningStatus[];

/** A turn that lies outside a validator's last report. */
export const UNREPORTED = ' ';
export type Cell = Mark | typeof UNREPORTED;

export const CELL_LABELS: Readonly<Record<Cell, string>> = {
  S: 'signed',
  P: 'proposed',
  N: 'voted nil',
  F: 'some keys missed',
  M: 'missed',
  '-': 'not due',
  '?': 'unknown',
  [UNREPORTED]: 'not reported',
};

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

export function validatorTotal(counts: SigningCounts): number {
  return WORST_FIRST.reduce((sum, name) => sum + counts[name], 0);
}

/** Whether there is anything to show about signing. A control plane before 0.3.0 sends no counts. */
export function reportsSigning(counts: SigningCounts | undefined): counts is SigningCounts {
  return counts !== undefined && validatorTotal(counts) > counts.unreported;
}

/** `1 jailed, 2 unknown`; empty if all sign. */
export function notSigningText(counts: SigningCounts): string {
  return WORST_FIRST.filter((name) => name !== 'signing' && counts[name] > 0)
    .map((name) => `${counts[name].toLocaleString('en')} ${SIGNING_LABELS[name]}`)
    .join(', ');
}

/** `3 of 4 validators signing, 1 jailed` */
export function signingCountsText(counts: SigningCounts): string {
  const signing = `${counts.signing.toLocaleString('en')} of ${counted(validatorTotal(counts), 'validator')} signing`;
  const missing = counts.keys_missing && `${counts.keys_missing.toLocaleString('en')} with keys missing`;
  return [signing, missing, notSigningText(counts)].filter(Boolean).join(', ');
}

/** `1 jailed, 2 not signing`; empty if no validator is known to be losing rewards. */
export function signingFaultsText(counts: SigningCounts): string {
  return notSigningText({ ...counts, unknown: 0, inactive: 0 });
}

/** Replaces the count at a fork's halt, when past signatures do not show that a validator can sign now. */
export function haltedSigningText(counts: SigningCounts): string {
  return ['Blocks before the halt', signingFaultsText(counts)].filter(Boolean).join('; ');
}

/** Whether its summary says more than its status. */
export function hasCause({ status, keys_before }: SigningView): boolean {
  return status === 'not_signing' || status === 'unknown' || keys_before !== undefined;
}

/** `4`, or `2 of 4` after a loss; null if it is unknown, or the single key of a chain on which that is the rule. */
export function keysText({ keys, keys_before: before, unit }: SigningView): string | null {
  if (keys === null || (keys === 1 && unit !== 'epoch')) return null;
  return before === undefined ? String(keys) : `${keys} of ${before}`;
}

/** The status, such as `signing (2 of 4 keys)`. */
export function signingLabel(signing: SigningView): string {
  const keys = signing.keys_before === undefined ? null : keysText(signing);
  return `${SIGNING_LABELS[signing.status]}${keys === null ? '' : ` (${keys} keys)`}`;
}

/** How many of the turns that were due and read it missed, and how many were not read, such as `3 of 98, 2 unknown`. */
export function missedShareText({ turns, status }: SigningView): string | null {
  const marks = [...turns];
  const [missed = 0, partly, unread] = [MARKS.missed, MARKS.partly, MARKS.unread].map(
    (one) => marks.filter((mark) => mark === one).length,
  );
  const due = missed + marks.filter(isSigned).length;
  // A validator that is down or cut off cannot read the turns that it misses.
  const isStale = status === 'not_signing' && isSigned(marks.at(-1) ?? '') && !missesMost(turns);
  const parts = [
    due && `${missed} of ${due}`,
    partly && `${partly} in part`,
    unread && `${unread} unknown`,
    isStale && 'then unknown',
  ];
  return parts.filter(Boolean).join(', ') || null;
}

/** How many more blocks it can miss before it is jailed; null if that is unknown, out of date or beside the point. */
export function missableText({ status, missable_blocks: blocks }: SigningView): string | null {
  return blocks !== null && (status === 'signing' || status === 'not_signing') ? counted(blocks, 'block') : null;
}

/** What an attempt cost, such as `at least 3 blocks`; null if it was not measured. */
export function missedText(missed: MissedTurnsView | null | undefined): string | null {
  if (!missed) return null;
  if (missed.at_least && missed.count === 0) return 'unknown';
  return missedTurnsText({ ...missed, atLeast: missed.at_least });
}

/** `watched for 9 min more`; null if the node is not being watched. A watch lasts at least as long as its rollout. */
export function watchedText({ watched_until: until, regression, problem }: RolloutNodeView, now: Date): string | null {
  if (regression) return 'failed after its check';
  if (problem) return 'not well now';
  if (!until) return null;
  const minutes = Math.ceil((Date.parse(until) - now.getTime()) / 60_000);
  return minutes > 0 ? `watched for ${renderDuration(minutes * 60_000)} more` : 'still watched';
}

/** The validators of one chain, with the same turn in each column. */
export interface SigningGrid {
  readonly chain: string;
  readonly unit: TurnUnit;
  /** The turn of the last column; null if turns have no common numbers. */
  readonly lastTurn: number | null;
  readonly rows: readonly { readonly validator: ValidatorView; readonly cells: readonly Cell[] }[];
}

/** Groups validators by chain and unit, in the order in which they come. */
export function signingGrids(validators: readonly ValidatorView[], columns: number): SigningGrid[] {
  const groups = new Map<string, { chain: string; unit: TurnUnit; members: ValidatorView[] }>();
  for (const validator of validators) {
    const chain = validator.chain_profile_id;
    const { unit } = validator.signing;
    const group = groups.get(`${unit} ${chain}`) ?? { chain, unit, members: [] };
    groups.set(`${unit} ${chain}`, group);
    group.members.push(validator);
  }
  return [...groups.values()].map(({ chain, unit, members }) => {
    // Each agent numbers its own checks.
    const lastTurn = unit === 'check' ? null : commonEnd(members);
    const rows = members.map((validator) => ({ validator, cells: cellsOf(validator.signing, columns, lastTurn) }));
    return { chain, unit, lastTurn, rows };
  });
}

/** The newest turn, except that one validator far ahead does not push all others out of the grid. */
function commonEnd(members: readonly ValidatorView[]): number | null {
  const reported = members.flatMap(({ signing }) => (signing.turns ? signing : []));
  const signers = reported.filter(({ status }) => status === 'signing');
  const ends = (signers.length > 0 ? signers : reported).map(({ last_turn }) => last_turn).sort((a, b) => a - b);
  const middle = ends[Math.floor(ends.length / 2)];
  if (middle === undefined) return null;
  return reported.reduce((end, { last_turn }) => (last_turn < middle + TURNS_KEPT ? Math.max(end, last_turn) : end), 0);
}

/** A validator's marks for the turns up to `lastTurn`, by default its own last one. */
export function cellsOf(
  { turns, last_turn: own }: SigningView,
  columns: number,
  lastTurn: number | null = null,
): Cell[] {
  const first = turns.length - columns + (lastTurn ?? own) - own;
  return Array.from({ length: columns }, (_, column) => {
    const mark = turns[first + column] ?? UNREPORTED;
    return Object.hasOwn(CELL_LABELS, mark) ? (mark as Cell) : MARKS.unread;
  });
}

/** The kinds of cell that a legend must explain: signed, missed, and whatever else occurs. */
export function legendCells(cells: readonly Cell[]): Cell[] {
  const used = new Set<Cell>([MARKS.signed, MARKS.missed, ...cells]);
  return (Object.keys(CELL_LABELS) as Cell[]).filter((cell) => used.has(cell));
}
