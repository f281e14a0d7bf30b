import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { cellsOf, missableText, missedShareText } from '@hoodcloud/contracts/http/signing-text';
import { TURNS_KEPT } from '@hoodcloud/domain/signing/turns';
import type { ReactNode } from 'react';
import { Facts } from '../components/facts.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { SIGNING_TONES, Turns, TurnsAxis, TurnsLegend } from './signing-parts.tsx';

/** Whether one node signs. It shows nothing for a node that is no validator. */
export function NodeSigning({ node, isCurrent }: { readonly node: NodeView; readonly isCurrent: boolean }): ReactNode {
  const { signing } = node;
  if (!signing) return null;
  const { status, unit, keys } = signing;
  const cells = cellsOf(signing, TURNS_KEPT);
  const lastTurn = unit === 'check' ? null : signing.last_turn;
  return (
    <section className="surface signing" aria-label="Signing">
      <div className="signing-head" data-tone={isCurrent ? SIGNING_TONES[status] : 'quiet'}>
        <h2>
          {!isCurrent && 'When last seen: '}
          <Untrusted text={status === 'signing' ? 'This validator is signing' : signing.summary.replace(/\.$/, '')} />
        </h2>
      </div>
      {signing.turns !== '' && (
        <>
          <div className="signing-single">
            <TurnsAxis unit={unit} lastTurn={lastTurn} columns={TURNS_KEPT} />
            <Turns cells={cells} unit={unit} lastTurn={lastTurn} isStale={!isCurrent || status === 'unknown'} />
          </div>
          <div className="signing-foot">
            <TurnsLegend cells={cells} />
            <Facts
              of={[
                ['Missed', missedShareText(signing)],
                ['Until jailed', missableText(signing)],
                ['Keys', keys !== 1 && keys],
              ]}
            />
          </div>
        </>
      )}
    </section>
  );
}
