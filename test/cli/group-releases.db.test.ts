import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { elf, UpgradeRig } from './upgrade-rig.ts';

let rig: UpgradeRig;
beforeAll(async () => {
  rig = await UpgradeRig.open();
});
afterAll(() => rig.dispose());

const create = (chain: string, component: string) =>
  rig.hoodctl(['group', 'create', '--chain', chain, '--component', component, '--policy', 'manual', '--output=json']);

it('a group takes a release that "upgrade --store-only" has stored, by its version', async () => {
  const chain = await rig.chain({ nodes: [{}, {}] });
  const build = join(rig.api.configDir, 'build');
  await writeFile(build, elf('two'));
  const stored = await rig.hoodctl(['upgrade', chain, 'v2.0.0', '--file', build, '--store-only']);
  expect(stored, stored.err).toMatchObject({ code: 0, out: expect.stringContaining('cometbft=v2.0.0') });
  expect(await rig.rollouts(chain)).toEqual([]);

  const { code, out, err } = await create(chain, 'cometbft=v2.0.0');
  expect(code, err).toBe(0);
  const [manifest] = await rig.manifests(chain);
  expect(JSON.parse(out)).toMatchObject({
    strategy: 'canary',
    desired_versions: { cometbft: 'v2.0.0' },
    component_order: [{ upgrade_id: manifest?.upgrade_id }],
  });
});

it('a group looks up a release that is not stored, and says how to store one that it cannot find', async () => {
  const chain = await rig.chain();
  const { code, err } = await create(chain, 'cometbft=v3.0.0');
  expect([code, err]).toEqual([
    1,
    expect.stringContaining(`upgrade ${chain} v3.0.0 --component cometbft --store-only`),
  ]);
});

it.each([
  { flags: [], answers: ['n'], code: 4, asks: true },
  { flags: [], answers: ['y'], code: 0, asks: true },
  { flags: ['--yes'], answers: [], code: 0, asks: false },
  { flags: [], answers: undefined, code: 0, asks: false },
])(
  '"group create --start" with $flags and the answers $answers exits $code',
  async ({ flags, answers, code, asks }) => {
    const chain = await rig.chain();
    await rig.api.database.db
      .updateTable('nodes')
      .set({ agent_capabilities: ['uploads'] })
      .where('chain_profile_id', '=', chain)
      .execute();
    const build = join(rig.api.configDir, 'build');
    await writeFile(build, elf('two'));
    await rig.hoodctl(['upgrade', chain, 'v2.0.0', '--file', build, '--store-only']);
    const words = `group create --chain ${chain} --component cometbft=v2.0.0 --policy manual --start`.split(' ');
    const run = await rig.hoodctl([...words, ...flags], answers);
    expect([run.code, run.err.includes('[y/N]')], run.err).toEqual([code, asks]);
    expect(run.out.includes('Component 0: cometbft')).toBe(answers !== undefined);
    const groups = rig.api.database.db.selectFrom('rollout_groups').select('id').where('chain_profile_id', '=', chain);
    expect(await groups.execute()).toHaveLength(code === 0 ? 1 : 0);
  },
);
