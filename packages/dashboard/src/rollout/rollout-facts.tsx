import { pathOf } from '@hoodcloud/contracts/http/dashboard-paths';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { rolloutFacts } from '@hoodcloud/contracts/http/view-text';
import { Anchor } from '@mantine/core';
import { Link } from 'react-router';
import { ChainHeight } from '../components/chain-height.tsx';
import { Facts } from '../components/facts.tsx';
import { useChain } from '../live/queries.ts';

/** The settings of a rollout, and where it comes from. */
export function RolloutFacts({ rollout }: { readonly rollout: RolloutDetail }) {
  const chain = useChain(rollout.chain_profile_id).data;
  return (
    <Facts
      of={[
        ['Chain', chain && <ChainHeight key="chain" chain={chain} />],
        ...rolloutFacts(rollout),
        [
          'Group',
          rollout.group_id && (
            <Anchor component={Link} to={pathOf('group', rollout.group_id)} inherit>
              open the group
            </Anchor>
          ),
        ],
        ['Created by', rollout.created_by],
        [
          'Id',
          <span key="id" className="mono">
            {rollout.id}
          </span>,
        ],
      ]}
    />
  );
}
