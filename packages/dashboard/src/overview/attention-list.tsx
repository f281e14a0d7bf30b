import { DASHBOARD_PATHS, pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { AttentionView, Overview } from '@hoodcloud/contracts/http/overview';
import { ATTENTION_LABELS } from '@hoodcloud/contracts/http/overview-text';
import { useState } from 'react';
import { Link } from 'react-router';
import { Ago } from '../components/ago.tsx';
import { Section } from '../components/section.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { ApproveNodeButton } from '../hosts/approve-node-button.tsx';

const SHOWN_AT_FIRST = 5;
const TONES = { critical: 'bad', warning: 'warn', info: 'quiet' } as const;

/** What needs an operator, each with a link to the page on which to act. */
export function AttentionList({ overview: { attention, attention_total: total } }: { readonly overview: Overview }) {
  const [all, setAll] = useState(false);
  const shown = all ? attention : attention.slice(0, SHOWN_AT_FIRST);
  return (
    <Section title="Needs attention">
      {total === 0 && <p className="section-note">Nothing needs you right now.</p>}
      <ul className="items">
        {shown.map((item) => (
          <li key={`${item.kind} ${item.subject_id} ${item.title}`}>
            <div className="item-head">
              <span className="pill" data-tone={TONES[item.severity]}>
                {ATTENTION_LABELS[item.kind]}
              </span>
              <Link className="item-title" to={placeOf(item)}>
                <Untrusted text={item.title} />
              </Link>
              <span className="item-end">{item.since !== null && <Ago at={item.since} />}</span>
            </div>
            <div className="item-head">
              <p className="item-text">
                <Untrusted text={item.message} />
              </p>
              {item.kind === 'node_pending' && (
                <span className="item-end">
                  <ApproveNodeButton id={item.subject_id} name={item.title} />
                </span>
              )}
            </div>
          </li>
        ))}
      </ul>
      {shown.length < attention.length && (
        <button type="button" className="section-more" onClick={() => setAll(true)}>
          Show {attention.length - shown.length} more
        </button>
      )}
      {all && total > attention.length && (
        <p className="section-note">{(total - attention.length).toLocaleString('en')} more are not listed here.</p>
      )}
    </Section>
  );
}

function placeOf({ kind, subject_type: type, subject_id: id }: AttentionView): string {
  if (kind === 'source_failing') return DASHBOARD_PATHS.upcoming;
  if (kind === 'agent_outdated') return DASHBOARD_PATHS.fleet;
  if (kind === 'no_notifications') return DASHBOARD_PATHS.notifications;
  if (type === 'incident') return DASHBOARD_PATHS.incidents;
  if (type === 'rollout_group') return pathOf('group', id);
  return pathOf(type === 'upcoming_upgrade' ? 'upcomingUpgrade' : type, id);
}
