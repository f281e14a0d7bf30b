import type { ChainView } from '@hoodcloud/contracts/http/chains';
import { ChainHeight } from '../components/chain-height.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { linkTo } from '../components/page-link.tsx';
import { type Column, VirtualRows } from '../components/virtual-rows.tsx';
import { useChains } from '../live/queries.ts';

const COLUMNS: readonly Column<ChainView>[] = [
  {
    name: 'Chain',
    width: '1.6fr',
    cell: ({ chain_profile_id: id }) => linkTo('chain', id, id),
  },
  { name: 'Nodes', width: '1fr', cell: ({ nodes, nodes_online }) => `${nodes_online} of ${nodes} online` },
  { name: 'Height', width: '1.6fr', cell: (chain) => <ChainHeight chain={chain} /> },
  { name: 'Active', width: '1fr', cell: ({ active }) => (active === null ? '–' : <ChangedBy active={active} />) },
  { name: 'Manifests', width: '0.7fr', cell: ({ manifests }) => manifests },
  {
    name: 'Files',
    width: '2fr',
    wide: true,
    cell: ({ problems, last_error: lastError }) => {
      const error = problems[0] ?? lastError;
      return error ? <span className="problem">{error}</span> : 'valid';
    },
  },
];

/** A link to the chain's active rollout or group. */
export function ChangedBy({ active }: { readonly active: NonNullable<ChainView['active']> }) {
  const page = active.type === 'rollout' ? 'rollout' : 'group';
  return linkTo(page, active.id, `a ${page}`);
}

/** Every chain in the config directory or the fleet. */
export function ChainsPage() {
  return (
    <>
      <PageHead title="Chains" />
      <Loaded query={useChains()} what="the chains">
        {({ items }) => (
          <VirtualRows
            label="chains"
            columns={COLUMNS}
            items={items}
            idOf={({ chain_profile_id }) => chain_profile_id}
            empty="No chains found. Add CHAIN/profile.yaml to the config directory."
          />
        )}
      </Loaded>
    </>
  );
}
