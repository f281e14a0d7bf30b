import type { UpgradeSourceView } from '@hoodcloud/contracts/http/upcoming';
import { useState } from 'react';
import { Ago } from '../components/ago.tsx';
import { Section } from '../components/section.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { SOURCE_NAMES } from './upcoming-words.ts';

const WORKING_SHOWN = 6;

/** Whether each source works. Failing ones come first and are never folded away. */
export function SourceList({ sources }: { readonly sources: readonly UpgradeSourceView[] }) {
  const [all, setAll] = useState(false);
  const working = sources.filter(({ status }) => status === 'ok');
  const failing = sources.filter(({ status }) => status !== 'ok');
  const shown = [...failing, ...(all ? working : working.slice(0, WORKING_SHOWN))];
  return (
    <Section title="Sources">
      {sources.length === 0 && (
        <p className="section-note">No source has been read yet. Turn them on under watch in a chain’s profile.yaml.</p>
      )}
      <ul className="items">
        {shown.map(
          ({ chain_profile_id: chain, source, binary_name: binary, error, warning, last_success_at: readAt }) => (
            <li key={`${chain} ${source} ${binary}`}>
              <div className="item-head">
                <span className="item-title">
                  {chain}: {SOURCE_NAMES[source]}
                  {binary !== null && ` (${binary})`}
                </span>
                <span className="item-end">
                  <StatusMark status={error === null ? 'healthy' : 'failed'} text={error === null ? 'ok' : 'failing'} />
                </span>
              </div>
              <p className="item-text">
                {readAt === null ? 'Never read' : 'Last read '}
                {readAt !== null && <Ago at={readAt} />}. {error !== null && <Untrusted text={error} />}
                {error === null && warning !== undefined && <Untrusted text={warning} />}
              </p>
            </li>
          ),
        )}
      </ul>
      {shown.length < sources.length && (
        <button type="button" className="section-more" onClick={() => setAll(true)}>
          Show all {sources.length} sources
        </button>
      )}
    </Section>
  );
}
