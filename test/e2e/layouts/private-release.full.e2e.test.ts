import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tinyRelease } from '../stack/tiny-release.ts';
import { LayoutLab } from './layout-lab.ts';
import { startTinyService, tinyChain } from './tiny-service.ts';

const TOKENS = { central: 'SECRET-of-the-control-plane', local: 'SECRET-of-the-host' };

describe.skipIf(!hostsAvailable())('a release on a private host, with a checksum list signed by 2 of 3 keys', () => {
  let lab: LayoutLab;
  let gpg: GpgSigner;
  let directory: string;
  let origin: string;
  /** `/central/NAME` and `/local/NAME` each want their own token, and redirect to public storage. */
  const server = createServer(({ url = '', headers }, response) => {
    const [, area = '', name] = url.split('/');
    const isKnown = headers.authorization === `Bearer ${TOKENS[area as keyof typeof TOKENS]}`;
    response.writeHead(isKnown ? 302 : 401, { location: `${lab.artifacts.origin}/${name}` }).end();
  });

  beforeAll(async () => {
    gpg = new GpgSigner();
    directory = mkdtempSync(join(tmpdir(), 'hoodcloud-private-'));
    const file = join(directory, 'credentials.yaml');
    writeFileSync(file, 'download_credentials: []');
    lab = await LayoutLab.open({ env: { HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE: file, TOKEN: TOKENS.central } });
    // The server's address is known only now that the lab has a network.
    await once(server.listen(0, lab.hosts.controlAddress), 'listening');
    origin = `http://${lab.hosts.controlAddress}:${(server.address() as AddressInfo).port}`;
    writeFileSync(file, `download_credentials: [{ url_prefix: "${origin}/central", token: { env: TOKEN } }]`);
    await lab.plane.killRoles('api', 'gateway');
    await lab.plane.startRoles('api', 'gateway');
  });
  afterAll(async () => {
    server.close();
    gpg?.close();
    await lab?.dispose();
    rmSync(directory, { recursive: true, force: true });
  });

  it('is refused with a revoked signer, installed with either credential, and leaves no secret behind', async () => {
    const [ann = '', bob = '', cy = ''] = ['ann', 'bob', 'cy'].map((name) => gpg.key(name));
    const releases = [
      ['v1.1', 'central', [ann, cy]],
      ['v2', 'central', [ann, bob]],
      ['v3', 'local', [bob, ann]],
    ] as const;
    const manifests = releases.map(([version, area, signers]) => {
      const { checksum } = lab.publish(version, tinyRelease(version).content);
      const list = `${checksum.slice('sha256:'.length)}  ${version}\n`;
      lab.artifacts.publish(`${version}.sums`, list);
      lab.artifacts.publish(`${version}.sums.asc`, gpg.signSeparately(list, signers));
      const url = `${origin}/${area}/${version}`;
      const target_signature = { format: 'openpgp', url: `${url}.sums.asc`, checksums_url: `${url}.sums` };
      return [version, { binary_name: 'privd', target_url: url, target_checksum: checksum, target_signature }] as const;
    });
    gpg.revoke(cy);
    const signatures = {
      policy: 'required',
      threshold: 2,
      public_keys: [ann, bob, cy].map((key) => gpg.publicKey(key)),
    };
    const chain = lab.chain('private', { ...tinyChain(['privd']), runtime: { signatures } });
    for (const [version, manifest] of manifests) chain.offer(version, manifest);
    const node = await startTinyService(lab, lab.host, { name: 'privd' });
    await lab.host.writeFile('/etc/release-token', `${TOKENS.local}\n`, 0o600);
    const download_credentials = [{ url_prefix: `${origin}/local`, token: { file: '/etc/release-token' } }];
    await lab.join(lab.host, chain, { components: [node.component], download_credentials });

    const plan = await chain.plan('v2');
    expect(plan.artifact_checks).toMatchObject([{ state: 'reachable' }]);
    const outcomes = [await chain.upgrade('v1.1'), await chain.upgrade('v2'), await chain.upgrade('v3')];
    expect(outcomes.map(({ summary }) => summary)).toEqual([
      expect.stringMatching(`2 trusted keys must sign, but 1 did.*${cy} .* is revoked`),
      expect.stringMatching(/^succeeded/),
      expect.stringMatching(/^succeeded/),
    ]);
    expect(node.starts()).toEqual(['v1 runs', 'v2 runs', 'v3 runs']);

    const onHost = await lab.host.must(
      'sh',
      '-c',
      `journalctl -u ${AGENT_ON_HOST.unit}; find ${AGENT_ON_HOST.stateDir} -type f -exec cat {} +`,
    );
    const events = await lab.api.get('/events?limit=200');
    const commands = await lab.plane.db.selectFrom('agent_commands').select('payload').execute();
    const stored = commands.map(({ payload }) => payload.toString());
    expect(stored.join()).toContain(`${origin}/central/v2`);
    const logs = (['api', 'gateway', 'worker'] as const).map((role) => lab.plane.role(role).log());
    expect(JSON.stringify([plan, outcomes, events, stored, logs, onHost])).not.toContain('SECRET');
  });
});
