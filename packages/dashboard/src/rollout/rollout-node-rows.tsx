import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { nodeBatchName, nodeMessagesOf, stagedText } from '@hoodcloud/contracts/http/view-text';
import { isInFlight, NODE_UPGRADE_STATUSES, type NodeUpgradeStatus } from '@hoodcloud/domain/state/node-upgrade-status';
import { Group, NumberInput, Select, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useState } from 'react';
import { Listed } from '../components/listed.tsx';
import { linkTo } from '../components/page-link.tsx';
import type { Column } from '../components/virtual-rows.tsx';
import { useFreshRows } from '../live/fresh-rows.ts';
import { type RolloutNodeFilter, TOPICS, useRolloutNodes } from '../live/queries.ts';
import { AttemptStatus, TimeInPhase } from './attempt-status.tsx';
import { nodeActions } from './node-actions.tsx';

const STATUSES = NODE_UPGRADE_STATUSES.map((status) => ({ value: status, label: status.replaceAll('_', ' ') }));

/** The nodes of a rollout, each with its phase, elapsed time and reason. */
export function RolloutNodeRows({ rollout }: { readonly rollout: RolloutDetail }) {
  const [filter, setFilter] = useState<RolloutNodeFilter>({});
  const [asked] = useDebouncedValue(filter, 250);
  const list = useRolloutNodes(rollout.id, asked);
  const onSight = useFreshRows<RolloutNodeView>({
    queryKey: [TOPICS.rolloutNodes, rollout.id, asked],
    path: PATHS.rolloutNodes(rollout.id),
    idOf: ({ node_id }) => node_id,
    isMoving: ({ status }) => isInFlight(status),
  });
  const columns: readonly Column<RolloutNodeView>[] = [
    {
      name: 'Node',
      width: '1.2fr',
      cell: ({ node_id, node_name }) => linkTo('node', node_id, node_name),
    },
    {
      name: 'Batch',
      width: '0.6fr',
      cell: (node) => (node.batch_index < 0 ? '–' : nodeBatchName(rollout, node)),
    },
    { name: 'Status', width: '1.6fr', cell: (node) => <AttemptStatus node={node} /> },
    { name: 'Phase', width: '1.2fr', cell: (node) => <TimeInPhase node={node} /> },
    ...(rollout.stage
      ? [{ name: 'Staged', width: '1.2fr', cell: (node: RolloutNodeView) => stagedText(node) ?? '–' }]
      : []),
    { name: 'Reason', width: '3fr', wide: true, cell: (node) => nodeMessagesOf(node) },
    { name: 'Actions', width: '1.3fr', wide: true, cell: (node) => nodeActions(rollout, node) },
  ];
  return (
    <>
      <RolloutNodeFilters filter={filter} onChange={setFilter} />
      <Listed
        list={list}
        what="nodes of the rollout"
        columns={columns}
        idOf={({ node_id }) => node_id}
        onSight={onSight}
        empty={rollout.total_nodes === 0 ? 'The nodes are chosen when the rollout starts.' : 'No nodes match.'}
      />
    </>
  );
}

/** Server-side filters for the nodes of a rollout. */
function RolloutNodeFilters({
  filter,
  onChange,
}: {
  readonly filter: RolloutNodeFilter;
  readonly onChange: (filter: RolloutNodeFilter) => void;
}) {
  return (
    <Group component="search" className="filters" gap="sm" mb="md" align="flex-end">
      <TextInput
        label="Name"
        value={filter.name ?? ''}
        onChange={(event) => onChange({ ...filter, name: event.currentTarget.value })}
      />
      <Select
        label="Status"
        placeholder="any"
        data={STATUSES}
        value={filter.status ?? null}
        onChange={(status) => onChange({ ...filter, status: (status ?? undefined) as NodeUpgradeStatus | undefined })}
        clearable
        clearButtonProps={{ 'aria-label': 'Any status' }}
      />
      <NumberInput
        label="Batch"
        placeholder="any"
        min={1}
        allowDecimal={false}
        value={filter.batch === undefined ? '' : filter.batch + 1}
        onChange={(batch) =>
          onChange({ ...filter, batch: typeof batch === 'number' && batch > 0 ? batch - 1 : undefined })
        }
        hideControls
      />
    </Group>
  );
}
