import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { localClock } from '../api/local-time.ts';
import { Section } from '../components/section.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useNow } from '../components/use-now.ts';
import { Countdown, ReadinessBar, StatePill, UpcomingLink } from './upcoming-parts.tsx';
import { byDay, SOURCE_NAMES } from './upcoming-words.ts';

/** Upgrades by day, soonest first. */
export function Agenda({ upgrades }: { readonly upgrades: readonly UpcomingUpgradeView[] }) {
  return byDay(upgrades, useNow(60_000)).map(([day, ofDay]) => (
    <Section key={day} title={day}>
      <ul className="items">
        {ofDay.map((upgrade) => (
          <Entry key={upgrade.id} upgrade={upgrade} />
        ))}
      </ul>
    </Section>
  ));
}

function Entry({ upgrade }: { readonly upgrade: UpcomingUpgradeView }) {
  const { expected_at: at, height, title, binary_name, announcements, readiness } = upgrade;
  const sources = new Set(announcements.map(({ source }) => SOURCE_NAMES[source]));
  const unready = unreadyNodesText(upgrade);
  const facts = [
    upgrade.timed_fork ? 'fork by time' : binary_name,
    height !== null && `block ${height.toLocaleString('en')}`,
    ...sources,
  ];
  return (
    <li className="agenda-row">
      <div>
        {at !== null && (
          <strong>
            {height !== null && '≈ '}
            {localClock(at).slice(0, 5)}
          </strong>
        )}
        <p className="item-text">
          <Countdown upgrade={upgrade} />
        </p>
      </div>
      <div>
        <UpcomingLink upgrade={upgrade} />
        {title !== null && (
          <p className="one-line">
            <Untrusted text={title} />
          </p>
        )}
        <p className="item-text">{facts.filter(Boolean).join(' · ')}</p>
      </div>
      <div>
        <div className="item-head">
          <StatePill upgrade={upgrade} />
          <p className="item-text">{readiness}</p>
        </div>
        {(upgrade.nodes.staged > 0 || upgrade.rollouts.length > 0) && <ReadinessBar upgrade={upgrade} />}
        {unready !== null && <p className="item-text">Not ready: {unready}</p>}
      </div>
    </li>
  );
}
