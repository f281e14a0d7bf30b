import type { ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import type { FailurePolicy } from '@hoodcloud/domain/state/rollout-group-status';
import { Button, Group, Select, SimpleGrid, Stack, Switch, Text } from '@mantine/core';
import { ChainChoice } from '../plan/chain-choice.tsx';
import type { FieldProblems } from '../plan/plan-form.ts';
import { Section, TextSetting } from '../plan/setting-inputs.tsx';
import { SettingsFields } from '../plan/settings-fields.tsx';
import type { GroupForm } from './group-form.ts';
import './group.css';

const POLICY_CHOICES: readonly { value: FailurePolicy; label: string }[] = [
  { value: 'rollback_all', label: 'roll back every component' },
  { value: 'manual', label: 'pause and wait for me' },
  { value: 'partial_ok', label: 'stop, and keep what is upgraded' },
];

interface Props {
  readonly form: GroupForm;
  readonly change: (changed: Partial<GroupForm>) => void;
  readonly problems: FieldProblems;
  readonly chains: readonly ChainView[];
  readonly manifests: readonly ManifestView[];
  /** The manifests of `form.upgrades`, in that order. */
  readonly chosen: readonly ManifestView[];
}

/** The fields of the group form. Each error is shown at its field. */
export function GroupFields({ chains, manifests, chosen, ...of }: Props) {
  const { form, change, problems } = of;
  const taken = chosen.map(({ upgrade }) => upgrade?.binary_name);
  const offered = manifests.filter(
    ({ upgrade, problems: broken }) => broken.length === 0 && !taken.includes(upgrade?.binary_name),
  );
  return (
    <Stack gap="md">
      <SimpleGrid cols={{ base: 1, sm: 2 }}>
        <ChainChoice
          chains={chains}
          value={form.chain}
          onChange={(chain) => change({ chain, upgrades: [], node_ids: [], canary_node_ids: [] })}
          error={problems.chain_profile_id}
        />
        <Select
          label="Add an upgrade"
          description="One manifest for each component"
          placeholder={form.chain === null ? 'Choose a chain first' : 'Choose an upgrade'}
          disabled={form.chain === null}
          data={offered.map(({ upgrade_id }) => upgrade_id)}
          value={null}
          onChange={(id) => id !== null && change({ upgrades: [...form.upgrades, id] })}
          error={problems.upgrade_id}
          nothingFoundMessage="No other component has a valid manifest."
        />
      </SimpleGrid>
      {chosen.length > 0 && <ComponentOrder chosen={chosen} reorder={(upgrades) => change({ upgrades })} />}
      <Section title="Between components">
        <Select
          label="When a component fails"
          placeholder="Choose a policy"
          data={POLICY_CHOICES}
          value={form.failure_policy}
          onChange={(failure_policy) => change({ failure_policy })}
          error={problems.failure_policy}
          allowDeselect={false}
        />
        {!form.host_by_host && (
          <TextSetting of={of} name="gate_timeout_ms" label="Wait for healthy nodes, minutes" placeholder="30" />
        )}
        <Switch
          label="Host by host: change all components of a host, then check its health"
          checked={form.host_by_host}
          onChange={({ currentTarget: { checked } }) => change({ host_by_host: checked, stage: checked || form.stage })}
        />
      </Section>
      <SettingsFields
        of={of}
        chain={form.chain}
        isFork={false}
        isBreaking={chosen.some(({ upgrade }) => upgrade?.migration_type === 'breaking')}
        schedule={
          <TextSetting
            of={of}
            name="deadline"
            type="time"
            label="Deadline"
            description="Local time, such as that of a fork"
          />
        }
      />
    </Stack>
  );
}

function ComponentOrder({
  chosen,
  reorder,
}: {
  readonly chosen: readonly ManifestView[];
  readonly reorder: (upgrades: string[]) => void;
}) {
  const ids = chosen.map(({ upgrade_id }) => upgrade_id);
  return (
    <ol className="group-order" aria-label="Upgrade order">
      {chosen.map(({ upgrade_id: id, upgrade }, position) => {
        const others = ids.toSpliced(position, 1);
        return (
          <li key={id}>
            <Group justify="space-between" gap="xs">
              <Text>
                <b>{upgrade?.binary_name}</b> to {upgrade?.target_version}
              </Text>
              <Group gap={6}>
                {position > 0 && (
                  <Button
                    size="compact-sm"
                    variant="default"
                    aria-label={`Move up ${id}`}
                    onClick={() => reorder(others.toSpliced(position - 1, 0, id))}
                  >
                    Move up
                  </Button>
                )}
                <Button size="compact-sm" variant="default" aria-label={`Remove ${id}`} onClick={() => reorder(others)}>
                  Remove
                </Button>
              </Group>
            </Group>
          </li>
        );
      })}
    </ol>
  );
}
