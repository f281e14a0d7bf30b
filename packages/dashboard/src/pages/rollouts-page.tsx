import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { progressOf, shortfallOf, versionsOf } from '@hoodcloud/contracts/http/view-text';
import { ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { Select } from '@mantine/core';
import { Ago } from '../components/ago.tsx';
import { Listed } from '../components/listed.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { useUrlFilter } from '../components/use-url-filter.ts';
import type { Column } from '../components/virtual-rows.tsx';
import { useRollouts } from '../live/queries.ts';
import { RolloutStatus } from '../rollout/rollout-status.tsx';

const COLUMNS: readonly Column<RolloutView>[] = [
  {
    name: 'Rollout',
    width: '2fr',
    wide: true,
    cell: (rollout) =>
      linkTo('rollout', rollout.id, `${rollout.chain_profile_id}: ${rollout.binary_name} ${versionsOf(rollout)}`),
  },
  { name: 'Status', width: '1.4fr', cell: (rollout) => <RolloutStatus rollout={rollout} /> },
  { name: 'Progress', width: '1.3fr', cell: progressOf },
  {
    name: 'Reason',
    width: '2.4fr',
    wide: true,
    cell: (rollout) => (shortfallOf(rollout) ?? reasonsOf(rollout)[0])?.sentence ?? '–',
  },
  { name: 'Created', width: '0.8fr', cell: ({ created_at }) => <Ago at={created_at} /> },
];

/** Every rollout, the newest first. */
export function RolloutsPage() {
  const [filter, set] = useUrlFilter(['status']);
  const status = filter.status === '' ? null : filter.status;
  const list = useRollouts({ status });
  return (
    <>
      <PageHead title="Rollouts">
        <Select
          aria-label="Status"
          placeholder="Any status"
          data={ROLLOUT_STATUSES.map((value) => ({ value, label: value.replaceAll('_', ' ') }))}
          value={status}
          onChange={(value) => set({ status: value })}
          clearable
          clearButtonProps={{ 'aria-label': 'Any status' }}
        />
      </PageHead>
      <Listed
        list={list}
        what="rollouts"
        columns={COLUMNS}
        idOf={({ id }) => id}
        empty={status === null ? 'No rollouts yet. Plan one, review it and start it.' : 'No rollout has this status.'}
      />
    </>
  );
}

/** The reasons shown in a list, from the rollout's last stored decision. */
function reasonsOf(rollout: Pick<RolloutView, 'status' | 'status_reason' | 'waiting'>): readonly ReasonView[] {
  if (rollout.status === 'running' && rollout.waiting !== null) return rollout.waiting.reasons;
  return rollout.status_reason === null ? [] : [rollout.status_reason];
}
