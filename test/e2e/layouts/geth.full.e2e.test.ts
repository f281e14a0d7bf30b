import { readFile } from 'node:fs/promises';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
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
  /** v1.16.9 with another hash. A real downgrade from v1.17.10 can leave a gap in geth's database. */
  let rebuild: { binary_name: string; target_url: string; target_checksum: string };
  const rpcUrl = () => gethUrls(lab.host).rpcUrl;
  const runsRebuild = async () =>
    (await lab.host.sh('tail -c 7 /proc/$(systemctl show geth -p MainPID --value)/exe')) === 'rebuild';

  beforeAll(async () => {
    lab = await LayoutLab.open();
    await lab.host.writeFile(FLAGS, '');
    await lab.host.writeFile('/etc/systemd/system/geth.service.d/flags.conf', `[Service]\nEnvironmentFile=${FLAGS}\n`);
    const files = { 'templates/flags.env.tmpl': 'GETH_HTTP_RPCPREFIX=/rpc\n' };
    chain = lab.chain('ethereum', { ...(await startGeth(lab.host)), files });
    await lab.join(lab.host, chain, { components: [{ ...GETH_COMPONENT, config_roots: ['/etc/geth'] }] });
    const build = await readFile((await ensureGethReleases())['v1.16.9'].path);
    const { url, checksum } = lab.publish('geth-rebuild', Buffer.concat([build, Buffer.from('rebuild')]));
    rebuild = { binary_name: 'geth', target_url: url, target_checksum: checksum };
  }, 600_000); // geth may have to be built first
  afterAll(() => lab?.dispose());

  it('stalls when it runs but no longer serves its RPC, says so, and is rolled back on request', async () => {
    const config_changes = [{ path: FLAGS, template: 'flags.env.tmpl' }];
    const bad = await chain.rollBack(await chain.stall(chain.offer('moved-rpc', { ...rebuild, config_changes })));
    expect(bad.summary).toMatch(/^failed ROLLED_BACK: .*eth_syncing on endpoint rpc answered 404/);
    await lab.untilNode(lab.host.name);
    expect(await runsRebuild()).toBe(false);
  });

  it('is upgraded and rolled back', async () => {
    const good = await chain.upgrade(chain.offer('rebuild', rebuild));
    expect(good.summary).toMatch(/^succeeded/);
    expect(await runsRebuild()).toBe(true);
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(await runsRebuild()).toBe(false);
  });

  it('is upgraded to its next release, and its height is the one that it reports', async () => {
    const before = await blockNumber(rpcUrl());
    const next = await chain.upgrade(chain.offer('next', await publishGeth(lab)), { acknowledge_state_risk: true });
    expect(next.summary).toMatch(/^succeeded/);
    expect(await clientVersion(rpcUrl())).toContain('v1.17.10');
    const { height } = await lab.untilNode(lab.host.name, (node) => node.sync_status === 'synced');
    expect(height).toBeGreaterThan(before);
    expect(height).toBeLessThanOrEqual(await blockNumber(rpcUrl()));
  });
});
