import './node.css';
import { Button, Group } from '@mantine/core';
import type { ReactNode } from 'react';
import { Ago } from '../components/ago.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Section } from '../components/section.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useNodeLogs } from '../live/queries.ts';
import { useMay } from '../session/identity.tsx';

/** The last log lines of each component, which the agent reads when it is asked. */
export function NodeLog({ nodeId }: { readonly nodeId: string }): ReactNode {
  if (useMay('operate')) return <Lines nodeId={nodeId} />;
  return (
    <Section title="Log">
      <p className="section-note">A log may contain sensitive data, so reading it requires the operate scope.</p>
    </Section>
  );
}

function Lines({ nodeId }: { readonly nodeId: string }): ReactNode {
  const query = useNodeLogs(nodeId);
  const refresh = (
    <Group gap="sm">
      {query.data && (
        <span className="batch-text">
          <Ago at={new Date(query.dataUpdatedAt).toISOString()} />
        </span>
      )}
      <Button size="compact-sm" variant="default" onClick={() => void query.refetch({ cancelRefetch: false })}>
        Refresh
      </Button>
    </Group>
  );
  return (
    <Section title="Log" aside={refresh}>
      <Loaded query={query} what="the log">
        {({ items }) =>
          items.map(({ binary_name, lines, unavailable }) => (
            <div key={binary_name} className="node-log">
              {items.length > 1 && (
                <h3>
                  <Untrusted text={binary_name} />
                </h3>
              )}
              {lines.length === 0 ? (
                <p>{unavailable?.message ?? 'The agent found no lines.'}</p>
              ) : (
                // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
                <section className="log" tabIndex={0} aria-label={`Last lines of ${binary_name}`}>
                  <pre>{lines.join('\n')}</pre>
                </section>
              )}
            </div>
          ))
        }
      </Loaded>
    </Section>
  );
}
