import { readFile } from 'node:fs/promises';
import type { RolloutMetrics, RolloutTimeline } from '@hoodcloud/contracts/http/rollout-history';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { HEALTH_WAIT_SECONDS, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';

const MINUTE = 60_000;

describe.skipIf(!hostsAvailable())('a fork of four Cosmos SDK validators, two of which are ours', () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    const health = { health_wait_seconds: HEALTH_WAIT_SECONDS, stable_seconds: 2 };
    fleet = await startSdkFleet('verdict', { extends: 'cosmos-sdk', health });
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it('tells late validators from a broken node of ours', { timeout: 20 * MINUTE }, async () => {
    const { chain, plane } = fleet;
    const [ours, others] = [chain.nodes.slice(0, 2), chain.nodes.slice(2)];
    const height = await chain.passProposal('V2 Lambda');
    const release = await fleet.offer('v2', { fork: { plan: 'V2 Lambda', height } });
    const rollout = await ForkRollout.start(fleet, release);
    await rollout.untilArmed();
    for (const { host } of others) await plane.hoodctl.does('rollout', 'skip', rollout.id, host.name);
    await rollout.until(
      'the others to be disarmed',
      (_, rows) => rows.filter(({ staged }) => staged?.state === 'unstaged').length === 2,
    );
    expect((await rollout.detail()).fork?.verdict.code, 'a skipped node of ours is not ready').toBe('not_ready');
    for (const { host } of others) await plane.hoodctl.does('node', 'remove', host.name);
    expect((await rollout.detail()).fork).toMatchObject({
      phase: 'before',
      verdict: { code: 'ready' },
      voting_power: null,
    });

    await chain.resume();
    await rollout.until(
      'half of the power to be back',
      ({ fork }) => fork?.verdict.code === 'others_late' && fork.voting_power?.share === 0.5,
    );
    expect((await rollout.detail()).fork?.voting_power).toMatchObject({ height: height + 1, quorum: false });
    const { stdout } = await plane.hoodctl.run('rollout', 'status', rollout.id);
    console.log(stdout);
    expect(stdout).toContain('the other validators are late. 50 % of the voting power is back');

    const { series } = await plane.hoodctl.get<RolloutMetrics>(`/rollouts/${rollout.id}/metrics`);
    expect(series[0]?.median_peers.before).toBeGreaterThan(0);
    await rollout.until(
      'the health checks',
      (_, rows) => rows.filter(({ upgrade_phase }) => upgrade_phase === 'VERIFYING').length === 2,
    );
    const { items } = await plane.hoodctl.get<RolloutTimeline>(`/rollouts/${rollout.id}/timeline`);
    console.log(await plane.hoodctl.does('rollout', 'timeline', rollout.id));
    expect(items.map(({ phases }) => [phases[0]?.phase, phases.at(-1)?.phase])).toEqual(
      Array(2).fill(['PREPARING', 'VERIFYING']),
    );

    await ours[1]?.host.must('systemctl', 'stop', FORKD_ON_HOST.unit);
    await rollout.until('our node to be blamed', ({ fork }) => fork?.verdict.code === 'own_nodes_broken');
    expect((await rollout.detail()).fork?.verdict.sentence).toContain(ours[1]?.host.name);

    for (const { host } of others) {
      await host.writeFile(FORKD_ON_HOST.binary, await readFile(release.path), 0o755);
      await host.must('systemctl', 'restart', FORKD_ON_HOST.unit);
    }
    await rollout.until('our other node to pass', ({ succeeded_nodes }) => succeeded_nodes === 1);
    await rollout.until('the halt to end', ({ fork }) => fork?.phase !== 'halted');
  });
});
