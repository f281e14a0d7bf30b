import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { rolloutFacts } from '@hoodcloud/contracts/http/view-text';
import { ChainHeight } from '../components/chain-height.tsx';
import { Facts, mono } from '../components/facts.tsx';
import { linkTo } from '../components/page-link.tsx';
import { useChain } from '../live/queries.ts';

/** The settings of a rollout, and where it comes from. */
export function RolloutFacts({ rollout }: { readonly rollout: RolloutDetail }) {
  const chain = useChain(rollout.chain_profile_id).data;
  return (
    <Facts
      of={[
        ['Chain', chain && <ChainHeight key="chain" chain={chain} />],
        ...rolloutFacts(rollout),
        ['Group', rollout.group_id && linkTo('group', rollout.group_id, 'open the group')],
        ['Created by', rollout.created_by],
        ['Id', mono(rollout.id)],
      ]}
    />
  );
}
