import { consensusViewOf } from '@hoodcloud/domain/signing/block-moment';
import { nextProposers } from '@hoodcloud/domain/signing/proposer-rotation';
import { ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { until } from '@hoodcloud/testkit/until';
import { expect, it } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { startLoopbackChain } from '../../testing/loopback-chain.ts';
import { blockWait } from './block-wait.ts';

const POWERS = [170, 310, 290, 130];
const BLOCKS = 20;

type Commit = { signed_header: { header: { proposer_address: string }; commit: { round: number } } };

it.each(['v0.38.17', 'v1.0.1'] as const)(
  'predicts the proposers of CometBFT %s with unequal powers, and waits until the validator has proposed',
  { timeout: 900_000 },
  async (release) => {
    const [{ rpcUrl, address }] = await startLoopbackChain((await ensureCometbft(release)).path, POWERS);
    const commitOf = async (block: number) => {
      await until(`block ${block}`, async () => (await height(rpcUrl)) >= block);
      return ((await rpc(rpcUrl, `commit?height=${block}`)) as Commit).signed_header;
    };
    const view = await until('its vote in a commit', async () => {
      const seen = consensusViewOf(await rpc(rpcUrl, 'dump_consensus_state'), address);
      return seen?.round === 0 && seen.hasVoted && seen.isBetweenBlocks && seen;
    });
    expect(view.validators.map(({ power }) => Number(power)).sort()).toEqual(POWERS.toSorted());
    let compared = 0;
    for (const [index, predicted] of [view.proposer, ...nextProposers(view.validators, BLOCKS)].entries()) {
      const { header, commit } = await commitOf(view.height + index);
      // On a busy machine a round can fail, and then another validator steps in.
      if (commit.round > 0) continue;
      expect(header.proposer_address).toBe(predicted);
      compared += 1;
    }
    expect(compared).toBeGreaterThan(BLOCKS / 2);

    const probes = new ComponentProbes({ endpoints: { rpc: { url: rpcUrl } } });
    const wait = blockWait({ component: { probes }, siblings: [], probes: [] });
    // A wait that begins right before the proposal has none to announce.
    await until('a wait for a proposal that then happened', async () => {
      let event = '';
      await wait?.({ signal: AbortSignal.timeout(60_000), leftMs: () => 60_000, report: (what) => (event = what) });
      const [latest, block] = [await height(rpcUrl), Number(/proposed block (\d+)/.exec(event)?.[1])];
      return latest === block && (await commitOf(block)).header.proposer_address === address;
    });
  },
);
