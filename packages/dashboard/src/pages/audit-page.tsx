import { EVENT_KINDS } from '@hoodcloud/contracts/common/event-kinds';
import { DASHBOARD_PATHS, pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import { happeningText, reasonText } from '@hoodcloud/contracts/http/event-text';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { Anchor, Group, Select, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { Link } from 'react-router';
import type { Query } from '../api/api-client.ts';
import { localTime } from '../api/local-time.ts';
import { Listed } from '../components/listed.tsx';
import { PageHead } from '../components/page-head.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import type { Column } from '../components/virtual-rows.tsx';
import { useAudit } from '../live/queries.ts';

const COLUMNS: readonly Column<EventView>[] = [
  {
    name: 'Time',
    width: '1.1fr',
    cell: ({ occurred_at: at }) => (
      <time dateTime={at} title={at}>
        {localTime(at)}
      </time>
    ),
  },
  { name: 'Actor', width: '1fr', cell: ({ actor }) => actor },
  { name: 'Event', width: '1.3fr', cell: happeningText },
  { name: 'Subject', width: '1.2fr', cell: (event) => <About event={event} /> },
  { name: 'Reason', width: '2.4fr', wide: true, cell: reasonText },
];

/** A link to the event's subject. */
function About({ event }: { readonly event: EventView }) {
  const { subject_type: type, subject_id: id, node_id, node_name, rollout_id, chain_profile_id, data } = event;
  const link = (to: string, text: string) => (
    <Anchor component={Link} to={to} inherit>
      {text}
    </Anchor>
  );
  if (type === 'incident') return link(`${DASHBOARD_PATHS.incidents}?status=all`, node_name ?? 'incident');
  if (node_id !== null) return link(pathOf('node', node_id), node_name ?? 'node');
  if (rollout_id !== null) return link(pathOf('rollout', rollout_id), `rollout of ${chain_profile_id}`);
  if (type === 'rollout_group') return link(pathOf('group', id), `group of ${chain_profile_id}`);
  return String(data.name ?? data.subject ?? type.replaceAll('_', ' '));
}

/** The server's filter; days are UTC, and `until` includes the day it names. */
function queryOf(filter: Readonly<Record<'by' | 'actor' | 'kind' | 'chain' | 'from' | 'until', string>>): Query {
  const { by, actor, kind, chain, from, until } = filter;
  const day = (text: string) => (Number.isNaN(Date.parse(text)) ? null : Date.parse(text));
  const after = day(until);
  return {
    by: by === '' ? 'people' : by,
    actor,
    kind,
    chain_profile_id: chain,
    since: day(from) === null ? null : new Date(from).toISOString(),
    until: after === null ? null : new Date(after + 86_400_000).toISOString(),
  };
}

/** The audit log, newest first. */
export function AuditPage() {
  const [filter, set] = useUrlFilter(['by', 'actor', 'kind', 'chain', 'from', 'until']);
  const [asked] = useDebouncedValue(filter, 250);
  const list = useAudit(queryOf(asked));
  const text = (name: 'actor' | 'chain' | 'from' | 'until', label: string, more: object = {}) => (
    <TextInput
      label={label}
      value={filter[name]}
      onChange={(event) => set({ [name]: event.currentTarget.value })}
      {...more}
    />
  );
  return (
    <>
      <PageHead title="Audit" />
      <Group component="search" className="filters" gap="sm" mb="md" align="flex-end">
        <Select
          label="Actor type"
          data={[
            { value: 'people', label: 'people' },
            { value: 'system', label: 'the system' },
            { value: 'all', label: 'all' },
          ]}
          value={filter.by === '' ? 'people' : filter.by}
          onChange={(by) => set({ by })}
          allowDeselect={false}
        />
        {text('actor', 'Actor')}
        <Select
          label="Event"
          placeholder="any"
          data={EVENT_KINDS.map((value) => ({ value, label: value.replaceAll('_', ' ') }))}
          value={filter.kind === '' ? null : filter.kind}
          onChange={(kind) => set({ kind })}
          searchable
          clearable
          clearButtonProps={{ 'aria-label': 'Any event' }}
        />
        {text('chain', 'Chain', { placeholder: 'exact id' })}
        {text('from', 'From (UTC)', { type: 'date' })}
        {text('until', 'Until (UTC)', { type: 'date' })}
      </Group>
      <Listed
        list={list}
        what="the audit log"
        columns={COLUMNS}
        idOf={({ seq }) => String(seq)}
        empty="No events match. Change “Actor type” to see automatic actions."
      />
    </>
  );
}
