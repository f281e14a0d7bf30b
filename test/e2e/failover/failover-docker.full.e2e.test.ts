import { dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { expectEarlyCopyIsNotLoaded, Failover, untilCrossedLate } from './failover-steps.ts';
import { type StandbyPair, type StartedRollout, startStandbyPair } from './standby-pair.ts';

describe.skipIf(!dockerAvailable())('a validator under Docker that has failed over to its standby', () => {
  let pair: StandbyPair;
  let failover: Failover;
  let fork: StartedRollout;

  beforeAll(async () => {
    pair = await startStandbyPair('fd', 'docker');
  }, 1_200_000);
  afterAll(() => pair?.dispose());

  it('is not joined by a standby that got the key too early', () => expectEarlyCopyIsNotLoaded(pair));

  it('fails over', async () => {
    failover = await Failover.perform(pair, pair.a, pair.b);
  });

  describe('with the crashed container left in place, has one signer', () => {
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

  it('is caught signing twice once both nodes are started by hand', () => failover.expectSecondSignerIsSeen());
});
