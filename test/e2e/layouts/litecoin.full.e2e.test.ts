import { basename } from 'node:path';
import { LITECOIN_ON_HOST, litecoinCli, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LayoutChain } from './layout-chain.ts';
import { LayoutLab } from './layout-lab.ts';
import { LITECOIN_COMPONENT, publishLitecoin, startLitecoin } from './litecoin-node.ts';

describe.skipIf(!hostsAvailable())('litecoind, judged by its own RPC', () => {
  let lab: LayoutLab;
  let gpg: GpgSigner;
  let builders: string[];
  let chain: LayoutChain;

  beforeAll(async () => {
    gpg = new GpgSigner();
    builders = ['ann', 'bob', 'cy'].map((name) => gpg.key(name));
    const signatures = { policy: 'required', threshold: 2, public_keys: builders.map((key) => gpg.publicKey(key)) };
    lab = await LayoutLab.open();
    chain = lab.chain('litecoin', { ...(await startLitecoin(lab.host)), runtime: { signatures } });
    await lab.join(lab.host, chain, { components: [LITECOIN_COMPONENT] });
  });
  afterAll(async () => {
    await lab?.dispose();
    gpg?.close();
  });

  /** Offers a build with a checksum list that so many builders have signed. */
  function offer(version: string, build: Buffer, signers = 2): string {
    const fields = publishLitecoin(lab, version, build);
    const sums = `${fields.target_checksum.replace('sha256:', '')}  ${basename(fields.target_url)}\n`;
    const signature = gpg.signSeparately(sums, builders.slice(0, signers));
    const target_signature = {
      format: 'openpgp',
      url: lab.publish(`${version}/SHA256SUMS.asc`, Buffer.from(signature)).url,
      checksums_url: lab.publish(`${version}/SHA256SUMS`, Buffer.from(sums)).url,
    };
    return chain.offer(version, { ...fields, target_signature });
  }

  const cookie = () => lab.host.readFile(LITECOIN_ON_HOST.cookie);
  const runs = () => lab.host.sh('tail -c 2 /proc/$(cat /run/litecoind/pid)/exe');
  const height = async () => Number(await litecoinCli(lab.host, 'getblockcount'));

  it('is not stopped for a checksum list with too few signatures', async () => {
    const before = await cookie();
    const { summary } = await chain.upgrade(offer('v4', await litecoindBuild('v4'), 1));
    expect(summary).toMatch(/is refused, as .* requires a signature/);
    expect(await cookie()).toBe(before);
  });

  it('is upgraded and rolled back, with a new cookie at each start', async () => {
    const [first, before] = [await cookie(), await height()];
    const good = await chain.upgrade(offer('v2', await litecoindBuild('v2')));
    expect(good.summary).toMatch(/^succeeded/);
    expect(await runs()).toBe('v2');
    const second = await cookie();
    const shown = (await lab.api.node(lab.host.name)).height;
    expect(shown).toBeGreaterThan(before);
    expect(shown).toBeLessThanOrEqual(await height());

    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(await runs()).toBe('v1');
    expect(new Set([first, second, await cookie()]).size).toBe(3);
  });

  it('stalls on a release that runs but no longer says whether it is synced, and names the field', async () => {
    const build = await litecoindBuild('v3');
    build.write('initial_block_downld', build.indexOf('initialblockdownload'));
    const bad = await chain.rollBack(await chain.stall(offer('v3', build)));
    expect(bad.summary).toMatch(/^failed ROLLED_BACK: .*getblockchaininfo .* no result\.initialblockdownload/);
    expect(await runs()).toBe('v1');
    await lab.untilNode(lab.host.name);
  });
});
