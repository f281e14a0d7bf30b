import type { ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import { type Fork, forkText } from '@hoodcloud/domain/fork/fork';
import { ROLLOUT_STRATEGIES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { Checkbox, Select, SimpleGrid, Stack, Text, TextInput } from '@mantine/core';
import type { FieldProblems, PlanForm } from './plan-form.ts';

const STRATEGY_WORDS = {
  rolling: 'rolling: batch after batch',
  canary: 'canary: a few nodes first, then batch after batch',
  all_at_once: 'all at once: for a deadline',
} as const;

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
      <How {...fields} fork={chosen?.fork} />
      <Overrides {...fields} breaking={chosen?.migration_type === 'breaking'} />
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
      <Select
        label="Chain"
        description="A chain can have one active rollout at a time"
        placeholder="Choose a chain"
        data={chains.map(({ chain_profile_id, nodes }) => ({
          value: chain_profile_id,
          label: `${chain_profile_id} (${nodes === 1 ? '1 node' : `${nodes} nodes`})`,
        }))}
        value={form.chain}
        onChange={(chain) => change({ chain, upgrade: null })}
        error={problems.chain_profile_id}
        searchable
      />
      <Select
        label="Upgrade"
        description={
          chosen
            ? `${chosen.binary_name} ${chosen.target_version} for nodes of type ${chosen.node_type}, migration ${chosen.migration_type}`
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

function How({ form, change, problems, fork }: Fields & { readonly fork: Fork | undefined }) {
  const text = (name: keyof PlanForm, label: string, description: string, field: string) => (
    <TextInput
      label={label}
      description={description}
      inputMode="decimal"
      value={String(form[name] ?? '')}
      onChange={(event) => change({ [name]: event.currentTarget.value })}
      error={problems[field]}
    />
  );
  return (
    <SimpleGrid cols={{ base: 1, xs: 2, md: 3 }}>
      <Select
        label="Strategy"
        description={fork ? 'Set by the fork' : 'The order in which nodes are upgraded'}
        disabled={fork !== undefined}
        data={ROLLOUT_STRATEGIES.map((value) => ({ value, label: STRATEGY_WORDS[value] }))}
        value={form.strategy}
        onChange={(strategy) => strategy !== null && change({ strategy })}
        error={problems.strategy}
        allowDeselect={false}
      />
      {form.strategy === 'canary' && text('canarySize', 'Canaries', 'Nodes of the first batch', 'canary_size')}
      {form.strategy !== 'all_at_once' && text('batchSize', 'Batch size', 'Nodes at a time', 'batch_size')}
      {!fork && text('maxInFlight', 'Maximum concurrent upgrades', 'Default: the whole batch', 'max_in_flight')}
      {text('threshold', 'Failure threshold, %', 'Of the nodes attempted', 'failure_threshold')}
      {text('healthWait', 'Observation time, seconds', 'Default: from the chain profile', 'health_wait_ms')}
      <TextInput
        label="Not before"
        description="Local time; default: immediately"
        type="datetime-local"
        value={form.startAt}
        onChange={(event) => change({ startAt: event.currentTarget.value })}
        error={problems.start_at}
      />
      <Select
        label="Offline nodes"
        description="When their turn comes"
        data={[
          { value: 'skip', label: 'are skipped' },
          { value: 'wait', label: 'are waited for' },
        ]}
        value={form.offline}
        onChange={(offline) => offline !== null && change({ offline })}
        error={problems.offline_policy}
        allowDeselect={false}
      />
      <Select
        label="Late nodes"
        description="Nodes that join or reconnect during the rollout"
        disabled={fork !== undefined}
        data={[
          { value: 'ignore', label: 'are ignored' },
          { value: 'include', label: 'are upgraded last' },
        ]}
        value={form.late}
        onChange={(late) => late !== null && change({ late })}
        error={problems.late_nodes}
        allowDeselect={false}
      />
      <Select
        label="Configs edited on a host"
        description="Default: from the manifest"
        data={[
          { value: 'fail', label: 'fail the upgrade of that node' },
          { value: 'overwrite', label: 'are overwritten' },
        ]}
        value={form.drift}
        onChange={(drift) => change({ drift })}
        error={problems.drift_policy}
        clearable
        clearButtonProps={{ 'aria-label': "Use the manifest's setting" }}
      />
    </SimpleGrid>
  );
}

function Overrides({ form, change, problems, breaking }: Fields & { readonly breaking: boolean }) {
  const box = (
    name: 'retryFailed' | 'forceContinue' | 'skipValidation' | 'acknowledgeStateRisk',
    label: string,
    error?: string,
  ) => (
    <Checkbox
      label={label}
      checked={form[name]}
      onChange={(event) => change({ [name]: event.currentTarget.checked })}
      error={error}
    />
  );
  return (
    <Stack gap="xs">
      {(breaking || problems.acknowledge_state_risk !== undefined) &&
        box(
          'acknowledgeStateRisk',
          'I understand that chain state may not be recoverable by a rollback, and I have read the recovery plan',
          problems.acknowledge_state_risk,
        )}
      {box('retryFailed', 'Include nodes on which this version failed before')}
      {box('skipValidation', 'Skip the health check after each upgrade')}
      {box('forceContinue', 'Ignore the failure threshold')}
    </Stack>
  );
}
