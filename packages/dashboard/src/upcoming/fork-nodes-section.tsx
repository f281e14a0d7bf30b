import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { FORK_GAP_WORDS } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { Link } from 'react-router';
import { Section } from '../components/section.tsx';
import { Untrusted } from '../components/untrusted.tsx';

const MOST_SHOWN = 100;

/** The nodes that are not ready for a fork by time, and what else is in doubt. */
export function ForkNodesSection({ upgrade }: { readonly upgrade: UpcomingUpgradeView }) {
  const { timed_fork: fork, readiness, problems } = upgrade;
  const nodes = fork?.not_ready ?? [];
  return (
    <Section title="Nodes that are not ready" aside={<span className="item-end">{readiness}</span>}>
      {nodes.length === 0 && <p className="section-note">None.</p>}
      <ul className="items">
        {nodes.slice(0, MOST_SHOWN).map(({ node_id, node_name, status, reason }) => (
          <li key={node_id}>
            <div className="item-head">
              <Link className="item-title" to={pathOf('node', node_id)}>
                {node_name}
              </Link>
              <span className="pill" data-tone={status === 'unknown' ? 'warn' : 'bad'}>
                {FORK_GAP_WORDS[status]}
              </span>
            </div>
            <p className="item-text">
              <Untrusted text={reason} />
            </p>
          </li>
        ))}
      </ul>
      {nodes.length > MOST_SHOWN && (
        <p className="section-note">And {nodes.length - MOST_SHOWN} more. hoodctl upcoming show lists them all.</p>
      )}
      {problems.map(({ code, message }) => (
        <p key={code} className="section-note" role="note">
          <Untrusted text={message} />
        </p>
      ))}
    </Section>
  );
}
