import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import { agentVersionText, lagText, nodeVersionsText } from '@hoodcloud/contracts/http/component-text';
import { holdText } from '@hoodcloud/contracts/http/node-holds';
import type { FleetSummary, NodeView } from '@hoodcloud/contracts/http/nodes';
import { Group, Select, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { localTimes } from '../api/local-time.ts';
import { Ago } from '../components/ago.tsx';
import { Listed } from '../components/listed.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import type { Column } from '../components/virtual-rows.tsx';
import { FleetCounts } from '../fleet/fleet-counts.tsx';
import { FLEET_FILTERS, nodeFilterOf } from '../fleet/fleet-filter.ts';
import { useFreshRows } from '../live/fresh-rows.ts';
import { TOPICS, useFleetSummary, useNodes } from '../live/queries.ts';
import { NodeStateMark } from '../node/node-state-mark.tsx';
import { SigningMark } from '../signing/signing-parts.tsx';

const COLUMNS: readonly Column<NodeView>[] = [
  {
    name: 'Node',
    width: '1.4fr',
    cell: ({ id, name }) => linkTo('node', id, name),
  },
  {
    name: 'State',
    width: '1.2fr',
    cell: (node) => (
      <>
        <NodeStateMark node={node} />
        {node.holds.length > 0 && (
          <span title={localTimes(node.holds.map(holdText).join('; '))}> {keptText(node.holds)}</span>
        )}
      </>
    ),
  },
  { name: 'Signing', width: '1fr', cell: ({ signing }) => (signing ? <SigningMark status={signing.status} /> : null) },
  { name: 'Chain', width: '1.8fr', cell: ({ chain_profile_id, node_type }) => `${chain_profile_id} (${node_type})` },
  { name: 'Versions', width: '1.4fr', wide: true, cell: (node) => nodeVersionsText(node) || '–' },
  { name: 'Height', width: '0.9fr', cell: ({ height }) => height?.toLocaleString('en') ?? '–' },
  { name: 'Lag', width: '1fr', cell: (node) => lagText(node) ?? '–' },
  { name: 'Agent', width: '1.1fr', cell: (node) => agentVersionText(node) ?? '–' },
  {
    name: 'Last seen',
    width: '1fr',
    cell: ({ last_heartbeat_at: at, online }) =>
      at === null ? (
        'never'
      ) : (
        <>
          {!online && 'offline, '}
          <Ago at={at} />
        </>
      ),
  },
];

/** `held`, `pinned`, or both. */
function keptText(holds: NodeView['holds']): string {
  return [...new Set(holds.map(({ kind }) => (kind === 'hold' ? 'held' : 'pinned')))].join(', ');
}

type Counted = readonly { readonly value: string; readonly nodes: number }[];

/** All nodes. The filter is kept in the URL and applied by the server. */
export function FleetPage() {
  const [filter, set] = useUrlFilter(FLEET_FILTERS);
  const [settled] = useDebouncedValue(filter, 250);
  const asked = nodeFilterOf(settled);
  const list = useNodes(asked);
  const summary = useFleetSummary(filter.chain);
  const whole = useFleetSummary('');
  const onSight = useFreshRows<NodeView>({
    queryKey: [TOPICS.nodes, asked],
    path: PATHS.nodes,
    idOf: ({ id }) => id,
    isMoving: () => false,
  });
  const choice = (name: 'chain' | 'version' | 'zone', label: string, counted: Counted) => (
    <Select
      label={label}
      w="13rem"
      placeholder="any"
      data={counted.map(({ value, nodes }) => ({ value, label: `${value} (${nodes})` }))}
      value={filter[name] === '' ? null : filter[name]}
      onChange={(value) => set({ [name]: value })}
      searchable
      clearable
      clearButtonProps={{ 'aria-label': `Any ${name}` }}
    />
  );
  return (
    <>
      <PageHead title="Fleet" />
      <Loaded query={summary} what="the counts">
        {(counts) => <FleetCounts summary={counts} filter={filter} onFilter={set} />}
      </Loaded>
      <Group component="search" className="filters" gap="sm" mb="md" align="flex-end">
        <TextInput label="Name" value={filter.name} onChange={(event) => set({ name: event.currentTarget.value })} />
        {choice(
          'chain',
          'Chain',
          (whole.data?.chains ?? []).map((it) => ({ value: it.chain_profile_id, nodes: it.nodes })),
        )}
        {choice('version', 'Version', versionsOf(summary.data))}
        {choice(
          'zone',
          'Zone',
          (summary.data?.zones ?? []).flatMap(({ zone, nodes }) => (zone === null ? [] : [{ value: zone, nodes }])),
        )}
      </Group>
      <Listed
        list={list}
        what="nodes"
        columns={COLUMNS}
        idOf={({ id }) => id}
        onSight={onSight}
        empty="No nodes match. To add a host, run hoodctl join-command."
      />
    </>
  );
}

/** Node counts by known version, across all binaries. */
function versionsOf(summary: FleetSummary | undefined): Counted {
  const nodes = new Map<string, number>();
  for (const one of summary?.versions ?? []) {
    if (one.version !== null) nodes.set(one.version, (nodes.get(one.version) ?? 0) + one.nodes);
  }
  return [...nodes].map(([value, count]) => ({ value, nodes: count }));
}
