import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import { desiredVersionsText } from '@hoodcloud/contracts/http/group-text';
import type { RolloutGroupView } from '@hoodcloud/contracts/http/rollout-groups';
import { Button } from '@mantine/core';
import { Link } from 'react-router';
import { Ago } from '../components/ago.tsx';
import { Listed } from '../components/listed.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import type { Column } from '../components/virtual-rows.tsx';
import { useGroups } from '../live/queries.ts';
import { RolloutStatus } from '../rollout/rollout-status.tsx';

const COLUMNS: readonly Column<RolloutGroupView>[] = [
  {
    name: 'Group',
    width: '2.4fr',
    wide: true,
    cell: (group) => linkTo('group', group.id, `${group.chain_profile_id}: ${desiredVersionsText(group)}`),
  },
  { name: 'Status', width: '0.9fr', cell: (group) => <RolloutStatus rollout={group} /> },
  { name: 'Failure policy', width: '1fr', cell: ({ failure_policy }) => failure_policy.replaceAll('_', ' ') },
  {
    name: 'Reason',
    width: '2.4fr',
    wide: true,
    cell: ({ status, waiting, status_reason }) =>
      (status === 'running' ? waiting?.reasons[0]?.sentence : status_reason?.sentence) ?? '–',
  },
  { name: 'Created', width: '0.8fr', cell: ({ created_at }) => <Ago at={created_at} /> },
];

/** Every group of components, the newest first. */
export function GroupsPage() {
  return (
    <>
      <PageHead title="Groups">
        <Button component={Link} to={DASHBOARD_PATHS.newGroup}>
          Plan a group
        </Button>
      </PageHead>
      <Listed
        list={useGroups()}
        what="groups"
        columns={COLUMNS}
        idOf={({ id }) => id}
        empty="No groups found. A group upgrades several components of a chain in sequence."
      />
    </>
  );
}
