import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import type { Overview } from '@hoodcloud/contracts/http/overview';
import { notSigningText, reportsSigning, validatorTotal } from '@hoodcloud/contracts/http/signing-text';
import { Link } from 'react-router';
import { Figure } from '../components/figure.tsx';
import { StackedBar } from '../components/stacked-bar.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { countsTone } from '../signing/signing-parts.tsx';
import { Countdown } from '../upcoming/upcoming-parts.tsx';
import { healthParts } from './bar-parts.ts';

/** The figures to read from across the room. */
export function HeadlineFigures({ overview, isCurrent }: { readonly overview: Overview; readonly isCurrent: boolean }) {
  const { attention, attention_total: total, upcoming, running, nodes, health, validators } = overview;
  const critical = attention.filter(({ severity }) => severity === 'critical').length;
  const atLeast = total > attention.length ? 'at least ' : '';
  const inFlight = running.reduce((sum, one) => sum + one.in_flight_nodes, 0);
  const next = upcoming.find(({ expected_at: at }) => at !== null && Date.parse(at) > Date.now());
  return (
    <dl className="figures">
      {reportsSigning(validators) && (
        <Figure name="Validators signing" value={validators.signing} of={validatorTotal(validators)}>
          <Link
            className="status"
            data-tone={isCurrent ? countsTone(validators) : 'quiet'}
            to={DASHBOARD_PATHS.signing}
          >
            {isCurrent ? notSigningText(validators) || 'all signing' : 'when last seen'}
          </Link>
        </Figure>
      )}
      <Figure name="Needs attention" value={total}>
        <span className="status" data-tone={critical > 0 ? 'bad' : total > 0 ? 'warn' : 'good'}>
          {critical > 0 ? `${atLeast}${critical} critical` : total > 0 ? 'nothing critical' : 'all clear'}
        </span>
      </Figure>
      <Figure name="Next upgrade" value={next ? <Countdown upgrade={next} /> : '–'}>
        {next ? <Untrusted text={`${next.chain_profile_id}: ${next.name}`} /> : 'no date ahead'}
      </Figure>
      <Figure name="Rollouts in progress" value={running.length}>
        {inFlight.toLocaleString('en')} {inFlight === 1 ? 'node' : 'nodes'} upgrading
      </Figure>
      <Figure name="Healthy nodes" value={health.healthy} of={nodes}>
        <StackedBar parts={healthParts(health)} />
      </Figure>
    </dl>
  );
}
