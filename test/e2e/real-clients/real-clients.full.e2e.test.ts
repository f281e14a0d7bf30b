import { writeFile } from 'node:fs/promises';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import {
  installLodestar,
  LODESTAR_ON_HOST,
  lodestarRelease,
  startBeaconChain,
} from '@hoodcloud/testkit/chains/lodestar-host';
import { ensureLodestar } from '@hoodcloud/testkit/chains/lodestar-install';
import { GithubServer } from '@hoodcloud/testkit/github-server';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { type HostOptions, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, it, vi } from 'vitest';
import { writeAgentDownloads } from '../../../tools/agent-package/agent-downloads.mjs';
import { LayoutLab } from '../layouts/layout-lab.ts';
import { UPGRADED_CLIENTS, type UpgradedClient } from './client-table.ts';
import { type ReleaseSites, sha256 } from './release-sites.ts';

describe.skipIf(!hostsAvailable())('a real client is discovered, checked, upgraded and rolled back', () => {
  let authority: TestAuthority;
  let gpg: GpgSigner;
  let lab: LayoutLab;
  let sites: ReleaseSites;
  let hostOptions: HostOptions;
  let chainStarted: Promise<unknown> | undefined;

  beforeAll(async () => {
    authority = new TestAuthority();
    authority.issue('gateway', 'DNS:control');
    await writeAgentDownloads(authority.path('agents'), [process.arch as 'x64' | 'arm64']);
    hostOptions = { ownUsr: true, binds: [{ source: await ensureLodestar(), target: LODESTAR_ON_HOST.modules }] };
    // After the downloads, which may need an authority that the machine names in this variable.
    vi.stubEnv('NODE_EXTRA_CA_CERTS', authority.path('ca.pem'));
    const env = {
      HOODCLOUD_GATEWAY_TLS_KEY: authority.path('gateway.key'),
      HOODCLOUD_GATEWAY_TLS_CERT: authority.path('gateway.pem'),
      HOODCLOUD_GATEWAY_TLS_CA: authority.path('ca.pem'),
      HOODCLOUD_AGENT_DIR: authority.path('agents'),
    };
    lab = await LayoutLab.open({ ...hostOptions, env });

    gpg = new GpgSigner();
    const builder = gpg.key('builder');
    await writeFile(authority.path('builder.asc'), gpg.publicKey(builder));
    const { key, certificate: cert } = authority.issue('releases', `IP:${lab.hosts.controlAddress}`);
    const server = await GithubServer.listen(lab.hosts.controlAddress, { key, cert });
    sites = { server, sign: (content, ...how) => gpg.sign(content, [builder], how) };
  }, 1_200_000); // Lodestar may have to be installed first

  afterAll(async () => {
    await sites?.server.close();
    await lab?.dispose();
    gpg?.close();
    authority.dispose();
    vi.unstubAllEnvs();
  });

  async function beaconChain(): Promise<Host> {
    chainStarted ??= installLodestar(lab.host, lodestarRelease('v1.5.1')).then(() => startBeaconChain(lab.host));
    await chainStarted;
    return lab.host;
  }

  /** Waits until the client itself has made progress, and the control plane shows it healthy at that height. */
  async function untilWorking(host: Host, { progress, onlySigns, found }: UpgradedClient): Promise<NodeView> {
    const before = await until(`an answer of ${host.name}`, () => progress(host));
    await until(`progress of ${host.name}`, async () => (await progress(host)) > before);
    return lab.untilNode(
      host.name,
      (node) =>
        node.display_state === 'healthy' &&
        (onlySigns || (node.sync_status === 'synced' && (node.height ?? 0) > before)) &&
        (found.type !== 'validator' || node.signing?.status === 'signing'),
    );
  }

  it.concurrent.for(UPGRADED_CLIENTS)('$preset', async (client, { expect, onTestFinished }) => {
    const { hoodctl } = lab.plane;
    const { preset, unit, found, nextVersion } = client;
    const next = await client.nextBinary();
    await client.publish(sites, nextVersion, next);
    const host = await lab.hosts.up(unit, hostOptions);
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') console.error(await host.must('journalctl', '-n', '40'));
      await host.down();
    });
    await host.writeFile('/etc/ssl/lab-ca.pem', authority.certificate);
    await host.must('systemctl', 'set-environment', 'NODE_EXTRA_CA_CERTS=/etc/ssl/lab-ca.pem');
    await client.start(host, { dir: lab.hosts.dir, beaconChain });
    await until(`${unit} to work`, async () => (await client.progress(host)) > 1);
    const pid = async () => (await host.must('systemctl', 'show', '-P', 'MainPID', unit)).trim();
    const runningHash = async () => (await host.must('sha256sum', `/proc/${await pid()}/exe`)).slice(0, 64);
    const shownVersion = async () =>
      (await untilWorking(host, client)).components.find(({ binary_name }) => binary_name !== 'hoodcloud-agent')
        ?.binary_version;
    const first = { pid: await pid(), hash: await runningHash() };

    await host.sh(`${(await hoodctl.does('join-command')).trim()} ${client.joinFlags ?? ''}`);
    const discovered = JSON.parse(await host.sh(`hoodcloud-agent discover --json ${client.joinFlags ?? ''}`));
    expect(discovered).toMatchObject({ nodes: [{ components: [{ preset }] }], questions: [] });
    expect(await lab.api.node(unit)).toMatchObject({ chain_profile_id: found.chain, node_type: found.type });
    expect(await shownVersion()).toMatch(found.version);
    expect(await pid()).toBe(first.pid);

    const upgraded = await hoodctl.does(
      ...['upgrade', found.chain, `v${nextVersion}`, '--yes', '--health-wait', '20s', '--timeout', '15m'],
      ...['--github-url', sites.server.apiUrl, '--mirror', sites.server.origin],
      ...(client.isSigned ? ['--key', authority.path('builder.asc')] : []),
      ...(client.upgradeFlags ?? []),
    );
    expect(upgraded).toMatch(/^Completed/m);
    expect(await runningHash()).toBe(sha256(next));
    expect(await shownVersion()).toBe(`v${nextVersion}`);

    const { items } = await hoodctl.get<{ items: RolloutDetail[] }>('/rollouts');
    const id = items.find(({ chain_profile_id }) => chain_profile_id === found.chain)?.id ?? '';
    const { stdout, stderr } = await hoodctl.run('rollout', 'rollback', id, '--reason', 'A drill.', '--watch');
    expect(await hoodctl.get(`/rollouts/${id}`), stdout + stderr).toMatchObject({ status: 'rolled_back' });
    expect(await runningHash()).toBe(first.hash);
    expect(await shownVersion()).toMatch(found.version);
  });
});
