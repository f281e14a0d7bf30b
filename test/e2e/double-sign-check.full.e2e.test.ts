import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { COMETBFT_ON_HOST } from '@hoodcloud/testkit/chains/cometbft-host';
import { height, signers } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHAIN } from './cometbft-chain-files.ts';
import { runningSha256 } from './cometbft-fleet.ts';
import { type LiveFleet, startLiveFleet } from './live-fleet.ts';

const VALIDATOR_CONFIG = `${COMETBFT_ON_HOST.home}/config/config.toml`;

describe.skipIf(!hostsAvailable())('a validator that exits until signing is safe (double_sign_check_height)', () => {
  let fleet: LiveFleet;

  beforeAll(async () => {
    const health = { health_wait_seconds: 6, stable_seconds: 10 };
    fleet = await startLiveFleet(['alpha', 'bravo', 'charlie', 'delta'], { health });
  }, 600_000);
  afterAll(() => fleet?.dispose());

  it('is upgraded, without any setting for its restarts', { timeout: 600_000 }, async () => {
    const { hoodctl } = fleet.plane;
    const node = fleet.nodes.at(-1);
    if (node === undefined) throw new Error('there is no fleet');
    const { host, validator } = node;
    const signs = async () =>
      (await signers(validator.rpcUrl, (await height(validator.rpcUrl)) - 1)).has(validator.address);
    await until('the validator to sign', signs);
    await host.sh(`sed -i 's/^double_sign_check_height = .*/double_sign_check_height = 10/' ${VALIDATOR_CONFIG}`);

    const words = ['--chain', CHAIN, '--type', 'validator', '--upgrade', 'v0.38.21', '--strategy', 'rolling'];
    const { code } = await hoodctl.run('rollout', 'create', ...words, '--node', host.name, '--start', '--watch');

    const rollout = await hoodctl.latestRollout();
    const [row] = (await hoodctl.get<Page<RolloutNodeView>>(`/rollouts/${rollout.id}/nodes`)).items;
    expect(rollout, row?.error_message ?? '').toMatchObject({ status: 'completed', succeeded_nodes: 1 });
    expect(code).toBe(0);
    const journal = await host.must('journalctl', '-u', COMETBFT_ON_HOST.unit, '-o', 'cat', '--no-pager');
    expect(journal).toContain('found signature from the same key'); // it did exit, more than once
    expect(await runningSha256(node)).toBe(fleet.next.sha256);
    const at = await height(validator.rpcUrl);
    await until('the validator to sign again', signs);
    expect(await height(validator.rpcUrl)).toBeGreaterThanOrEqual(at);
  });
});
