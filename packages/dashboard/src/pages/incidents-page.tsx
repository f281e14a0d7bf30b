import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { Anchor, Group, SegmentedControl, Text } from '@mantine/core';
import { Ago } from '../components/ago.tsx';
import { ControlButton } from '../components/control-button.tsx';
import { Listed } from '../components/listed.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import type { Column } from '../components/virtual-rows.tsx';
import { useIncidents } from '../live/queries.ts';

/** The list's filter by status; `all` is no filter. */
const SHOWN: Readonly<Record<IncidentView['status'] | 'all', string>> = {
  open: 'Open',
  acknowledged: 'Acknowledged',
  resolved: 'Resolved',
  all: 'All',
};

const COLUMNS: readonly Column<IncidentView>[] = [
  {
    name: 'Summary',
    width: '4fr',
    wide: true,
    cell: ({ summary, recovery_plan, category, runbook }) => (
      <>
        {summary}
        {recovery_plan !== null && <Text size="sm">Recovery plan: {recovery_plan}</Text>}
        <Text size="sm" c="dimmed">
          {category.replaceAll('_', ' ')}, runbook: <Runbook place={runbook} />
        </Text>
      </>
    ),
  },
  { name: 'Severity', width: '0.9fr', cell: ({ severity }) => <StatusMark status={severity} /> },
  { name: 'Status', width: '1fr', cell: ({ status }) => <StatusMark status={status} /> },
  {
    name: 'Affects',
    width: '1.2fr',
    cell: ({ node_id, node_name, rollout_id }) => (
      <>
        {node_id !== null && linkTo('node', node_id, node_name)}
        {node_id !== null && rollout_id !== null && ' · '}
        {rollout_id !== null && linkTo('rollout', rollout_id, 'rollout')}
      </>
    ),
  },
  { name: 'Opened', width: '0.8fr', cell: ({ created_at }) => <Ago at={created_at} /> },
  { name: 'Actions', width: '1.6fr', wide: true, cell: (incident) => <Controls incident={incident} /> },
];

/** A link if the control plane has a runbook URL configured, otherwise the page's path in the repository. */
function Runbook({ place }: { readonly place: string }) {
  if (!/^https?:\/\//.test(place)) return <>{place}</>;
  return (
    <Anchor href={place} target="_blank" rel="noreferrer" inherit>
      open
    </Anchor>
  );
}

/** The confirmation text of each action. */
const CONTROLS = {
  acknowledge: {
    button: 'Acknowledge',
    consequence: 'Others will see that you are working on it. The incident stays listed until it is resolved.',
  },
  resolve: {
    button: 'Resolve',
    consequence: 'This closes the incident and changes nothing on the host. If the cause recurs, a new incident opens.',
  },
} as const;

function Controls({ incident }: { readonly incident: IncidentView }) {
  const { id, status, summary, acknowledged_by, resolved_by } = incident;
  if (status === 'resolved') return <>resolved by {resolved_by}</>;
  const question = (kind: keyof typeof CONTROLS) => () => ({
    title: `${CONTROLS[kind].button}: ${summary}`,
    ...CONTROLS[kind],
    path: PATHS.incidentControl(id, kind),
  });
  return (
    <Group gap="xs">
      {status === 'open' && <ControlButton small label="Acknowledge" question={question('acknowledge')} />}
      <ControlButton small label="Resolve" question={question('resolve')} />
      {acknowledged_by !== null && <Text size="sm">acknowledged by {acknowledged_by}</Text>}
    </Group>
  );
}

/** The incidents; the open ones by default. */
export function IncidentsPage() {
  const [filter, set] = useUrlFilter(['status']);
  const shown = isShown(filter.status) ? filter.status : 'open';
  const list = useIncidents({ status: shown === 'all' ? null : shown });
  return (
    <>
      <PageHead title="Incidents">
        <SegmentedControl
          aria-label="Incident status"
          value={shown}
          onChange={(status) => set({ status })}
          data={Object.entries(SHOWN).map(([value, label]) => ({ value, label }))}
        />
      </PageHead>
      <Listed list={list} what="incidents" columns={COLUMNS} idOf={({ id }) => id} empty="No incidents found." />
    </>
  );
}

function isShown(status: string): status is keyof typeof SHOWN {
  return Object.hasOwn(SHOWN, status);
}
