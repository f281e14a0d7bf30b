import './signing.css';
import type { SigningCounts } from '@hoodcloud/contracts/http/signing';
import {
  CELL_LABELS,
  type Cell,
  legendCells,
  SIGNING_LABELS,
  WORST_FIRST,
} from '@hoodcloud/contracts/http/signing-text';
import type { SigningStatus } from '@hoodcloud/domain/signing/signing';
import type { TurnUnit } from '@hoodcloud/domain/signing/turns';
import type { ReactNode } from 'react';

export const SIGNING_TONES: Readonly<Record<SigningStatus, string>> = {
  slashed: 'bad',
  jailed: 'bad',
  not_signing: 'bad',
  unknown: 'warn',
  signing: 'good',
  inactive: 'quiet',
};

/** The tone of the worst status. It is green only if every validator signs. */
export function countsTone(counts: SigningCounts): string {
  const worst = WORST_FIRST.find((name) => name !== 'signing' && counts[name] > 0);
  return SIGNING_TONES[worst ?? (counts.keys_missing ? 'unknown' : 'signing')];
}

export function SigningMark({
  status,
  isCurrent = true,
}: {
  readonly status: SigningStatus;
  readonly isCurrent?: boolean;
}): ReactNode {
  return (
    <span className="status" data-tone={isCurrent ? SIGNING_TONES[status] : 'quiet'}>
      {`${isCurrent ? '' : 'was '}${SIGNING_LABELS[status]}`}
    </span>
  );
}

interface TurnsProps {
  readonly cells: readonly Cell[];
  readonly unit: TurnUnit;
  /** The number of the last cell; null if cells have none. */
  readonly lastTurn: number | null;
  /** The marks say nothing about the present. */
  readonly isStale: boolean;
}

/** One validator's turns, oldest first. Each outcome has its own shape as well as its own colour. */
export function Turns({ cells, unit, lastTurn, isStale }: TurnsProps): ReactNode {
  const tally = legendCells(cells).map(
    (kind) => `${cells.filter((cell) => cell === kind).length} ${CELL_LABELS[kind]}`,
  );
  const first = (lastTurn ?? -1) - cells.length + 1;
  return (
    <div className="turns" role="img" aria-label={`Last ${unit}s: ${tally.join(', ')}`} data-stale={isStale}>
      {cells
        .map((cell, column) => ({ cell, turn: first + column }))
        .map(({ cell, turn }) => (
          <i key={turn} data-cell={cell} title={`${turn < 0 ? '' : `${unit} ${turn}: `}${CELL_LABELS[cell]}`} />
        ))}
    </div>
  );
}

export function TurnsLegend({ cells }: { readonly cells: readonly Cell[] }): ReactNode {
  return (
    <ul className="turns-legend" aria-label="Legend">
      {legendCells(cells).map((cell) => (
        <li key={cell}>
          <i data-cell={cell} />
          {CELL_LABELS[cell]}
        </li>
      ))}
    </ul>
  );
}

/** The numbers of the first and last cell. */
export function TurnsAxis({
  unit,
  lastTurn,
  columns,
}: Pick<TurnsProps, 'unit' | 'lastTurn'> & { readonly columns: number }): ReactNode {
  return (
    <div className="turns-axis">
      <span>{lastTurn !== null && lastTurn >= columns && (lastTurn - columns + 1).toLocaleString('en')}</span>
      <span>{lastTurn === null ? `latest ${unit}` : `${unit} ${lastTurn.toLocaleString('en')}`}</span>
    </div>
  );
}
