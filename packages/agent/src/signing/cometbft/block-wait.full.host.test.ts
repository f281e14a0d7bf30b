import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { consensusViewOf } from '@hoodcloud/domain/signing/block-moment';
import { nextProposers } from '@hoodcloud/domain/signing/proposer-rotation';
import { ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import {
  createNetwork,
  DEFAULT_PORTS,
  loopbackPlaces,
  type Validator,
} from '@hoodcloud/testkit/chains/cometbft-network';
import { height, rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { until } from '@hoodcloud/testkit/until';
import { expect, it, onTestFinished } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { blockWait } from './block-wait.ts';

const POWERS = [170, 310, 290, 130];
const BLOCKS = 20;

type Commit = { signed_header: { header: { proposer_address: string }; commit: { round: number } } };

async function startChain(binary: string): Promise<Validator> {
  const dir = await mkdtemp(join(tmpdir(), 'cometbft-moment-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  // On a loopback address of its own, the test shares its ports with nobody.
  const host = [127, randomInt(1, 255), randomInt(0, 255), randomInt(2, 255)].join('.');
  const places = loopbackPlaces(4, DEFAULT_PORTS.p2pPort).map((place) => ({ ...place, host }));
  const validators = await createNetwork({ binary, dir: join(dir, 'network'), places });
  for (const { home } of validators) {
    const [file, powers] = [join(home, 'config', 'genesis.json'), [...POWERS]];
    await writeFile(
      file,
      (await readFile(file, 'utf8')).replaceAll('"power": "100"', () => `"power": "${powers.shift()}"`),
    );
    const child = spawn(binary, ['start', '--home', home], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    onTestFinished(async () => void (child.kill('SIGKILL') && (await exited)));
  }
  return validators[0] as Validator;
}

it.each(['v0.38.17', 'v1.0.1'] as const)(
  'predicts the proposers of CometBFT %s with unequal powers, and waits until the validator has proposed',
  { timeout: 900_000 },
  async (release) => {
    const { rpcUrl, address } = await startChain((await ensureCometbft(release)).path);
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
