import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { PRESETS } from '@hoodcloud/contracts/presets/presets';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { budgetsOf, loadCommandSettings } from '../rollouts/release/upgrade-command.ts';
import { ApiFixture } from '../testing/http/api-fixture.ts';

const BINARIES = 'binaries: [{ name: el, extends: geth }, { name: cl, extends: lighthouse }, { name: exporter }]';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('plain/profile.yaml', `chain_profile_id: plain\n${BINARIES}`);
  await api.writeConfig('tuned/profile.yaml', `chain_profile_id: tuned\n${BINARIES}`);
  await api.writeConfig('tuned/runtime.yaml', 'runtime: { type: systemd }\nbudgets: { stop_seconds: 7 }');
});
afterAll(() => api.dispose());

it('a plan shows the hazards of the component that it upgrades, and no others', async () => {
  const hazards = [...PRESETS.geth.hazards, ...PRESETS.lighthouse.hazards];
  const shownFor = async (binary_name: string) => {
    const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', {
      chain_profile_id: 'plain',
      node_type: 'full',
      binary_name,
      strategy: 'rolling',
      source_version: 'v1',
      target_version: 'v2',
      target_binary_url: 'https://example.org/v2',
      target_binary_checksum: checksumOf('b'),
      manifest_content_hash: checksumOf('c'),
    });
    return body.warnings.filter((warning) => hazards.includes(warning));
  };
  expect(await shownFor('cl')).toEqual(PRESETS.lighthouse.hazards);
  expect(await shownFor('exporter')).toEqual([]);
});

it("a command has its component's timeouts, unless runtime.yaml sets them", async () => {
  const budgets = async (chain_profile_id: string, binary_name: string) =>
    budgetsOf(
      (await loadCommandSettings(new ChainFiles(() => api.configDir), { chain_profile_id, binary_name })).runtime,
    );
  expect(await budgets('plain', 'el')).toMatchObject({ stop_node: 900_000 });
  expect(await budgets('plain', 'cl')).toMatchObject({ stop_node: 180_000 });
  expect(await budgets('plain', 'exporter')).toEqual({});
  expect(await budgets('tuned', 'el')).toMatchObject({ stop_node: 7000, acquire_artifact: 900_000 });
});

it('a plan warns if its checkpoints cover the whole chain', async () => {
  await api.writeConfig('own/profile.yaml', 'chain_profile_id: own\nbinaries: [{ name: cometbft, extends: besu }]');
  const node = { chain_profile_id: 'own', node_type: 'full' };
  const power = { voting_power: 10, chain_power: 10, voting_power_at: new Date() };
  await insertNode(api.database.db, { ...node, ...power, agent_capabilities: ['json_probes', 'checkpoints'] });
  const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', {
    ...node,
    binary_name: 'cometbft',
    strategy: 'canary',
    target_version: 'v2',
    target_binary_url: 'https://example.org/v2',
    target_binary_checksum: checksumOf('b'),
  });
  expect(body.warnings[0]).toContain('You run every validator of this chain');
});

it('a plan keeps a node whose agent takes no checkpoint, and says so', async () => {
  await api.writeConfig('aged/profile.yaml', 'chain_profile_id: aged\nbinaries: [{ name: cometbft, extends: geth }]');
  const node = { chain_profile_id: 'aged', node_type: 'full' };
  await insertNode(api.database.db, { ...node, name: 'older', agent_capabilities: ['json_probes'] });
  await insertNode(api.database.db, { ...node, name: 'newer', agent_capabilities: ['json_probes', 'checkpoints'] });
  const { body } = await api.call<RolloutPlanView>('POST', '/rollouts/plan', {
    chain_profile_id: 'aged',
    node_type: 'full',
    binary_name: 'cometbft',
    strategy: 'canary',
    migration_type: 'breaking',
    target_version: 'v2',
    target_binary_url: 'https://example.org/v2',
    target_binary_checksum: checksumOf('b'),
  });
  expect(body.ineligible).toEqual([]);
  expect(body.warnings[0]).toMatch(/^No checkpoint is taken on older, whose agent is too old.*which damages it/);
});
