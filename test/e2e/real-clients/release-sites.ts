import { createHash } from 'node:crypto';
import type { GithubServer } from '@hoodcloud/testkit/github-server';
import { packFiles } from '@hoodcloud/testkit/release-files';

/** A stand-in for GitHub, and a mirror of the projects' download sites. */
export interface ReleaseSites {
  readonly server: GithubServer;
  /** Signs with the lab's key. @param how flags of gpg */
  sign(content: Buffer | string, ...how: string[]): Buffer;
}

/** Publishes a binary under the names, and in the formats, that its project uses. The version has no `v`. */
export type Publish = (sites: ReleaseSites, version: string, binary: Buffer) => Promise<void>;

export function sha256(content: Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}

export const publishForkd: Publish = async ({ server }, version, binary) => {
  server.release('example/forkd', { tag: `v${version}`, assets: { [`forkd-v${version}-linux-amd64`]: binary } });
};

export const publishCometbft: Publish = async ({ server }, version, binary) => {
  const name = `cometbft_${version}_linux_amd64.tar.gz`;
  const archive = await packFiles({ cometbft: binary, LICENSE: 'Apache' });
  const assets = { [name]: archive, [`SHA256SUMS-${version}.txt`]: `${sha256(archive)}  ${name}\n` };
  server.release('cometbft/cometbft', { tag: `v${version}`, assets, digests: false });
};

export const publishGeth: Publish = async ({ server, sign }, version, binary) => {
  const stem = `geth-linux-amd64-${version}-0123abcd`;
  const archive = await packFiles({ [`${stem}/geth`]: binary, [`${stem}/COPYING`]: 'GPL' });
  server.release('ethereum/go-ethereum', { tag: `v${version}`, commit: '0123abcd'.repeat(5) });
  server.file(`/gethstore.blob.core.windows.net/builds/${stem}.tar.gz`, archive);
  server.file(`/gethstore.blob.core.windows.net/builds/${stem}.tar.gz.asc`, sign(archive, '--armor', '--detach-sign'));
};

export const publishLitecoin: Publish = async ({ server, sign }, version, binary) => {
  const name = `litecoin-${version}-x86_64-linux-gnu.tar.gz`;
  const archive = await packFiles({ [`litecoin-${version}/bin/litecoind`]: binary });
  const directory = `/download.litecoin.org/litecoin-${version}`;
  server.release('litecoin-project/litecoin', { tag: `v${version}` });
  server.file(`${directory}/linux/${name}`, archive);
  server.file(`${directory}/SHA256SUMS.asc`, sign(`${sha256(archive)}  ${name}\n`, '--clearsign'));
};

export const publishMonero: Publish = async ({ server, sign }, version, binary) => {
  const name = `monero-linux-x64-v${version}.tar.bz2`;
  const top = `monero-x86_64-linux-gnu-v${version}`;
  const files = { [`${top}/monerod`]: binary, [`${top}/monero-wallet-cli`]: '#!/bin/sh\n' };
  const archive = await packFiles(files, 'tar.bz2');
  server.release('monero-project/monero', { tag: `v${version}` });
  server.file(`/downloads.getmonero.org/cli/${name}`, archive);
  server.file(
    '/www.getmonero.org/downloads/hashes.txt',
    sign(`## CLI\n${sha256(archive)}  ${name}\n#\n`, '--clearsign'),
  );
};

export const publishAvalanchego: Publish = async ({ server, sign }, version, binary) => {
  const name = `avalanchego-linux-amd64-v${version}.tar.gz`;
  const archive = await packFiles({ [`avalanchego-v${version}/avalanchego`]: binary });
  const assets = { [name]: archive, [`${name}.sig`]: sign(archive, '--detach-sign') };
  server.release('ava-labs/avalanchego', { tag: `v${version}`, assets });
};

export const publishLodestar: Publish = async ({ server }, version, binary) => {
  const assets = { [`lodestar-v${version}-linux-amd64.tar.gz`]: await packFiles({ lodestar: binary }) };
  server.release('ChainSafe/lodestar', { tag: `v${version}`, assets });
};
