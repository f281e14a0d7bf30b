import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { ensureSdkReleases, type SdkBinary } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { binaryInfo, softwareUpgrade } from '@hoodcloud/testkit/chains/sdk-proposals';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Tutorial } from '../documents/tutorial.ts';
import type { FleetNode } from './cometbft-fleet.ts';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { CHAIN, type SdkFleet } from './sdk-chain/sdk-fleet.ts';
import { runIntoFork, startSentryFleet } from './sdk-chain/sentry-fleet.ts';
import { ROLES } from './stack/control-plane.ts';

const MINUTE = 60_000;
const BLOCKS_AHEAD = 12;
const tutorial = new Tutorial('hard-fork-night');

// The tests share one chain and run in order.
describe.skipIf(!hostsAvailable())('a validator behind two sentries, and an RPC node', { timeout: 12 * MINUTE }, () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    await ensureSdkReleases(['v2', 'v4', 'v5']);
    fleet = await startSentryFleet('sen');
    const file = join(fleet.plane.configDir, '..', 'policy.yaml');
    await writeFile(file, tutorial.file('automatic_upgrade', { 'cosmoshub-4': CHAIN }));
    await fleet.plane.hoodctl.does('apply', '-f', file);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  const list = async <Item>(path: string) => (await fleet.plane.hoodctl.get<Page<Item>>(path)).items;

  /** Passes a proposal, and leaves the chain paused. @returns the plan's height */
  async function pass(plan: string, info: string): Promise<number> {
    const height = (await fleet.chain.pause()) + BLOCKS_AHEAD;
    await fleet.chain.openVote({ title: plan, messages: [softwareUpgrade(plan, height, info)] });
    await fleet.chain.closeVote();
    await untilState(plan, (state) => state !== 'proposed');
    return height;
  }

  const untilState = (plan: string, holds: (state: string) => boolean) =>
    until(`the calendar to follow ${plan}`, async () =>
      (await list<UpcomingUpgradeView>('/upcoming-upgrades?state=all')).some(
        (one) => one.plan === plan && holds(one.state),
      ),
    );

  async function armed(release: SdkBinary, height: number): Promise<ForkRollout> {
    const find = async () => (await list<RolloutView>('/rollouts')).find((one) => one.start_at_height === height);
    const { id } = await until('a rollout for the fork', find, 2 * MINUTE);
    const rollout = await ForkRollout.follow(fleet, release, id);
    await rollout.untilArmed();
    return rollout;
  }

  /** The hosts are gone when the failure is read. */
  async function heightsAndLogs() {
    const journal = 'journalctl --no-pager -o cat -n 25 -u';
    const logs = fleet.chain.nodes.map(async ({ host }) => [
      host.name,
      (await host.sh(`${journal} forkd; ${journal} hoodcloud-agent`)).split('\n'),
    ]);
    return { heights: await fleet.chain.heights(), ...Object.fromEntries(await Promise.all(logs)) };
  }

  async function cross(plan: string, release: SdkBinary, height: number): Promise<void> {
    await runIntoFork(fleet, plan, release);
    const haveCrossed = async () => Math.min(...(await fleet.chain.heights())) >= height + 2;
    await untilOrExplain('every node to cross', haveCrossed, heightsAndLogs, 3 * MINUTE);
    const validator = fleet.ours.at(-1) as FleetNode;
    await until('the validator to sign', () => fleet.chain.hasSignedSince(validator, height + 1), MINUTE);
    console.log(
      `${plan}: all four ran ${Math.round(await fleet.chain.millisecondsDown(fleet.ours))} ms after the first of them halted`,
    );
  }

  async function expectDone(plan: string, rollout: ForkRollout): Promise<void> {
    await rollout.expectCompleted();
    expect(await rollout.exits()).toEqual(fleet.chain.nodes.map(() => 1));
    await untilState(plan, (state) => state === 'done');
    const isQuiet = async () => (await list<IncidentView>('/incidents?status=open')).length === 0;
    await until('every incident to be resolved', isQuiet);
  }

  it('cross the fork of a proposal while nobody touches the product', async () => {
    const release = await fleet.publish('v2');
    const height = await pass('V2 Lambda', binaryInfo(release.url, release.sha256));
    const rollout = await armed(release, height);
    await cross('V2 Lambda', release, height);
    await expectDone('V2 Lambda', rollout);
  });

  it('cross a fork that names no binary, after one command with a file', async () => {
    const { v4 } = await ensureSdkReleases(['v4']);
    const height = await pass('v4', 'Build it yourself.');
    const names = { 'cosmoshub-4': CHAIN, 'v21.0.0': 'v4', v21: 'v4', './build/gaiad': v4.path };
    const type = (part: string, ...more: string[]) =>
      fleet.plane.hoodctl.does(...tutorial.arguments(part, names), ...more);
    expect(await type('node list')).toContain('sen-val');
    expect(await type('upcoming')).toContain('v4');
    expect(await type('upcoming show')).toContain(String(height));
    await type('--file', '--yes');
    const rollout = await armed(v4, height);
    expect(await type('rollout status latest')).toMatch(/armed/i);
    await until('the calendar to show every node ready', () => type('--check'));
    expect(await type('rollout list')).toContain('v4');
    await cross('v4', v4, height);
    await expectDone('v4', rollout);
    const { id } = await fleet.plane.hoodctl.latestRollout();
    expect(await fleet.plane.hoodctl.does(...tutorial.arguments('status ID', { ID: id }))).toMatch(/completed/i);
    expect(await type('incident list')).not.toContain('sen-');
  });

  it('cross a fork with an uploaded file while the control plane is down', async () => {
    const { v5 } = await ensureSdkReleases(['v5']);
    const height = await pass('v5', '');
    await fleet.plane.hoodctl.does('upgrade', CHAIN, 'v5', '--file', v5.path, '--yes', '--no-watch');
    const rollout = await armed(v5, height);
    await fleet.plane.killRoles(...ROLES);
    await cross('v5', v5, height);
    await fleet.plane.startRoles(...ROLES);
    await expectDone('v5', rollout);
  });
});
