import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { ensureTmkms } from '@hoodcloud/testkit/chains/tmkms-binary';
import { runTmkms, SIGNER_PORT, tmkmsHeight } from '@hoodcloud/testkit/chains/tmkms-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  armFork,
  blocksWithEvidence,
  crossFork,
  rollOut,
  type StandbyPair,
  type StartedRollout,
  startStandbyPair,
  untilSigns,
  untilStatus,
} from './standby-pair.ts';

const KEY_FILE = `${FORKD_ON_HOST.home}/config/priv_validator_key.json`;
const CONFIG = `${FORKD_ON_HOST.home}/config/config.toml`;

describe.skipIf(!hostsAvailable())('two nodes that share tmkms', () => {
  let pair: StandbyPair;

  beforeAll(async () => {
    const tmkms = await ensureTmkms();
    pair = await startStandbyPair('kms', 'systemd');
    const { a, b, other, runtime, chain } = pair;
    const key = await a.host.readFile(KEY_FILE);
    for (const { host } of [a, b]) {
      await runtime.stop(host);
      // A key file that was left behind is not what a node with a remote signer signs with.
      await host.writeFile(KEY_FILE, key);
      await host.sh(
        `sed -i 's|^priv_validator_laddr = .*|priv_validator_laddr = "tcp://${host.ip}:${SIGNER_PORT}"|' ${CONFIG}`,
      );
    }
    // tmkms starts without the signing state, so the chain first moves past what the key has signed.
    await chain.untilHeight(Math.max(...(await chain.heights())) + 2);
    await runTmkms(other.host, tmkms, { chainId: 'forkd-1', key, nodes: [a.host.ip, b.host.ip] });
    for (const { host } of [a, b]) await runtime.start(host);
    for (const node of [a, b]) await untilSigns(pair, node);
  }, 1_800_000);
  afterAll(() => pair?.dispose());

  async function expectSignsAfter(rollout: StartedRollout): Promise<void> {
    const { rowOf } = await untilStatus(pair, rollout, 'completed');
    const signed = await tmkmsHeight(pair.other.host);
    for (const node of [pair.a, pair.b]) {
      expect(rowOf(node)).toMatchObject({ status: 'succeeded', attempt_count: 1, left_stopped: false });
      expect(await pair.runtime.installed(node.host)).toBe(rollout.checksum);
      await untilSigns(pair, node);
    }
    expect(await tmkmsHeight(pair.other.host)).toBeGreaterThan(signed);
    expect(await blocksWithEvidence(pair)).toEqual([]);
    const { items } = await pair.plane.hoodctl.get<Page<IncidentView>>('/incidents');
    expect(items.filter(({ category }) => category === 'duplicate_key')).toEqual([]);
  }

  it('sign through a patch, and are not taken for duplicates', async () => {
    await expectSignsAfter(await rollOut(pair, 'v1', 'v1.0.1', {}, '--strategy', 'canary'));
  });

  it('sign through a fork', async () => {
    const fork = await armFork(pair, 'v2', 'V2 Lambda');
    await crossFork(pair, 'v2', 'V2 Lambda');
    await expectSignsAfter(fork);
  });
});
