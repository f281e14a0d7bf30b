import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { componentNodesText, readinessText, startRulesText } from '@hoodcloud/contracts/http/group-text';
import type { ComponentProgress } from '@hoodcloud/contracts/http/rollout-groups';
import { messagesOf, shortfallOf } from '@hoodcloud/contracts/http/view-text';
import { Anchor, Group, Stack, Text } from '@mantine/core';
import { Link } from 'react-router';
import { localTimes } from '../api/local-time.ts';
import { Facts } from '../components/facts.tsx';
import { StackedBar } from '../components/stacked-bar.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import './group.css';

/** The components of a group in upgrade order, each with its readiness and progress. */
export function GroupComponents({ components }: { readonly components: readonly ComponentProgress[] }) {
  return (
    <ol className="group-order" aria-label="Components">
      {components.map((component) => (
        <li key={component.component_index}>
          <Component of={component} />
        </li>
      ))}
    </ol>
  );
}

function Component({ of }: { readonly of: ComponentProgress }) {
  const { binary_name, target_version, rollout_id, status, skipped, staging } = of;
  const title = `${binary_name} to ${target_version}`;
  const hasStarted = status !== null && status !== 'pending';
  const nodes = componentNodesText(of);
  return (
    <Stack gap="xs">
      <Group justify="space-between" gap="xs">
        {rollout_id === null ? (
          <Text fw={700}>{title}</Text>
        ) : (
          <Anchor component={Link} to={pathOf('rollout', rollout_id)} fw={700}>
            {title}
          </Anchor>
        )}
        <StatusMark status={skipped ? 'skipped' : hasStarted ? status : 'not started'} />
      </Group>
      <Facts
        of={[
          ['Strategy', of.strategy.replaceAll('_', ' ')],
          ['Starts', localTimes(startRulesText(of) ?? '')],
          [
            'Readiness',
            staging && (
              <Share
                key="staged"
                text={readinessText(of)}
                good={staging.staged}
                bad={staging.not_ready}
                of={staging.nodes}
              />
            ),
          ],
          [
            'Nodes',
            hasStarted && (
              <Share key="nodes" text={nodes} good={of.succeeded_nodes} bad={of.failed_nodes} of={of.total_nodes} />
            ),
          ],
          ['Waiting', messagesOf(of.blocked_by)],
          ['Reason', status !== 'running' && (shortfallOf(of) ?? of.status_reason)?.sentence],
        ]}
      />
    </Stack>
  );
}

/** A count in words, and as a bar that repeats it. */
function Share({
  text,
  good,
  bad,
  of,
}: {
  readonly text: string | null;
  readonly good: number;
  readonly bad: number;
  readonly of: number;
}) {
  const parts = [
    { name: 'done', count: good, color: 'var(--good)' },
    { name: 'failed', count: bad, color: 'var(--bad)' },
    { name: 'remaining', count: of - good - bad, color: 'var(--track)' },
  ];
  return (
    <div className="group-share">
      {text}
      <StackedBar parts={parts} />
    </div>
  );
}
