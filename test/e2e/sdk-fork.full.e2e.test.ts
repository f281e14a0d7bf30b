import { FORKD_ON_HOST, setMigrationSeconds } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { HEALTH_WAIT_SECONDS, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';

const MINUTE = 60_000;
const MIGRATION_SECONDS = 6 * HEALTH_WAIT_SECONDS;
const PLAN = 'V2 Lambda';

describe.skipIf(!hostsAvailable())('four Cosmos SDK validators', () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    fleet = await startSdkFleet('fork');
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it(
    'are not swapped while the chain pauses before the height, and cross a governance fork with a long migration',
    async () => {
      const { chain } = fleet;
      await chain.onEveryHost((host) => setMigrationSeconds(host, MIGRATION_SECONDS));
      const height = await chain.passProposal(PLAN);
      const rollout = await ForkRollout.start(fleet, await fleet.offer('v2', { fork: { plan: PLAN, height } }));
      await rollout.untilArmed();

      await chain.untilRoundsHavePassed(12);
      expect(await chain.heights()).toEqual(Array(4).fill(height - 1));
      expect(await rollout.exits()).toEqual([0, 0, 0, 0]);
      expect((await rollout.rows()).map(({ staged }) => staged?.state)).toEqual(Array(4).fill('armed'));
      const backups = () =>
        chain.onEveryHost((host) => host.sh(`stat -c %y ${FORKD_ON_HOST.home}/.upgrade-backup/*/manifest.json`));
      const prepared = await until('every host to have made its backup ahead', backups);

      await chain.resume();
      await rollout.expectCompleted();
      const halted = await rollout.expectChainContinues(height, `plan, ${MIGRATION_SECONDS} s migration`);
      expect(halted).toBeGreaterThan(MIGRATION_SECONDS);
      expect(await rollout.exits()).toEqual([1, 1, 1, 1]);
      expect(await backups()).toEqual(prepared);
    },
    15 * MINUTE,
  );
});
