import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';
import { PRESET_PROFILE, rollOutPatch } from './sdk-chain/signing-fleet.ts';

const MINUTE = 60_000;
const LAYOUT = [{ name: 'a' }, { name: 'b' }, { name: 'c' }, { name: 'd', type: 'validator', withoutMetrics: true }];

describe.skipIf(!hostsAvailable())('one of four Cosmos SDK validators, without metrics or a quorum setting', () => {
  let fleet: SdkFleet;
  beforeAll(async () => {
    fleet = await startSdkFleet('lack', PRESET_PROFILE, LAYOUT);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it("is not patched until another operator's validator is back", { timeout: 10 * MINUTE }, async () => {
    const [foreign] = fleet.chain.nodes;
    await foreign.host.must('systemctl', 'stop', FORKD_ON_HOST.unit);
    await until('its absence to be reported', async () => {
      const reports = await fleet.plane.db.selectFrom('nodes').select('reported_power').execute();
      return JSON.stringify(reports).includes(foreign.validator.address);
    });
    const rollout = await rollOutPatch(fleet, 'v1.0.1', null, '--strategy', 'rolling');
    await rollout.until('the quorum guard', ({ why }) =>
      why.some(({ sentence }) => sentence.includes('other validators with 0.25')),
    );
    expect(await rollout.rows()).toMatchObject([{ status: 'pending' }]);

    await foreign.host.must('systemctl', 'start', FORKD_ON_HOST.unit);
    await rollout.until('the rollout to end', ({ status }) => status === 'completed' || status === 'paused');
    expect(await rollout.rows()).toMatchObject([{ status: 'succeeded' }]);
  });
});
