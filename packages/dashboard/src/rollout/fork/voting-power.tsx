import type { ForkProgress } from '@hoodcloud/contracts/http/fork-progress';
import { percentText } from '@hoodcloud/domain/fork/consensus-round';

/** The share of the voting power that is back (the bar) against the two thirds that a block needs (the line). */
export function VotingPower({ fork: { voting_power: power } }: { readonly fork: ForkProgress }) {
  return (
    <div>
      <h3>Voting power back: {power === null ? 'unknown' : percentText(power.share)}</h3>
      <div className="fork-power" data-quorum={power?.quorum ?? 'unknown'} aria-hidden>
        <i style={{ width: `${(power?.share ?? 0) * 100}%` }} />
        <span>two thirds</span>
      </div>
      <div className="batch-text">
        {power === null
          ? 'No swapped node with peers reports votes.'
          : `Votes for block ${power.height.toLocaleString('en')}, round ${power.round}, as ${power.seen_by} sees them.`}
      </div>
    </div>
  );
}
