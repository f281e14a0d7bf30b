import { copyAgentTo, discoverOn } from '@hoodcloud/agent/testing/discovery-on-host';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import {
  beaconUrl,
  installLodestar,
  LODESTAR_ON_HOST,
  lodestarRelease,
  startBeaconChain,
  startBeaconNode,
  startValidatorClient,
} from '@hoodcloud/testkit/chains/lodestar-host';
import { ensureLodestar } from '@hoodcloud/testkit/chains/lodestar-install';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { type HostOptions, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { Outcome } from './layout-chain.ts';
import { LayoutLab } from './layout-lab.ts';

const keystorePath = (pubkey: string) => `/var/lib/validator/keystores/${pubkey}/voting-keystore.json`;
const keystore = (pubkey: string) => JSON.stringify({ crypto: { checksum: {} }, pubkey: pubkey.slice(2), version: 4 });

describe.skipIf(!hostsAvailable()).concurrent('Lodestar, configured by discovery and its presets', () => {
  let lab: LayoutLab;
  let first: Buffer;
  let options: HostOptions;
  let chainHost: Host;
  let signerHost: Host;

  beforeAll(async () => {
    options = { binds: [{ source: await ensureLodestar(), target: LODESTAR_ON_HOST.modules }] };
    lab = await LayoutLab.open(options);
    [chainHost, signerHost] = await Promise.all([lab.hosts.up('chain', options), lab.hosts.up('signer', options)]);
    first = lodestarRelease('v1');
    for (const host of [lab.host, chainHost, signerHost]) {
      await installLodestar(host, first);
    }
    await startBeaconChain(chainHost);
  }, 1_200_000); // Lodestar may have to be installed first
  afterAll(() => lab?.dispose());

  function untilSigning(host: Host, status = 'signing'): Promise<NodeView> {
    return until(`${host.name} to be ${status}`, () =>
      lab.untilNode(host.name, ({ signing }) => signing?.status === status),
    );
  }

  /** Joins what discovery finds on the host. @returns a function that rolls out a release */
  async function enroll(
    host: Host,
    chainId = host.name,
  ): Promise<(version: string, keys?: string) => Promise<Outcome>> {
    await copyAgentTo(host);
    const found = await discoverOn(host, '--chain', chainId);
    const component = found.nodes[0]?.components[0];
    if (component === undefined) throw new Error(JSON.stringify(found));
    const { name, config } = component;
    const known_versions = [{ version: 'v1', checksum: lab.publish('v1', first).checksum }];
    const binaries = ['lodestar', 'lodestar-validator'].map((one) => ({ name: one, extends: one, known_versions }));
    const chain = lab.chain(chainId, { profile: { binaries, health: {} } });
    await lab.join(host, chain, { components: [config] });
    return async (version, keys) => {
      const { url, checksum } = lab.publish(`${name}-${version}`, lodestarRelease(version, keys));
      const id = await chain.start(
        chain.offer(version, { binary_name: name, target_url: url, target_checksum: checksum }),
      );
      return until(`the rollout of ${version}`, () => chain.settled(id), 900_000);
    };
  }

  function logOfRunningValidator(host: Host): Promise<string> {
    return host.sh('journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show validator -p InvocationID --value)');
  }

  it('passes an upgrade after an attestation, and rolls back one that loses a key', async ({ expect }) => {
    const { host } = lab;
    await startBeaconNode(host, chainHost);
    // Lodestar derives these keys from their numbers, so the file is only there for the agent to find.
    const listed = await fetch(`${beaconUrl(chainHost)}/eth/v1/beacon/states/head/validators/21`);
    const { pubkey } = (await listed.json()).data.validator;
    await host.writeFile(keystorePath(pubkey), keystore(pubkey));
    await host.sh('chown -R nobody /var/lib/validator');
    await startValidatorClient(host, '18..21', 'http://127.0.0.1:9596');
    const upgrade = await enroll(host);
    const before = await untilSigning(host);
    expect(before.signing).toMatchObject({ unit: 'epoch', keys: 4 });

    expect((await upgrade('v2')).summary).toMatch(/^succeeded/);
    expect(await logOfRunningValidator(host)).toContain('Published attestations');

    // Three keys of four go on attesting, so only the list of keys shows it.
    const bad = await upgrade('v3', '18..20');
    expect(bad.summary).toMatch(/ROLLED_BACK: .*keys/);
    expect(await host.must(LODESTAR_ON_HOST.binary, '--version')).toContain('v2');
    await until('an attestation', async () => (await logOfRunningValidator(host)).includes('Published attestations'));
    await lab.untilNode(host.name, ({ signing }) => signing?.identity === before.signing?.identity);

    // The operator moves the lost key to another host before the undo, which would load it again.
    await lab.api.post(`/rollouts/${bad.rollout.id}/cancel`);
    await until('its end', async () => (await lab.api.get(`/rollouts/${bad.rollout.id}`)).ended_at !== null);
    const undone = upgrade('v4', '18..20');
    await until('the release', async () => (await logOfRunningValidator(host)).includes('3 local keystores'));
    await host.must('systemctl', 'stop', AGENT_ON_HOST.unit);
    const standby = await lab.hosts.up('standby', options);
    await installLodestar(standby, first);
    await startValidatorClient(standby, '21..21', beaconUrl(chainHost));
    await enroll(standby, host.name);
    await lab.untilNode(standby.name, ({ signing }) => signing?.keys === 1);
    await host.must('systemctl', 'start', AGENT_ON_HOST.unit);
    const { summary } = await undone;
    expect(await host.must(LODESTAR_ON_HOST.binary, '--version'), summary).toContain('v2');
    expect(await host.sh('systemctl show validator -p MainPID --value'), summary).toMatch(/^0/);
  });

  it('checks a validator client through a beacon node on another host, and sees it stop', async ({ expect }) => {
    await startValidatorClient(signerHost, '22..23', beaconUrl(chainHost));
    const upgrade = await enroll(signerHost);
    await untilSigning(signerHost);
    expect((await upgrade('v2')).summary).toMatch(/^succeeded/);
    expect(await logOfRunningValidator(signerHost)).toContain('Published attestations');

    // A key for a failover, which the running client has not read.
    const pubkey = `0x${'ab'.repeat(48)}`;
    const path = keystorePath(pubkey);
    const pid = () => signerHost.sh('systemctl show validator -p MainPID');
    const before = await pid();
    await signerHost.writeFile(path, keystore(pubkey));
    expect((await upgrade('v3')).summary).toContain(`another validator key than it runs with (${path})`);
    expect(await pid()).toBe(before);

    // The validator client loses its beacon node, which the agent still reaches.
    await signerHost.sh(`iptables -w -I OUTPUT -d ${chainHost.ip} -m owner --uid-owner nobody -j REJECT`);
    const { signing } = await untilSigning(signerHost, 'not_signing');
    expect(signing).toMatchObject({ keys: 2, turns: expect.stringMatching(/S.*MM$/) });
  });

  it('does not restart an idle standby unconfirmed, if its release has ignored a keystore', async ({ expect }) => {
    const host = await lab.hosts.up('idle', options);
    await installLodestar(host, first);
    await startValidatorClient(host, null, beaconUrl(chainHost));
    const upgrade = await enroll(host);
    // The API shows no signing for a client that has never had a key.
    const untilIdle = () =>
      until('its empty list', async () => {
        const record = JSON.parse(
          await host.must('cat', `${AGENT_ON_HOST.stateDir}/started-with/validator.service.json`),
        );
        const pid = await host.sh('systemctl show validator -p MainPID --value');
        return record.process.startsWith(`${pid.trim()} `) && record.localKeys?.length === 0;
      });
    await untilIdle();
    expect((await upgrade('v2')).summary).toMatch(/^succeeded/);

    // Lodestar does not look here, but the agent cannot know what another release would load.
    await host.writeFile('/var/lib/validator/validator_keys/keystore.json', keystore(`0x${'cd'.repeat(48)}`));
    await host.must('systemctl', 'restart', 'validator');
    await untilIdle();
    await host.must('systemctl', 'stop', AGENT_ON_HOST.unit);
    const { stdout, stderr } = await host.exec('node', AGENT_ON_HOST.program, 'rollback', '--yes');
    expect(stdout + stderr).toContain('ran without its key');
    expect(await host.must(LODESTAR_ON_HOST.binary, '--version')).toContain('v1');
    expect(await host.sh('systemctl show validator -p MainPID --value')).toMatch(/^0/);
  });
});
