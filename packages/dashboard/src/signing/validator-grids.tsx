import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import {
  haltedSigningText,
  hasCause,
  keysText,
  missableText,
  missedShareText,
  reportsSigning,
  type SigningGrid,
  signingCountsText,
  signingFaultsText,
  signingGrids,
  validatorTotal,
} from '@hoodcloud/contracts/http/signing-text';
import { TURNS_KEPT } from '@hoodcloud/domain/signing/turns';
import { Anchor } from '@mantine/core';
import { useMediaQuery } from '@mantine/hooks';
import { memo, type ReactNode } from 'react';
import { Link } from 'react-router';
import { Loaded } from '../components/loaded.tsx';
import { linkTo } from '../components/page-link.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useRolloutValidators } from '../live/queries.ts';
import { useCurrent } from '../live/use-current.ts';
import { countsTone, SigningMark, Turns, TurnsAxis, TurnsLegend } from './signing-parts.tsx';

interface GridsProps {
  readonly page: ValidatorPage;
  readonly isCurrent: boolean;
  /** The chain stands still, so past signatures do not show that a validator can sign now. */
  readonly isHalted?: boolean;
  /** How to see the validators that are not on the page. */
  readonly children: ReactNode;
}

/** How many validators sign, and a row of recent blocks for each. */
export function ValidatorGrids({
  page: { items, counts },
  isCurrent,
  isHalted = false,
  children,
}: GridsProps): ReactNode {
  const isNarrow = useMediaQuery('(width < 1200px)', false, { getInitialValueInEffect: false });
  const columns = isNarrow ? TURNS_KEPT / 2 : TURNS_KEPT;
  const grids = signingGrids(items, columns);
  const isMuted = !isCurrent || (isHalted && signingFaultsText(counts) === '');
  return (
    <section className="surface signing" aria-label="Signing">
      <div className="signing-head" data-tone={isMuted ? 'quiet' : countsTone(counts)}>
        <h2>
          {!isCurrent && 'When last seen: '}
          {isHalted ? haltedSigningText(counts) : signingCountsText(counts)}
        </h2>
      </div>
      {grids.map((grid) => (
        <div key={`${grid.chain} ${grid.unit}`} className="signing-grid">
          <div className="signing-row signing-columns">
            <h3>{grid.chain}</h3>
            <TurnsAxis unit={grid.unit} lastTurn={grid.lastTurn} columns={columns} />
            <span className="signing-figure" aria-hidden>
              Missed
            </span>
            <span className="signing-figure" aria-hidden>
              {grid.unit === 'epoch'
                ? 'Keys'
                : grid.rows.some(({ validator }) => missableText(validator.signing)) && 'Until jailed'}
            </span>
          </div>
          <ul aria-label={`Validators of ${grid.chain}`}>
            {grid.rows.map((row) => (
              <Row
                key={row.validator.node_id}
                {...row}
                grid={grid}
                isCurrent={isCurrent && !(isHalted && row.validator.signing.status === 'signing')}
              />
            ))}
          </ul>
        </div>
      ))}
      <div className="signing-foot">
        <TurnsLegend
          cells={grids.flatMap(({ rows }) =>
            rows.flatMap(({ validator, cells }) => (validator.signing.turns ? cells : [])),
          )}
        />
        {validatorTotal(counts) > items.length && children}
      </div>
    </section>
  );
}

function Row({
  validator,
  cells,
  grid,
  isCurrent,
}: SigningGrid['rows'][number] & { readonly grid: SigningGrid; readonly isCurrent: boolean }): ReactNode {
  const { node_id, node_name, signing, rollout_status } = validator;
  return (
    <li className="signing-row">
      <div className="signing-name">
        {linkTo('node', node_id, node_name)}
        {rollout_status !== null && rollout_status !== 'pending' && (
          <small>{rollout_status === 'succeeded' ? 'upgraded' : rollout_status.replace('_', ' ')}</small>
        )}
      </div>
      <SigningMark status={signing.status} isCurrent={isCurrent} />
      {signing.turns !== '' && (
        <>
          <Turns
            cells={cells}
            unit={grid.unit}
            lastTurn={grid.lastTurn}
            isStale={!isCurrent || signing.status === 'unknown'}
          />
          <RowFigure name="Missed" value={missedShareText(signing)} />
          {grid.unit === 'epoch' ? (
            <RowFigure name="Keys" value={keysText(signing)} />
          ) : (
            <RowFigure name="Until jailed" value={missableText(signing)} />
          )}
        </>
      )}
      {hasCause(signing) && (
        <p className="signing-cause">
          <Untrusted text={signing.summary} />
        </p>
      )}
    </li>
  );
}

function RowFigure({ name, value }: { readonly name: string; readonly value: string | null }): ReactNode {
  return (
    <span className="signing-figure">
      {value !== null && (
        <>
          <span className="unseen">{name}: </span>
          {value.replace(', ', ',\n')}
        </>
      )}
    </span>
  );
}

/**
 * All validators of a rollout's chain, since upgrading a sentry or a beacon node can stop one too. It is memoised,
 * because its page is drawn with every event.
 */
export const RolloutSigning = memo(function RolloutSigning({
  id,
  chain_profile_id: chain,
  isHalted,
}: Pick<RolloutView, 'id' | 'chain_profile_id'> & { readonly isHalted: boolean }): ReactNode {
  const query = useRolloutValidators(id);
  const isCurrent = useCurrent(query);
  if (query.isPending) return null;
  return (
    <Loaded query={query} what="the validators">
      {(page) =>
        reportsSigning(page.counts) && (
          <ValidatorGrids page={page} isCurrent={isCurrent} isHalted={isHalted}>
            <Anchor component={Link} to={`${DASHBOARD_PATHS.signing}?${new URLSearchParams({ chain })}`} inherit>
              All {validatorTotal(page.counts).toLocaleString('en')} validators
            </Anchor>
          </ValidatorGrids>
        )
      }
    </Loaded>
  );
});
