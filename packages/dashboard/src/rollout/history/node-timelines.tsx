import type { RolloutTimeline, RolloutTimelineQuery } from '@hoodcloud/contracts/http/rollout-history';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { downtimeText } from '@hoodcloud/contracts/http/timeline-text';
import { Button, Checkbox, Group, NativeSelect, Text, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useState } from 'react';
import { Loaded } from '../../components/loaded.tsx';
import { Panel } from '../../components/panel.tsx';
import { useRolloutTimeline } from '../../live/queries.ts';
import { PhaseChart, PhaseLegend } from './phase-chart.tsx';

type Order = RolloutTimelineQuery['order'];

const PAGE = 12;
const ORDERS: readonly { value: Order; label: string }[] = [
  { value: 'first', label: 'First started' },
  { value: 'latest', label: 'Last started' },
  { value: 'downtime', label: 'Longest stop to start' },
];

/** The phases of the nodes over time, a page at a time. Each page has its own axis, so a short downtime stays visible. */
export function NodeTimelines({ rollout }: { readonly rollout: RolloutView }) {
  // In a long rollout, the nodes being upgraded now are the ones to watch.
  const [order, setOrder] = useState<Order>(
    rollout.ended_at === null && rollout.total_nodes > PAGE ? 'latest' : 'first',
  );
  const [typed, setTyped] = useState('');
  const [name] = useDebouncedValue(typed, 250);
  const [aligned, setAligned] = useState(false);
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const timeline = useRolloutTimeline(rollout.id, { order, name, cursor: cursors.at(-1), limit: PAGE });
  const next = timeline.isPlaceholderData ? null : (timeline.data?.next_cursor ?? null);
  return (
    <Panel title="Timeline by node">
      <Group justify="space-between" gap="xs" mb="xs">
        <Text size="sm">{timeline.data && summaryOf(timeline.data)}</Text>
        <Group gap="sm">
          {rollout.total_nodes > PAGE && (
            <TextInput
              size="xs"
              w={130}
              aria-label="Find a node in the timeline"
              placeholder="Find a node"
              maxLength={100}
              value={typed}
              onChange={(event) => {
                setTyped(event.currentTarget.value);
                setCursors([]);
              }}
            />
          )}
          <NativeSelect
            size="xs"
            aria-label="Order of the timeline"
            data={ORDERS}
            value={order}
            onChange={(event) => {
              setOrder(event.currentTarget.value as Order);
              setCursors([]);
            }}
          />
          <Checkbox size="xs" label="Align starts" checked={aligned} onChange={() => setAligned(!aligned)} />
        </Group>
      </Group>
      <Loaded query={timeline} what="the timeline">
        {({ items }) =>
          items.length === 0 ? (
            <Text c="dimmed">No node that has started matches.</Text>
          ) : (
            <PhaseChart rollout={rollout} nodes={items} aligned={aligned} />
          )
        }
      </Loaded>
      <Group justify="space-between" gap="xs" mt="xs">
        <PhaseLegend />
        {(cursors.length > 0 || next !== null) && (
          <Group gap="xs">
            <PageButton label="Previous" to={cursors.length === 0 ? null : cursors.slice(0, -1)} go={setCursors} />
            <PageButton label="Next" to={next === null ? null : [...cursors, next]} go={setCursors} />
          </Group>
        )}
      </Group>
    </Panel>
  );
}

function PageButton({
  label,
  to,
  go,
}: {
  readonly label: string;
  /** The cursors that lead to its page; null if there is no such page. */
  readonly to: readonly string[] | null;
  readonly go: (cursors: readonly string[]) => void;
}) {
  return (
    <Button size="compact-sm" variant="default" disabled={to === null} onClick={() => to && go(to)}>
      {label}
    </Button>
  );
}

function summaryOf({ started_nodes: started, downtime }: RolloutTimeline): string {
  const nodes = started === 1 ? '1 node has started.' : `${started.toLocaleString('en')} nodes have started.`;
  if (downtime === null) return nodes;
  return `${nodes} From stop to process start: median ${downtimeText(downtime.median_ms)}, longest ${downtimeText(downtime.longest_ms)}.`;
}
