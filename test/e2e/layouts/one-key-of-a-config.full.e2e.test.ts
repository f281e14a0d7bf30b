import type { Page } from '@hoodcloud/contracts/common/fields';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LayoutChain } from './layout-chain.ts';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, type TinyService, tinyChain } from './tiny-service.ts';

const MINE =
  'moniker = "edited-by-hand"\nrpc_password = "hunter2"\n[p2p]\npex = false\n[consensus]\ntimeout_commit = "5s" # why\n';
const TEMPLATE = 'moniker = "node"\n[p2p]\npex = true\n[consensus]\ntimeout_commit = "1s"\n';

describe.skipIf(!hostsAvailable())('a config that the operator wrote', () => {
  let lab: LayoutLab;
  let chain: LayoutChain;
  let node: TinyService;

  beforeAll(async () => {
    lab = await LayoutLab.open();
    chain = lab.chain('key', { ...tinyChain(['keyd']), files: { 'templates/config.toml.tmpl': TEMPLATE } });
    node = await startTinyService(lab, lab.host, { name: 'keyd' });
    await lab.host.writeFile(node.configFile, MINE);
    await lab.host.sh(`chown keyd ${node.configFile}; chmod 600 ${node.configFile}`);
    await lab.join(lab.host, chain, { components: [node.component] });
  });
  afterAll(() => lab?.dispose());

  const offer = (version: string, fields: Record<string, unknown>) =>
    offerTiny(lab, chain, { binary: 'keyd', version }, fields);
  const edits = (set: Record<string, unknown>) => ({ config_edits: [{ path: node.configFile, format: 'toml', set }] });
  const template = () => ({ config_changes: [{ path: node.configFile, template: 'config.toml.tmpl' }] });
  const diffOf = async (upgradeId: string) =>
    (await chain.plan(upgradeId)).config_diffs.map(({ diff }) => diff).join('');

  async function expectConfig(content: string): Promise<void> {
    expect(String(await lab.host.readFile(node.configFile))).toBe(content);
    expect(await lab.host.sh(`stat -c '%U %a' ${node.configFile}`)).toMatch(/^keyd 600/);
  }

  it('has one key changed and changed back, by a rollback and after a bad release', async () => {
    const good = offer('v2', edits({ consensus: { timeout_commit: '1s' }, rpc_password: 'hunter3' }));
    const diff = await diffOf(good);
    expect(diff).toContain('-timeout_commit = "5s" # why\n+timeout_commit = "1s" # why');
    expect(diff).toContain('+rpc_password = <secret, new value>');
    expect(diff).not.toMatch(/hunter|moniker/);

    const upgraded = await chain.upgrade(good);
    expect(upgraded.summary).toMatch(/^succeeded/);
    await expectConfig(MINE.replace('"5s"', '"1s"').replace('hunter2', 'hunter3'));
    expect((await chain.rollBack(upgraded)).rollout.status).toBe('rolled_back');
    await expectConfig(MINE);

    const bad = await chain.upgrade(offer('v2.1', edits({ 'p2p.peers': 'refused' })));
    expect(bad.summary).toMatch(/^rolled_back ROLLED_BACK: .*peers is refused/);
    await expectConfig(MINE);
    expect(node.starts()).toEqual(['v1 runs', 'v2 runs', 'v1 runs', 'v1 runs']);
  });

  it('has a key that cannot be set refused in the plan', async () => {
    const plan = await chain.plan(offer('v2.2', edits({ 'moniker.short': 'x' })));
    expect(JSON.stringify(plan)).toContain(`moniker.short cannot be set in ${node.configFile}`);
  });

  it('is replaced by a template only in plain sight, and not at all with drift: fail', async () => {
    const replacing = offer('v3', template());
    expect(await diffOf(replacing)).toContain(
      '-moniker = "edited-by-hand"\n-rpc_password = <secret>\n+moniker = "node"',
    );
    const replaced = await chain.upgrade(replacing);
    await expectConfig(TEMPLATE);
    const events = await lab.api.get<Page<{ kind: string; data: unknown }>>(`/rollouts/${replaced.rollout.id}/events`);
    const reported = events.items.filter(({ kind }) => kind === 'config_drift_overwritten');
    expect(reported).toMatchObject([{ data: { path: node.configFile, first_write: true } }]);
    await chain.rollBack(replaced);

    const starts = node.starts();
    const refused = await chain.upgrade(offer('v3.1', { ...template(), drift: 'fail' }));
    expect(refused.summary).toContain('was not written by an upgrade');
    await expectConfig(MINE);
    expect(node.starts()).toEqual(starts);
  });
});
