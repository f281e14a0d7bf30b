import { rpc } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { CHAIN, HEALTH_WAIT_SECONDS, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';

const TIMEOUT_MS = 20 * 60_000;

describe.skipIf(!hostsAvailable())('four Cosmos SDK validators with default settings', { timeout: TIMEOUT_MS }, () => {
  let fleet: SdkFleet;
  beforeAll(async () => {
    const health = { health_wait_seconds: HEALTH_WAIT_SECONDS };
    fleet = await startSdkFleet('restore', { extends: 'cosmos-sdk', health });
  }, TIMEOUT_MS);
  afterAll(() => fleet?.dispose());

  it('are restored after a migration that damages the data, and cross with a fixed binary', async () => {
    const { chain, plane } = fleet;
    const fork = { plan: 'V2 Lambda', height: await chain.passProposal('V2 Lambda') };
    const [damaging, fixed] = [await fleet.offer('v2-damages', { fork }), await fleet.offer('v2', { fork })];
    const plan = await plane.hoodctl.run('rollout', 'plan', '--chain', CHAIN, '--upgrade', damaging.release);
    expect(plan.stdout).toContain('The checkpoint covers data,');
    const broken = await ForkRollout.start(fleet, damaging);
    await broken.untilArmed();
    await chain.resume();
    await broken.until('every swap to fail', (_, rows) =>
      rows.every(({ status }) => ['failed', 'rolled_back'].includes(status)),
    );
    for (const { error_message } of await broken.rows()) {
      expect(error_message).toContain('restored from its checkpoint');
    }
    const saved = await chain.onEveryHost((host) => host.sh(`find ${FORKD_ON_HOST.home}/.upgrade-checkpoint`));
    expect(saved.join()).toContain('replaced/data/application.db');
    expect(saved.join()).not.toContain('priv_validator');

    await plane.hoodctl.does('rollout', 'cancel', broken.id);
    await broken.until('the rollout to be canceled', ({ status }) => status === 'canceled');
    const rollout = await ForkRollout.start(fleet, fixed);
    await rollout.expectChainContinues(fork.height, 'a damaging migration and then a fixed one');
    await rollout.expectCompleted();

    for (const node of chain.nodes) {
      await until(`${node.host.name} to sign`, () => chain.hasSignedSince(node, fork.height + 1));
      expect(await node.host.sh(`journalctl -u ${FORKD_ON_HOST.unit} | grep -i 'conflicting vote' || true`)).toBe('');
    }
    for (let height = Math.min(...(await chain.heights())); height >= fork.height; height -= 1) {
      const block = await rpc(chain.nodes[0]?.validator.rpcUrl ?? '', `block?height=${height}`);
      expect(block).toMatchObject({ block: { evidence: { evidence: [] } } });
    }
  });
});
