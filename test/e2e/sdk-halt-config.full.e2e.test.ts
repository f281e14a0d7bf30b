import { FORKD_ON_HOST, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { expect, it, onTestFinished } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { startSdkFleet } from './sdk-chain/sdk-fleet.ts';

it.skipIf(!hostsAvailable())(
  'sets the halt height of four Cosmos SDK validators, and clears it with a cancel and with the swap',
  { timeout: 30 * 60_000 },
  async () => {
    const fleet = await startSdkFleet('halt');
    onTestFinished(() => fleet.dispose());
    const { chain } = fleet;
    const appTomls = () => chain.onEveryHost(async (host) => String(await host.readFile(FORKD_ON_HOST.appToml)));
    const before = await appTomls();
    // The chain waits, so that it does not reach the height while a slow machine restarts its nodes.
    await chain.onEveryHost((host) => setPauseAfter(host, 0));
    await chain.untilRoundsHavePassed(1);
    const height = Math.max(...(await chain.heights())) + 8;
    const release = await fleet.offer('v3', {
      fork: { halt_height: height, halt_config: { path: FORKD_ON_HOST.appToml } },
    });

    const canceled = await ForkRollout.start(fleet, release);
    await canceled.untilArmed();
    expect(await appTomls()).toEqual(before.map((text) => text.replace('halt-height = 0', `halt-height = ${height}`)));
    await fleet.plane.hoodctl.does('rollout', 'cancel', canceled.id);
    await canceled.until('every node to be unstaged', (_, rows) =>
      rows.every(({ staged }) => staged?.state === 'unstaged'),
    );
    expect([await appTomls(), await canceled.exits()]).toEqual([before, [2, 2, 2, 2]]);

    const rollout = await ForkRollout.start(fleet, release);
    await rollout.untilArmed();
    await chain.resume();
    await rollout.expectCompleted();
    await rollout.expectChainContinues(height, 'halt height set by the rollout');
    expect([await appTomls(), await rollout.exits()]).toEqual([before, [2, 2, 2, 2]]);
  },
);
