import '../upcoming/upcoming.css';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { useParams } from 'react-router';
import { localTime } from '../api/local-time.ts';
import { Figure } from '../components/figure.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useUpcomingUpgrade, useUpgradeSources } from '../live/queries.ts';
import { DraftSection } from '../upcoming/draft-section.tsx';
import { ForkNodesSection } from '../upcoming/fork-nodes-section.tsx';
import { SourceList } from '../upcoming/source-list.tsx';
import { UpcomingControls } from '../upcoming/upcoming-controls.tsx';
import { Countdown, ReadinessBar, StatePill } from '../upcoming/upcoming-parts.tsx';
import {
  AnnouncementsSection,
  AutomaticSection,
  NotesSection,
  RolloutsSection,
} from '../upcoming/upcoming-sections.tsx';
import { nextStepOf, toneOf } from '../upcoming/upcoming-words.ts';

/** One upcoming upgrade: when it is due, what is missing, and where it was announced. */
export function UpcomingUpgradePage() {
  const { id = '' } = useParams();
  return (
    <Loaded query={useUpcomingUpgrade(id)} what="the upgrade">
      {(upgrade) => <Upgrade upgrade={upgrade} />}
    </Loaded>
  );
}

function Upgrade({ upgrade }: { readonly upgrade: UpcomingUpgradeView }) {
  const { chain_profile_id: chain, name } = upgrade;
  const sources = useUpgradeSources().data?.items.filter(({ chain_profile_id }) => chain_profile_id === chain) ?? [];
  const next = nextStepOf(upgrade);
  return (
    <div className="upcoming-upgrade">
      <PageHead title={`${chain}: ${oneLine(name)}`}>
        <UpcomingControls upgrade={upgrade} />
      </PageHead>
      <div className="sections">
        <p className="notice" data-tone={toneOf(upgrade)}>
          <StatePill upgrade={upgrade} /> {next ?? upgrade.readiness}
          {upgrade.dismissed_by !== null && ` by ${upgrade.dismissed_by}`}
        </p>
        <Figures upgrade={upgrade} />
        {upgrade.timed_fork ? (
          <ForkNodesSection upgrade={upgrade} />
        ) : (
          <div className="section-columns">
            <div className="sections">
              <DraftSection upgrade={upgrade} />
              <NotesSection upgrade={upgrade} />
            </div>
            <div className="sections">
              <AutomaticSection upgrade={upgrade} />
              <RolloutsSection upgrade={upgrade} />
              <AnnouncementsSection upgrade={upgrade} />
              {sources.length > 0 && <SourceList sources={sources} />}
            </div>
          </div>
        )}
      </div>
    </div>
  );
}

function Figures({ upgrade }: { readonly upgrade: UpcomingUpgradeView }) {
  const { expected_at: at, height, current_height: now, nodes, version, voting_ends_at: vote, state } = upgrade;
  const left = height !== null && now !== null ? height - now : null;
  return (
    <dl className="figures">
      <Figure name={height === null ? 'Due' : 'Estimated time'} value={<Countdown upgrade={upgrade} />}>
        {at !== null && localTime(at).replace(/:\d\d /, ' ')}
      </Figure>
      {!upgrade.timed_fork && (
        <>
          <Figure name="Height" value={height?.toLocaleString('en') ?? 'any'}>
            {left !== null && (left > 0 ? `${left.toLocaleString('en')} blocks to go` : 'reached')}
          </Figure>
          <Figure name={upgrade.binary_name} value={<Untrusted text={version ?? upgrade.name} />}>
            {state === 'proposed' && vote !== null
              ? `vote ends ${localTime(vote)}`
              : upgrade.prerelease && 'pre-release'}
          </Figure>
        </>
      )}
      <Figure name={upgrade.timed_fork ? 'Nodes ready' : 'Nodes staged'} value={nodes.staged} of={nodes.total}>
        <ReadinessBar upgrade={upgrade} />
      </Figure>
    </dl>
  );
}
