import type { SigningView, ValidatorPage } from '@hoodcloud/contracts/http/signing';
import {
  CELL_LABELS,
  type Cell,
  cellsOf,
  haltedSigningText,
  hasCause,
  keysText,
  legendCells,
  missableText,
  missedShareText,
  SIGNING_LABELS,
  type SigningGrid,
  signingCountsText,
  signingGrids,
  UNREPORTED,
  validatorTotal,
} from '@hoodcloud/contracts/http/signing-text';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { renderTable } from '../output/table.ts';

const COLUMNS = 50;
/** ASCII without colour, so that a grid survives a pipe, a chat and any font. */
const GLYPHS: Readonly<Record<Cell, string>> = {
  S: '.',
  P: 'P',
  N: 'n',
  F: 'x',
  M: 'X',
  '-': '-',
  '?': '?',
  [UNREPORTED]: ' ',
};

export function cellsText(cells: readonly Cell[]): string {
  return `[${cells.map((cell) => GLYPHS[cell]).join('')}]`;
}

export function legendText(cells: readonly Cell[]): string {
  return legendCells(cells)
    .map((cell) => `${GLYPHS[cell].trim() || '(blank)'} ${CELL_LABELS[cell]}`)
    .join('   ');
}

/** The count, a grid for each chain, and a legend. */
export function renderValidators({ items, counts }: Pick<ValidatorPage, 'items' | 'counts'>, isHalted = false): string {
  const grids = signingGrids(items, COLUMNS);
  const legend = legendText(grids.flatMap(({ rows }) => rows.flatMap(({ cells }) => cells)));
  const unlisted = validatorTotal(counts) - items.length;
  const rest = unlisted > 0 ? `And ${unlisted} more. See all: hoodctl signing\n` : '';
  return [
    `${isHalted ? haltedSigningText(counts) : signingCountsText(counts)}\n`,
    ...grids.map(renderGrid),
    `${legend}\n${rest}`,
  ].join('\n');
}

function renderGrid({ chain, unit, lastTurn, rows }: SigningGrid): string {
  const hasKeys = rows.some(({ validator }) => keysText(validator.signing) !== null);
  const table = renderTable(
    [
      'validator',
      'status',
      lastTurn === null ? `last ${unit}s` : `${unit}s up to ${lastTurn}`,
      'missed',
      ...(unit === 'block' ? ['until jailed'] : []),
      ...(hasKeys ? ['keys'] : []),
    ],
    rows.map(({ validator: { node_name, signing }, cells }) => [
      node_name,
      SIGNING_LABELS[signing.status],
      cellsText(cells),
      missedShareText(signing),
      ...(unit === 'block' ? [missableText(signing)] : []),
      ...(hasKeys ? [keysText(signing)] : []),
    ]),
  );
  const causes = rows.flatMap(({ validator: { node_name, signing } }) =>
    hasCause(signing) ? `! ${oneLine(`${node_name}: ${signing.summary}`)}\n` : [],
  );
  return `${oneLine(chain)}\n${table}${causes.join('')}`;
}

/** The lines of `hoodctl node show` about a validator. */
export function signingPairs(signing: SigningView): [string, string | undefined][] {
  const { summary, identity, unit, turns, last_turn } = signing;
  const cells = cellsOf(signing, Math.min(COLUMNS, turns.length));
  const grid = `${cellsText(cells)}${unit === 'check' ? '' : ` up to ${last_turn}`}\n${legendText(cells)}`;
  return [
    ['Signing', oneLine(summary)],
    [`Last ${unit}s`, turns === '' ? undefined : grid],
    ['Missed', missedShareText(signing) ?? undefined],
    ['Until jailed', missableText(signing) ?? undefined],
    ['Validator', identity ? oneLine(identity) : undefined],
    ['Keys', keysText(signing) ?? undefined],
  ];
}
