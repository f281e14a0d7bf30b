import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import { DEFAULT_PORTS } from '@hoodcloud/testkit/chains/cometbft-network';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { ensureTmkms } from '@hoodcloud/testkit/chains/tmkms-binary';
import { runTmkms, SIGNER_PORT, tmkmsHeight } from '@hoodcloud/testkit/chains/tmkms-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FleetNode } from '../cometbft-fleet.ts';
import { untilCrossedLate } from './failover-steps.ts';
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
      await host.sh(
        `sed -i 's|^priv_validator_laddr = .*|priv_validator_laddr = "tcp://${host.ip}:${SIGNER_PORT}"|' ${CONFIG}`,
      );
      // A key file that was left behind is not what such a node signs with. Before that edit, it would be a duplicate.
      await host.writeFile(KEY_FILE, key);
    }
    // tmkms starts without the signing state, so the chain first moves past what the key has signed.
    await chain.untilHeight(Math.max(...(await chain.heights())) + 2);
    await runTmkms(other.host, tmkms, { chainId: 'forkd-1', key, nodes: [a.host.ip, b.host.ip] });
    // tmkms drops the connection of whichever node votes later, which stalls that node. Without peers, b never votes.
    for (const side of ['--dport', '--sport']) await b.host.cut(['-p', 'tcp', side, String(DEFAULT_PORTS.p2pPort)]);
    for (const { host } of [a, b]) await runtime.start(host);
    await untilSigns(pair, a);
  }, 1_800_000);
  afterAll(() => pair?.dispose());

  async function expectSigns(node: FleetNode, { checksum }: StartedRollout): Promise<void> {
    expect(await pair.runtime.installed(node.host)).toBe(checksum);
    const signed = await tmkmsHeight(pair.other.host);
    await untilSigns(pair, node);
    expect(await tmkmsHeight(pair.other.host)).toBeGreaterThan(signed);
    expect(await blocksWithEvidence(pair)).toEqual([]);
    const { items } = await pair.plane.hoodctl.get<Page<IncidentView>>('/incidents');
    expect(items.filter(({ category }) => category === 'duplicate_key')).toEqual([]);
  }

  it('are no duplicates while both run, and sign through a patch', async () => {
    const { a, b, plane } = pair;
    await until('the standby to run as the same validator', async () => {
      const { state, signing } = await plane.hoodctl.node(b.host.name);
      return state !== 'down' && signing?.identity === a.validator.address;
    });
    const patch = await rollOut(pair, 'v1', 'v1.0.1', {}, '--strategy', 'rolling', '--node', a.host.name);
    await untilStatus(pair, patch, 'completed');
    await expectSigns(a, patch);
  });

  it('sign through a fork, and through a failover to the standby that was stopped during it', async () => {
    const { a, b, runtime } = pair;
    await runtime.stop(b.host);
    await b.host.heal();
    const fork = await armFork(pair, 'v2', 'V2 Lambda');
    await crossFork(pair, 'v2', 'V2 Lambda');
    await untilStatus(pair, fork, 'completed');
    await expectSigns(a, fork);

    await runtime.crash(a.host);
    await runtime.start(b.host);
    await untilCrossedLate(pair, fork, b);
    await expectSigns(b, fork);
  });
});
