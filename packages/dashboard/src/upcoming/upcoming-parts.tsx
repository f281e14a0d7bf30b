import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { upcomingStateText } from '@hoodcloud/domain/upcoming/upcoming-state';
import { Link } from 'react-router';
import { localTime } from '../api/local-time.ts';
import { StackedBar } from '../components/stacked-bar.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useNow } from '../components/use-now.ts';
import { toneOf, whenText } from './upcoming-words.ts';

interface Of {
  readonly upgrade: UpcomingUpgradeView;
}

export function UpcomingLink({ upgrade: { id, chain_profile_id, name } }: Of) {
  return (
    <Link className="item-title" to={pathOf('upcomingUpgrade', id)}>
      {chain_profile_id}: <Untrusted text={name} />
    </Link>
  );
}

export function StatePill({ upgrade }: Of) {
  return (
    <span className="pill" data-tone={toneOf(upgrade)}>
      {upcomingStateText(upgrade.state)}
    </span>
  );
}

/** A running countdown, with the time as a tooltip. */
export function Countdown({ upgrade }: Of) {
  const text = whenText(upgrade, useNow());
  const { expected_at: at } = upgrade;
  return at === null ? (
    text
  ) : (
    <time dateTime={at} title={localTime(at)}>
      {text}
    </time>
  );
}

export function ReadinessBar({ upgrade: { nodes, timed_fork } }: Of) {
  const parts = timed_fork
    ? [
        { name: 'ready', count: nodes.upgraded, color: 'var(--good)' },
        { name: 'not ready', count: nodes.total - nodes.upgraded, color: 'var(--track)' },
      ]
    : [
        { name: 'upgraded', count: nodes.upgraded, color: 'var(--good)' },
        { name: 'staged', count: nodes.staged - nodes.upgraded, color: 'var(--busy)' },
        { name: 'not staged', count: nodes.total - nodes.staged, color: 'var(--track)' },
      ];
  return <StackedBar parts={parts} />;
}
