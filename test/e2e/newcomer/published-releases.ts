import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import type { GithubServer } from '@hoodcloud/testkit/github-server';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';

export const LITECOIN_VERSION = '0.21.99';

const sums = (name: string, content: Buffer): string =>
  `${createHash('sha256').update(content).digest('hex')}  ${name}\n`;

/**
 * Publishes each client's next release as its project does. The SDK chain's is on GitHub; the other two are at their
 * presets' addresses, below the server as a mirror.
 * @returns the public key that signed them
 */
export async function publishReleases(server: GithubServer): Promise<string> {
  const gpg = new GpgSigner();
  try {
    const key = gpg.key('builder');
    const forkd = await readFile((await ensureSdkReleases(['v2'])).v2.path);
    const assets = { 'forkd-v2-linux-amd64': forkd, 'SHA256SUMS-v2.txt': sums('forkd-v2-linux-amd64', forkd) };
    server.release('example/forkd', { tag: 'v2', assets, digests: false });

    const stem = 'geth-linux-amd64-1.17.10-0123abcd';
    const geth = await readFile((await ensureGethReleases())['v1.17.10'].path);
    const gethArchive = await packFiles({ [`${stem}/geth`]: geth, [`${stem}/COPYING`]: 'GPL' });
    server.release('ethereum/go-ethereum', { tag: 'v1.17.10', commit: '0123abcd'.repeat(5) });
    server.file(`/gethstore.blob.core.windows.net/builds/${stem}.tar.gz`, gethArchive);
    server.file(`/gethstore.blob.core.windows.net/builds/${stem}.tar.gz.asc`, gpg.sign(gethArchive, [key]));

    const litecoin = `litecoin-${LITECOIN_VERSION}`;
    const name = `${litecoin}-x86_64-linux-gnu.tar.gz`;
    const archive = await packFiles({ [`${litecoin}/bin/litecoind`]: await litecoindBuild('v2') });
    server.file(`/download.litecoin.org/${litecoin}/linux/${name}`, archive);
    server.file(
      `/download.litecoin.org/${litecoin}/SHA256SUMS.asc`,
      gpg.sign(sums(name, archive), [key], ['--clearsign']),
    );
    return gpg.publicKey(key);
  } finally {
    gpg.close();
  }
}
