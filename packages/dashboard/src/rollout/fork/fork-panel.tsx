import './fork.css';
import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { signingFaultsText } from '@hoodcloud/contracts/http/signing-text';
import { besideFork, forkCountdownText, forkReadinessText } from '@hoodcloud/contracts/http/view-text';
import { percentText } from '@hoodcloud/domain/fork/consensus-round';
import { forkText } from '@hoodcloud/domain/fork/fork';
import { useQueryClient } from '@tanstack/react-query';
import { useEffect } from 'react';
import { localTime } from '../../api/local-time.ts';
import { useNow } from '../../components/use-now.ts';
import { Why } from '../../components/why.tsx';
import { useLive } from '../../live/live.tsx';
import { TOPICS, useRollout, useRolloutValidators } from '../../live/queries.ts';
import { ForkNodes } from './fork-nodes.tsx';

/** Heights and votes change without events, so the rollout is polled. */
const POLL_MS = { before: 10_000, halted: 3_000, after: 10_000 } as const;
/** The server evaluates every node for each poll. */
const POLL_MS_PER_NODE = 1;

/** A fork on one screen: whether every node is ready, the countdown or the voting power that is back, and each node. */
export function ForkPanel({ rollout, fork }: { readonly rollout: RolloutDetail; readonly fork: ForkProgress }) {
  const client = useQueryClient();
  const { phase, verdict, readiness } = fork;
  const everyMs = Math.max(POLL_MS[phase], POLL_MS_PER_NODE * readiness.total);
  useEffect(() => {
    const timer = setInterval(() => {
      if (document.hidden) return;
      void client.invalidateQueries({ queryKey: [TOPICS.rollout, rollout.id] }, { cancelRefetch: false });
    }, everyMs);
    return () => clearInterval(timer);
  }, [client, rollout.id, everyMs]);
  const { isError } = useRollout(rollout.id);
  const isLive = useLive().kind === 'live' && !isError;
  // The grids may be below the fold, and a validator can cross the fork without signing.
  const counts = useRolloutValidators(rollout.id).data?.counts;
  const faults = counts && phase !== 'halted' ? signingFaultsText(counts) : '';
  const reasons = rollout.why.filter(({ severity }) => severity !== 'info' || !readiness.all_ready);
  return (
    <section className="surface fork" aria-label="Fork" data-live={isLive}>
      <div className="fork-verdict" data-tone={isLive ? (faults ? 'bad' : toneOf(fork)) : 'quiet'} aria-live="polite">
        <h2>
          {forkReadinessText(fork)}
          {!isLive && ' when last seen'}
        </h2>
        <p>
          {verdict.sentence}
          {faults && <strong> Validators: {faults}.</strong>}
        </p>
      </div>
      <div className="fork-parts">
        <Countdown fork={fork} />
        {phase === 'halted' && <VotingPower fork={fork} />}
        <NodeTypes fork={fork} />
      </div>
      <ForkNodes rollout={rollout} fork={fork} />
      <Why title="Rollout" reasons={besideFork(reasons, fork).filter(({ code }) => code !== 'waiting_for_height')} />
    </section>
  );
}

/** A halted chain is never green, however well our own nodes are doing. */
function toneOf({ verdict: { code, severity }, readiness }: ForkProgress): string {
  if (readiness.all_ready && (code === 'ready' || code === 'continued')) return 'good';
  return { info: 'busy', warning: 'warn', critical: 'bad' }[severity];
}

function Countdown({ fork }: { readonly fork: ForkProgress }) {
  const { chain_height: height, expected_at: at } = fork;
  return (
    <div>
      <h3>Fork: {forkText(fork)}</h3>
      <div className="fork-figure fork-countdown">{forkCountdownText(fork, useNow())}</div>
      <div className="batch-text">
        {height !== null && `The chain is at ${height.toLocaleString('en')}. `}
        {at !== null && `Expected at ${localTime(at)}.`}
      </div>
    </div>
  );
}

function NodeTypes({ fork: { readiness } }: { readonly fork: ForkProgress }) {
  if (readiness.node_types.length < 2) return null;
  return (
    <div>
      <h3>By node type</h3>
      <ul className="fork-types" aria-label="Ready nodes by type">
        {readiness.node_types.map(({ node_type: type, ready, total }) => (
          <li key={type} className="pill" data-tone={ready === total ? 'quiet' : 'warn'}>
            {type} {ready.toLocaleString('en')} of {total.toLocaleString('en')}
          </li>
        ))}
      </ul>
    </div>
  );
}

/** The share of the voting power that is back (the bar) against the two thirds that a block needs (the line). */
function VotingPower({ fork: { voting_power: power } }: { readonly fork: ForkProgress }) {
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
