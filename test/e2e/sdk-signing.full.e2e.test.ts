import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FleetNode } from './cometbft-fleet.ts';
import { type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';
import { expectCaughtAtCanary, PRESET_PROFILE } from './sdk-chain/signing-fleet.ts';

const MINUTE = 60_000;
const OURS = { type: 'validator', withoutMetrics: true };

describe.skipIf(!hostsAvailable())('Cosmos SDK validators without metrics', () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    const layout = [{ name: 'a' }, { name: 'b' }, { name: 'c', ...OURS }, { name: 'd', ...OURS }];
    fleet = await startSdkFleet('sign', PRESET_PROFILE, layout);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it('fail a release that loses the key at the canary, which signs again', { timeout: 10 * MINUTE }, async () => {
    const canary = fleet.ours[0] as FleetNode;
    const row = await expectCaughtAtCanary(fleet, canary, 'v1.0.1', { priv_validator_key_file: 'config/unused.json' });
    expect(row?.error_message).toContain(canary.validator.address);
    expect(row?.health_reasons.map(({ code }) => code)).not.toContain('keys_added');
  });
});
