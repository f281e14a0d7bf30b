import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { blockNumber, clientVersion } from '@hoodcloud/testkit/chains/geth-rpc';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { GETH_COMPONENT, publishGeth, startGeth } from './geth-node.ts';
import type { LayoutChain } from './layout-chain.ts';
import { LayoutLab } from './layout-lab.ts';

const FLAGS = '/etc/geth/flags.env';

describe.skipIf(!hostsAvailable())('geth, judged by eth_syncing and eth_blockNumber', () => {
  let lab: LayoutLab;
  let chain: LayoutChain;
  let release: Awaited<ReturnType<typeof publishGeth>>;
  const rpcUrl = () => gethUrls(lab.host).rpcUrl;
  const risk = { acknowledge_state_risk: true };

  beforeAll(async () => {
    lab = await LayoutLab.open();
    await lab.host.writeFile(FLAGS, '');
    await lab.host.writeFile('/etc/systemd/system/geth.service.d/flags.conf', `[Service]\nEnvironmentFile=${FLAGS}\n`);
    const files = { 'templates/flags.env.tmpl': 'GETH_HTTP_RPCPREFIX=/rpc\n' };
    chain = lab.chain('ethereum', { ...(await startGeth(lab.host)), files });
    await lab.join(lab.host, chain, { components: [{ ...GETH_COMPONENT, config_roots: ['/etc/geth'] }] });
    release = await publishGeth(lab);
  }, 600_000); // geth may have to be built first
  afterAll(() => lab?.dispose());

  it('undoes an upgrade after which it runs but no longer serves its RPC, and says so', async () => {
    const config_changes = [{ path: FLAGS, template: 'flags.env.tmpl' }];
    const bad = await chain.upgrade(chain.offer('moved-rpc', { ...release, config_changes }), risk);
    expect(bad.summary).toMatch(/^failed ROLLED_BACK: .*eth_syncing on endpoint rpc answered 404/);
    await lab.untilNode(lab.host.name);
    expect(await clientVersion(rpcUrl())).toContain('v1.16.9');
  });

  it('is upgraded and rolled back, and its height is the one that it reports', async () => {
    const before = await blockNumber(rpcUrl());
    const good = await chain.upgrade(chain.offer('next', release), risk);
    expect(good.summary).toMatch(/^succeeded/);
    expect(await clientVersion(rpcUrl())).toContain('v1.17.10');
    const { height } = await lab.untilNode(lab.host.name, (node) => node.sync_status === 'synced');
    expect(height).toBeGreaterThan(before);
    expect(height).toBeLessThanOrEqual(await blockNumber(rpcUrl()));

    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(await clientVersion(rpcUrl())).toContain('v1.16.9');
  });
});
