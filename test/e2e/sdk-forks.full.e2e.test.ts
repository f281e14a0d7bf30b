import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { setMigrationSeconds } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { REMOVE_HALT_HEIGHT, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';

const MINUTE = 60_000;
const MIGRATION_SECONDS = 150;
const ROLES = ['api', 'gateway', 'worker', 'reconciler'] as const;

// The tests share one chain and run in order: each fork builds on the one before.
describe.skipIf(!hostsAvailable())('four Cosmos SDK validators cross', { timeout: 20 * MINUTE }, () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    fleet = await startSdkFleet('forks');
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  const migrateFor = (seconds: number) => fleet.chain.onEveryHost((host) => setMigrationSeconds(host, seconds));

  async function expectOneSwap(rollout: ForkRollout, height: number, what: string): Promise<void> {
    await rollout.expectCompleted();
    expect(await rollout.expectChainContinues(height, what)).toBeGreaterThan(MIGRATION_SECONDS);
    expect(await rollout.exits()).toEqual([1, 1, 1, 1]);
  }

  it('a governance fork with a breaking migration of 150 s', async () => {
    await migrateFor(MIGRATION_SECONDS);
    const height = await fleet.chain.passProposal('V2 Lambda');
    const release = await fleet.offer('v2', {
      fork: { plan: 'V2 Lambda', height },
      state_compatibility: { migration_type: 'breaking' },
      recovery_plan: 'Roll out a fixed binary.',
    });
    const rollout = await ForkRollout.start(fleet, release, '--acknowledge-state-risk');
    await rollout.untilArmed();
    await fleet.chain.resume();
    await expectOneSwap(rollout, height, 'plan, 150 s migration');
  });

  it('a halt height, which the swap takes out of the config', async () => {
    await migrateFor(MIGRATION_SECONDS);
    const height = await fleet.chain.setHaltHeight();
    const release = await fleet.offer('v3', { fork: { halt_height: height }, config_changes: [REMOVE_HALT_HEIGHT] });
    const rollout = await ForkRollout.start(fleet, release);
    await rollout.untilArmed();
    await fleet.chain.untilRoundsHavePassed(12);
    expect(await rollout.exits()).toEqual([0, 0, 0, 0]);
    await fleet.chain.resume();
    await expectOneSwap(rollout, height, 'halt height, 150 s migration');
  });

  it('a fork while the control plane is down', async () => {
    await migrateFor(MIGRATION_SECONDS);
    const height = await fleet.chain.passProposal('v4');
    const flags = ['--strategy', 'all_at_once', '--stage', '--at-height', `${height}`, '--activate', 'plan'];
    const rollout = await ForkRollout.start(fleet, await fleet.offer('v4'), ...flags);
    await rollout.untilArmed();
    await fleet.plane.killRoles(...ROLES);
    await fleet.chain.resume();
    await fleet.chain.untilHeight(height + 2, 8 * MINUTE);
    await fleet.plane.startRoles(...ROLES);
    await expectOneSwap(rollout, height, 'plan, 150 s migration, control plane killed');
  });

  it('a fork whose binary crashes, with a fixed one', async () => {
    await migrateFor(0);
    const fork = { plan: 'v5', height: await fleet.chain.passProposal('v5') };
    const broken = await ForkRollout.start(fleet, await fleet.offer('v5-broken', { fork }));
    const fixed = await fleet.offer('v5', { fork });
    await broken.untilArmed();
    await fleet.chain.resume();
    await broken.until('the rollout to pause', ({ status }) => status === 'paused');
    expect(await broken.detail()).toMatchObject({ succeeded_nodes: 0 });
    const incidents = await fleet.plane.hoodctl.get<Page<IncidentView>>(`/incidents?rollout_id=${broken.id}`);
    expect(incidents.items).not.toEqual([]);

    const canceledAt = Date.now();
    await fleet.plane.hoodctl.does('rollout', 'cancel', broken.id);
    await broken.until('the rollout to be canceled', ({ status }) => status === 'canceled');
    const rollout = await ForkRollout.start(fleet, fixed);
    await rollout.expectChainContinues(fork.height, 'plan, a crashing binary and then a fixed one');
    console.log(`the chain continued ${((Date.now() - canceledAt) / 1000).toFixed(1)} s after the cancel`);
    await rollout.expectCompleted();
  });

  it('a fork that only --at-height announces', async () => {
    await migrateFor(0);
    const height = await fleet.chain.passProposal('v6');
    const flags = ['--strategy', 'all_at_once', '--at-height', `${height}`, '--acknowledge-quorum-share', '1.00'];
    const rollout = await ForkRollout.start(fleet, await fleet.offer('v6'), ...flags);
    await fleet.chain.untilRoundsHavePassed(12);
    expect((await rollout.rows()).map(({ attempt_count }) => attempt_count)).toEqual([0, 0, 0, 0]);
    await fleet.chain.resume();
    await rollout.expectCompleted();
    await rollout.expectChainContinues(height, 'plan, --at-height alone, no migration');
    expect(await rollout.exits()).toEqual([1, 1, 1, 1]);
  });
});
