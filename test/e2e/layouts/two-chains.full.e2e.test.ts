import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tinyRelease } from '../stack/tiny-release.ts';
import { agentCommand, LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, tinyChain } from './tiny-service.ts';

describe.skipIf(!hostsAvailable())('nodes of two chains under one agent', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(() => lab?.dispose());

  it('have their own identity, height, rollouts and rollbacks', async () => {
    const { host } = lab;
    // Both call their binary `noded`, so that anything keyed by that name alone would mix them up.
    const [alphaChain, betaChain] = [lab.chain('alpha', tinyChain(['noded'])), lab.chain('beta', tinyChain(['noded']))];
    await host.sh('mkdir -p /srv/beta/data; echo 900000 >/srv/beta/data/height');
    const alpha = await startTinyService(lab, host, { name: 'alpha' });
    const beta = await startTinyService(lab, host, { name: 'beta' });
    const [a, b] = await lab.joinNodes(host, [
      { name: 'a', chain: alphaChain, components: [{ ...alpha.component, binary_name: 'noded' }] },
      { name: 'b', chain: betaChain, components: [{ ...beta.component, binary_name: 'noded' }] },
    ]);
    expect([a?.labels, b?.labels]).toEqual([{ host: host.name }, { host: host.name }]);
    expect(a?.height).toBeLessThan(1000);
    expect(b?.height).toBeGreaterThan(900_000);

    const [good, bad] = await Promise.all([
      alphaChain.upgrade(offerTiny(lab, alphaChain, { binary: 'noded', version: 'v2' })),
      betaChain.upgrade(offerTiny(lab, betaChain, { binary: 'noded', version: 'v1.1', behaviour: 'crashes' })),
    ]);
    expect(good.summary).toMatch(/^succeeded/);
    expect(bad.summary).toMatch(/^rolled_back ROLLED_BACK: .*beta\.service did not stay up/);

    const status = JSON.parse((await agentCommand(host, 'status', '--json')).stdout);
    expect(status.nodes).toMatchObject([
      { local_node: 'a', node: { name: 'a' }, components: [{ running: { version: 'v2' } }] },
      { local_node: 'b', node: { name: 'b' }, control_plane: { connected: true } },
    ]);
    expect(await agentCommand(host, 'rollback', 'noded', '--yes')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('pass --node with one of a, b'),
    });
    expect(await agentCommand(host, 'rollback', '--node', 'a', '--yes')).toMatchObject({ code: 0 });
    expect(alpha.starts()).toEqual(['v1 runs', 'v2 runs', 'v1 runs']);
    expect(beta.starts()).toEqual(['v1 runs', 'v1 runs']);
  });

  it('share the download of a release that both install', async () => {
    const host = await lab.hosts.up('host2');
    const nodes = [];
    for (const name of ['mainnet', 'testnet']) {
      const service = await startTinyService(lab, host, { name });
      const components = [{ ...service.component, binary_name: 'noded' }];
      nodes.push({ name, service, components, chain: lab.chain(name, tinyChain(['noded'])) });
    }
    await lab.joinNodes(host, nodes);
    const { url, checksum } = lab.publish('shared/v2', tinyRelease('v2').content);

    for (const { chain, service } of nodes) {
      const upgradeId = chain.offer('v2', { binary_name: 'noded', target_url: url, target_checksum: checksum });
      expect((await chain.upgrade(upgradeId)).summary).toMatch(/^succeeded/);
      expect(service.starts()).toEqual(['v1 runs', 'v2 runs']);
    }
    const downloads = lab.artifacts.requestsFor('shared/v2').filter(({ method, range }) => method === 'GET' && !range);
    expect(downloads).toHaveLength(1);
  });
});
