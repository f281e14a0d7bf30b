import { DASHBOARD_PATHS, pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { listedManifests } from '@hoodcloud/contracts/http/upcoming-manifests';
import { nodesText } from '@hoodcloud/domain/node/node-types';
import { printable } from '@hoodcloud/domain/text/printable';
import { Link } from 'react-router';
import { Ago } from '../components/ago.tsx';
import { Section } from '../components/section.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { Untrusted, UntrustedLink } from '../components/untrusted.tsx';
import { SOURCE_NAMES } from './upcoming-words.ts';

interface Of {
  readonly upgrade: UpcomingUpgradeView;
}

/** The proposal's or release's own text. Markdown and HTML are deliberately not rendered. */
export function NotesSection({ upgrade: { title, notes, link } }: Of) {
  if (title === null && notes === null && link === null) return null;
  return (
    <Section title="Notes" aside={<span className="item-end">as published, not verified</span>}>
      <div className="section-note upcoming-notes">
        {title !== null && (
          <strong>
            <Untrusted text={title} />
          </strong>
        )}
        {notes !== null && <p>{printable(notes)}</p>}
        {link !== null && <UntrustedLink url={link} />}
      </div>
    </Section>
  );
}

export function AutomaticSection({ upgrade: { automatic } }: Of) {
  return (
    <Section title="Automatic start" aside={<Link to={DASHBOARD_PATHS.policies}>Policies</Link>}>
      <p className="section-note">
        {automatic === null ? (
          'No policy covers this upgrade, so it does not start by itself.'
        ) : (
          <>
            <strong>{automatic.policy}:</strong> <Untrusted text={automatic.reason.sentence} />
          </>
        )}
      </p>
    </Section>
  );
}

export function RolloutsSection({ upgrade: { chain_profile_id: chain, manifests, rollouts } }: Of) {
  return (
    <Section title="Manifests and rollouts">
      {manifests.length + rollouts.length === 0 && <p className="section-note">None yet.</p>}
      <ul className="items">
        {listedManifests({ manifests }).map(({ upgrade_id, adopted, ...types }) => (
          <li key={upgrade_id}>
            <Link className="item-title" to={pathOf('chain', chain)}>
              Manifest {upgrade_id}
            </Link>
            <p className="item-text">
              For {nodesText(types)}, {adopted ? 'adopted from the draft' : 'written by an operator'}.
            </p>
          </li>
        ))}
        {rollouts.map(({ id, status, created_by, ...types }) => (
          <li key={id}>
            <div className="item-head">
              <Link className="item-title" to={pathOf('rollout', id)}>
                Rollout to {nodesText(types)}
              </Link>
              <span className="item-end">
                <StatusMark status={status} />
              </span>
            </div>
            <p className="item-text">Created by {created_by}.</p>
          </li>
        ))}
      </ul>
    </Section>
  );
}

export function AnnouncementsSection({ upgrade: { announcements } }: Of) {
  if (announcements.length === 0) return null;
  return (
    <Section title="Announced by">
      <ul className="items">
        {announcements.map(({ source, key, status, link, first_seen_at }) => (
          <li key={`${source} ${key}`}>
            <div className="item-head">
              <span className="item-title">
                {SOURCE_NAMES[source]}: <Untrusted text={key} />
              </span>
              <span className="item-end">{status}</span>
            </div>
            <p className="item-text">
              First seen <Ago at={first_seen_at} />. {link !== null && <UntrustedLink url={link} />}
            </p>
          </li>
        ))}
      </ul>
    </Section>
  );
}
