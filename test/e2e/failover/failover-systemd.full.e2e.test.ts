import { execFileSync } from 'node:child_process';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, it } from 'vitest';
import {
  expectEarlyCopyIsNotLoaded,
  expectKeyInUnitIsNotLoaded,
  expectKeyOfStartDoesNotSign,
  Failover,
  untilCrossedLate,
} from './failover-steps.ts';
import { type StandbyPair, type StartedRollout, startStandbyPair } from './standby-pair.ts';

const { home, unit } = FORKD_ON_HOST;

describe.skipIf(!hostsAvailable())('a validator under systemd that has failed over to its standby', () => {
  let pair: StandbyPair;
  let failover: Failover;
  let fork: StartedRollout;

  beforeAll(async () => {
    pair = await startStandbyPair('fs', 'systemd');
  }, 1_200_000);
  afterAll(() => pair?.dispose());

  it('is not joined by a standby whose unit now names the key', () => expectKeyInUnitIsNotLoaded(pair));

  it('is not joined by a standby whose start brings the key', () => expectKeyOfStartDoesNotSign(pair));

  it('is not joined by a standby that got the key too early', () => expectEarlyCopyIsNotLoaded(pair));

  it('fails over', async () => {
    failover = await Failover.perform(pair, pair.a, pair.b);
  });

  it('is not started by hand beside a silent standby', () => failover.startBesideSilentStandby());

  describe('with the failed unit left enabled, has one signer', () => {
    it('through a patch and its rollback', () => failover.patchAndRollBack('v1', 'v1.0.2'));
    it('through a failed patch', () => failover.failPatch('v1', 'v1.0.3'));
    it('through a reboot in a patch', () => failover.rebootInPatch('v1', 'v1.0.4'));
    it('through a fork without the control plane, and the next patch', async () => {
      fork = await failover.forkWithoutControlPlane('v2', 'V2 Lambda');
    });
  });

  it('fails back to the primary, which syncs to the fork and is swapped there', async () => {
    failover = await Failover.perform(pair, pair.b, pair.a);
    await untilCrossedLate(pair, fork, pair.a);
  });

  describe('with the failed unit disabled, has one signer', () => {
    beforeAll(async () => {
      await pair.b.host.must('systemctl', 'disable', unit);
    });

    it('through a patch and its rollback', () => failover.patchAndRollBack('v2', 'v2.0.2'));
    it('through a failed patch', () => failover.failPatch('v2', 'v2.0.3'));
    it('through a reboot in a patch', () => failover.rebootInPatch('v2', 'v2.0.4'));
    it('through a fork without the control plane, and the next patch', async () => {
      fork = await failover.forkWithoutControlPlane('v4', 'v4');
    });
  });

  it('fails over to a standby with data from after the fork, once a retry has installed the release', async () => {
    const { a, b, other, plane } = pair;
    await b.host.must('rm', '-r', `${home}/data`);
    await other.host.must('systemctl', 'stop', unit);
    execFileSync('cp', ['-r', `${other.host.root}${home}/data`, `${b.host.root}${home}/restored`]);
    await other.host.must('systemctl', 'start', unit);
    // As from state sync, which leaves no plan file. An agent that saw one would swap without the retry.
    await b.host.sh(`cd ${home} && rm restored/upgrade-info.json && chown -R forkd: restored && mv restored data`);
    await plane.hoodctl.does('rollout', 'retry', fork.id, b.host.name);
    await untilCrossedLate(pair, fork, b);
    failover = await Failover.perform(pair, a, b);
  });

  it('is not started by hand while its standby is being started', () => failover.startBothByHand());

  it('is caught signing twice once both nodes are started by hand', () => failover.expectSecondSignerIsSeen());
});
