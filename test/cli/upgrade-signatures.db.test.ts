import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

const BUILD = elf('signed');

let rig: UpgradeRig;
let gpg: GpgSigner;
let publisher: string;
let stranger: string;
beforeAll(async () => {
  rig = await UpgradeRig.open();
  gpg = new GpgSigner();
  [publisher, stranger] = [gpg.key('publisher'), gpg.key('stranger')];
});
afterAll(async () => {
  gpg.close();
  await rig.dispose();
});

const upgrade = (chain: string, version: string, ...more: string[]) =>
  rig.hoodctl(['upgrade', chain, version, ...more]);
const refusal = (message: string) => ({ code: 1, err: expect.stringContaining(message) });
const assets = { 'linux/amd64': 'node-{version}' };

describe('hoodctl upgrade and signatures', () => {
  it('trusts only the key that a preset pins, whatever the key server sends with it', async () => {
    const signature = { format: 'openpgp', file: '{asset}.asc', covers: 'asset', fingerprints: [publisher] };
    const releases = {
      base_url: 'https://files.example',
      assets,
      signature: { ...signature, key_url: 'https://keys.example/key' },
    };
    const chain = await rig.chain({ binary: { releases } });
    for (const version of ['2', '3', '4']) rig.github.file(`/files.example/node-${version}`, BUILD);
    rig.github.file('/files.example/node-2.asc', gpg.sign(BUILD, [publisher]));
    rig.github.file('/files.example/node-3.asc', gpg.sign(BUILD, [stranger]));
    expect(await upgrade(chain, '2')).toMatchObject(refusal(`The signing key ${publisher} was not found`));
    rig.github.file('/keys.example/key', gpg.publicKey(publisher, stranger));
    expect(await upgrade(chain, '3', '--accept-checksum')).toMatchObject(refusal('signed by untrusted keys'));
    expect(await upgrade(chain, '4', '--accept-checksum')).toMatchObject(refusal('No signature of node-4'));
    expect(await upgrade(chain, '4', '--skip-signature')).toMatchObject(refusal('--accept-checksum'));
    expect(await upgrade(chain, '2')).toMatchObject({
      code: 4,
      err: expect.stringContaining('The signature is valid'),
    });
    expect(await rig.manifests(chain)).toMatchObject([{ upgrade: { target_version: '2' } }]);
  });

  it("finds a signed list, and requires the chain's number of keys", async () => {
    const signatures = { policy: 'required', threshold: 2, public_keys: [gpg.publicKey(publisher, stranger)] };
    const releases = { base_url: 'https://lists.example/{version}', assets };
    const chain = await rig.chain({ binary: { releases }, runtime: { signatures } });
    const sums = `${sha256(BUILD)}  node-2\n`;
    rig.github.file('/lists.example/2/node-2', BUILD);
    const checksums_url = rig.github.file('/lists.example/2/SHA256SUMS', sums);
    const url = rig.github.file('/lists.example/2/SHA256SUMS.asc', gpg.signSeparately(sums, [publisher]));
    expect(await upgrade(chain, '2')).toMatchObject(refusal('2 trusted keys must sign, but 1 did'));
    rig.github.file('/lists.example/2/SHA256SUMS.asc', gpg.signSeparately(sums, [publisher, stranger]));
    expect((await upgrade(chain, '2')).code).toBe(4);
    const [manifest] = await rig.manifests(chain);
    expect(manifest?.upgrade?.artifacts['linux/amd64']?.signature).toEqual({ format: 'openpgp', url, checksums_url });
  });

  it('checks a minisign signature with --key, and says so when it has no key', async () => {
    const [signer, chain] = [manifestSigner(), await rig.chain()];
    const name = 'cometbft-linux-amd64';
    rig.github.release(`o/${chain}`, {
      tag: 'v2',
      assets: { [name]: BUILD, [`${name}.minisig`]: signer.sign(BUILD.toString()) },
    });
    const key = join(rig.api.configDir, 'publisher.pub');
    await writeFile(key, manifestSigner().publicKey);
    expect(await upgrade(chain, 'v2', '--key', key)).toMatchObject(refusal('which is not a trusted key'));
    expect((await upgrade(chain, 'v2')).err).toContain('signature was not checked');
    await writeFile(key, signer.publicKey);
    expect((await upgrade(chain, 'v2', '--key', key, '--replace')).err).toContain('by a key from --key');
  });
});
