import type { ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import { forkText } from '@hoodcloud/domain/fork/fork';
import { nodesText } from '@hoodcloud/domain/node/node-types';
import { Select, SimpleGrid, Stack, Text } from '@mantine/core';
import { ChainChoice } from './chain-choice.tsx';
import type { FieldProblems, PlanForm } from './plan-form.ts';
import { SettingsFields } from './settings-fields.tsx';

interface Fields {
  readonly form: PlanForm;
  readonly change: (changed: Partial<PlanForm>) => void;
  readonly problems: FieldProblems;
}

/** The fields of the rollout form. Each error is shown at its field. */
export function PlanFields({
  chains,
  manifests,
  ...fields
}: Fields & { readonly chains: readonly ChainView[]; readonly manifests: readonly ManifestView[] }) {
  const chosen = manifests.find(({ upgrade_id }) => upgrade_id === fields.form.upgrade)?.upgrade;
  return (
    <Stack gap="md">
      <What {...fields} chains={chains} manifests={manifests} />
      {chosen?.fork && (
        <Text size="sm" role="note">
          This upgrade is a fork: {forkText(chosen.fork)}. Every node is staged when the rollout starts, and its agent
          swaps the binary when the node halts.
        </Text>
      )}
      <SettingsFields
        of={fields}
        chain={fields.form.chain}
        isFork={chosen?.fork !== undefined}
        isBreaking={chosen?.migration_type === 'breaking'}
      />
    </Stack>
  );
}

function What({
  form,
  change,
  problems,
  chains,
  manifests,
}: Fields & { readonly chains: readonly ChainView[]; readonly manifests: readonly ManifestView[] }) {
  const chosen = manifests.find(({ upgrade_id }) => upgrade_id === form.upgrade)?.upgrade;
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }}>
      <ChainChoice
        chains={chains}
        value={form.chain}
        onChange={(chain) => change({ chain, upgrade: null, node_ids: [], canary_node_ids: [] })}
        error={problems.chain_profile_id}
      />
      <Select
        label="Upgrade"
        description={
          chosen
            ? `${chosen.binary_name} ${chosen.target_version} for ${nodesText(chosen)}, migration ${chosen.migration_type}`
            : 'The manifests of the chain; invalid ones are disabled'
        }
        placeholder={form.chain === null ? 'Choose a chain first' : 'Choose an upgrade'}
        disabled={form.chain === null}
        data={manifests.map(({ upgrade_id, problems: broken }) => ({
          value: upgrade_id,
          label: upgrade_id,
          disabled: broken.length > 0,
        }))}
        value={form.upgrade}
        onChange={(upgrade) => change({ upgrade })}
        error={problems.upgrade_id}
      />
    </SimpleGrid>
  );
}
