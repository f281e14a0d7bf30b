import { ensureCometbft } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { until } from '@hoodcloud/testkit/until';
import { expect, it } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { startLoopbackChain } from '../../testing/loopback-chain.ts';
import { TurnLog } from '../signing-reader.ts';
import { cometbftReader } from './cometbft-reader.ts';

it.each(['v0.38.17', 'v1.0.1'] as const)(
  'reads the voting power of CometBFT %s, and whose votes the chain lacks',
  { timeout: 900_000 },
  async (release) => {
    const [ours, foreign] = await startLoopbackChain((await ensureCometbft(release)).path, [50, 300, 325, 325]);
    const probes = new ComponentProbes({ endpoints: { rpc: { url: ours.rpcUrl } } });
    const reader = cometbftReader({ component: { probes }, siblings: [], probes: [] });
    const [process, turns] = [{ pid: null }, new TurnLog()];
    const whenAbsent = (addresses: string) =>
      until(`[${addresses}] to be absent`, async () => {
        const { power } = (await reader?.read(process, turns)) ?? {};
        return power && Object.keys(power.absent).join() === addresses && power;
      });
    expect(await whenAbsent('')).toEqual({ own: 50n, total: 1000n, absent: {} });
    foreign.process.kill('SIGKILL');
    expect(await whenAbsent(foreign.address)).toEqual({ own: 50n, total: 1000n, absent: { [foreign.address]: 300n } });
  },
);
