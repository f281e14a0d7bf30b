import { gethUrls } from '@hoodcloud/testkit/chains/geth-host';
import { balance, blockHash, blockNumber, clientVersion, transfer } from '@hoodcloud/testkit/chains/geth-rpc';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { expect, it, onTestFinished } from 'vitest';
import { GETH_COMPONENT, publishGeth, startGeth } from './geth-node.ts';
import { LayoutLab } from './layout-lab.ts';

const ACCOUNT = `0x${'12'.repeat(20)}`;

it.skipIf(!hostsAvailable())(
  'geth goes from 1.16 to 1.17 and back with its data intact, by its preset alone',
  { timeout: 1_200_000 },
  async () => {
    const lab = await LayoutLab.open();
    onTestFinished(() => lab.dispose());
    const { profile } = await startGeth(lab.host);
    const chain = lab.chain('ethereum', { profile: { ...profile, extends: 'geth', health: {} } });
    await lab.join(lab.host, chain, { components: [GETH_COMPONENT] });
    const { rpcUrl } = gethUrls(lab.host);
    const pay = async (total: bigint) => {
      await transfer(rpcUrl, ACCOUNT, 1n);
      await until('the transfer', async () => (await balance(rpcUrl, ACCOUNT)) === total);
    };
    await pay(1n);
    const height = await blockNumber(rpcUrl);
    const hashes = () => Promise.all(Array.from({ length: height + 1 }, (_, block) => blockHash(rpcUrl, block)));
    const before = await hashes();

    const next = await chain.upgrade(chain.offer('next', await publishGeth(lab)), { acknowledge_state_risk: true });
    expect(next.summary).toMatch(/^succeeded/);
    await pay(2n);
    await lab.untilNode(lab.host.name, ({ components }) => components[0]?.checkpoints?.length === 1);

    const back = await chain.rollBack(next);
    expect(back.rollout.status, back.summary).toBe('rolled_back');
    expect(await clientVersion(rpcUrl)).toContain('v1.16.9');
    expect([await hashes(), await balance(rpcUrl, ACCOUNT)]).toEqual([before, 1n]);
    await pay(2n);
  },
);
