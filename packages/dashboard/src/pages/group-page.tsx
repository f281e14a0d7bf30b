import { orderFact } from '@hoodcloud/contracts/http/group-text';
import type { RolloutGroupDetail } from '@hoodcloud/contracts/http/rollout-groups';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { Group } from '@mantine/core';
import { useParams } from 'react-router';
import { localTime } from '../api/local-time.ts';
import { Ago } from '../components/ago.tsx';
import { Facts, mono } from '../components/facts.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Panel } from '../components/panel.tsx';
import { useNow } from '../components/use-now.ts';
import { Why } from '../components/why.tsx';
import { GroupComponents } from '../group/group-components.tsx';
import { GroupControls } from '../group/group-controls.tsx';
import { useGroup, useGroupStatus } from '../live/queries.ts';
import { RolloutStatus } from '../rollout/rollout-status.tsx';

/** One group: its status, reasons and components. */
export function GroupPage() {
  const { id = '' } = useParams();
  return (
    <Loaded query={useGroup(id)} what="the group">
      {(group) => <Whole group={group} />}
    </Loaded>
  );
}

function Whole({ group }: { readonly group: RolloutGroupDetail }) {
  const status = useGroupStatus(group.id, group.ended_at === null && group.rollouts.some(({ stage }) => stage));
  return (
    <>
      <PageHead
        title={`${group.chain_profile_id}: ${group.component_order.map(({ binary_name }) => binary_name).join(', ')}`}
      >
        <Group gap="md">
          <RolloutStatus rollout={group} />
          <GroupControls group={group} />
        </Group>
      </PageHead>
      <Why title={group.status === 'running' ? 'Now' : 'Reason'} reasons={group.why} />
      <div className="two">
        {' '}
        <Panel title="Components in upgrade order">
          <Loaded query={status} what="the components">
            {({ components }) => <GroupComponents components={components} />}
          </Loaded>
        </Panel>
        <Panel title="Details">
          <Facts
            of={[
              ['Status changed', <Ago key="since" at={group.status_changed_at} />],
              [
                'Deadline',
                group.deadline && <Deadline key="deadline" at={group.deadline} counts={group.ended_at === null} />,
              ],
              ['Failure policy', group.failure_policy.replaceAll('_', ' ')],
              orderFact(group),
              ['Created by', group.created_by],
              ['Id', mono(group.id)],
            ]}
          />
        </Panel>
      </div>
    </>
  );
}

function Deadline({ at, counts }: { readonly at: string; readonly counts: boolean }) {
  const left = Date.parse(at) - useNow().getTime();
  return `${localTime(at)}${counts && left > 0 ? `, in ${renderDuration(left)}` : ''}`;
}
