import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { PRESETS } from '@hoodcloud/contracts/presets/presets';
import { ArtifactKind, ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { upsertComponents } from '@hoodcloud/controlplane/health/component-store';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

const folder = mkdtempSync(join(tmpdir(), 'presets-'));
let rig: UpgradeRig;
let gpg: GpgSigner;
let project: string;
beforeAll(async () => {
  rig = await UpgradeRig.open();
  gpg = new GpgSigner();
  project = gpg.key('project');
});
afterAll(async () => {
  gpg.close();
  rmSync(folder, { recursive: true });
  await rig.dispose();
});

const refusal = (message: string) => ({ code: 1, err: expect.stringContaining(message) });
const mirror = (url: string, content: Buffer | string) => rig.github.file(url.replace('https:/', ''), content);

it("verifies an archive from the project's own host with the checksums of its GitHub release", async () => {
  const { releases } = PRESETS.teku;
  const chain = await rig.chain({ binary: { releases } });
  const name = 'teku-26.8.0.tar.gz';
  const archive = await packFiles({ 'teku-26.8.0/bin/teku': '#!/bin/sh\n' });
  const assets = { [name]: archive, [`${name}.sha256`]: `${sha256(archive)}  ${name}\n` };
  rig.github.release('Consensys/teku', { tag: '26.8.0', assets });
  const url = `${releases.base_url?.replace('{version}', '26.8.0')}/${name}`;
  const served = mirror(url, await packFiles({ 'teku-26.8.0/bin/teku': '#!/bin/sh\n# other\n' }));
  for (const named of [[], ['--url', served]]) {
    const run = await rig.hoodctl(['upgrade', chain, '26.8.0', '--accept-checksum', ...named]);
    expect(run).toMatchObject(refusal(`${name}.sha256 says sha256:${sha256(archive)}`));
  }
  mirror(url, archive);
  expect((await rig.hoodctl(['upgrade', chain, '26.8.0'])).err).toMatch(/matches teku.*sha256\.\n.*GitHub's digest/);
  expect((await rig.manifests(chain))[0]?.upgrade?.artifacts).toMatchObject({ 'linux/amd64': { url: served } });
});

it("verifies Monero's archive by the signed list on another host, which has only the newest release", async () => {
  const chain = await rig.chain({ binary: { releases: PRESETS.monero.releases } });
  const publish = async (version: string) => {
    const name = `monero-linux-x64-${version}.tar.bz2`;
    const archive = await packFiles({ [`monero-x86_64-linux-gnu-${version}/monerod`]: elf(version) }, 'tar.bz2');
    const list = gpg.sign(`## CLI\n${sha256(archive)}  ${name}\n`, [project], ['--clearsign']);
    rig.github.release('monero-project/monero', { tag: version });
    mirror(`https://downloads.getmonero.org/cli/${name}`, archive);
    mirror('https://www.getmonero.org/downloads/hashes.txt', list);
    return sha256(archive);
  };
  const older = await publish('v0.18.5.0');
  await publish('v0.18.5.1');
  const key = join(folder, 'monero.asc');
  writeFileSync(key, gpg.publicKey(project));
  const upgrade = (...words: string[]) => rig.hoodctl(['upgrade', chain, ...words]);

  expect((await upgrade('v0.18.5.1', '--key', key)).err).toContain('The signature is valid');
  expect(await upgrade('v0.18.5.0', '--key', key, '--checksum', older)).toMatchObject(refusal('v0.18.5.0.tar.bz2'));
  expect(await upgrade('v0.18.5.0', '--checksum', older, '--skip-signature')).toMatchObject({ code: 4 });
});

it('checks a signature with a key that is not pinned, and asks whether that key is right', async () => {
  const { releases } = PRESETS.avalanchego;
  const chain = await rig.chain({ binary: { releases } });
  const name = 'avalanchego-linux-amd64-v1.14.2.tar.gz';
  const archive = await packFiles({ 'avalanchego-v1.14.2/avalanchego': elf('1.14.2') });
  rig.github.release('ava-labs/avalanchego', { tag: 'v1.14.2', assets: { [name]: archive, [`${name}.sig`]: 'text' } });
  const argv = ['upgrade', chain, 'v1.14.2', '--replace'];
  expect(await rig.hoodctl(argv)).toMatchObject(refusal('The signing key of the project was not found'));
  mirror(releases.signature?.key_url ?? '', gpg.publicKey(project));
  expect(await rig.hoodctl(argv, ['y'])).toMatchObject(refusal('neither a detached OpenPGP signature'));

  rig.github.edit('ava-labs/avalanchego', {
    tag: 'v1.14.2',
    assets: { [`${name}.sig`]: gpg.sign(archive, [project]) },
  });
  expect(await rig.hoodctl([...argv, '--yes', '--accept-checksum'])).toMatchObject(refusal(`by the key ${project}`));
  expect(await rig.hoodctl([...argv, '--key', 'A'.repeat(40)])).toMatchObject(refusal('AAAA was not found'));
  expect(await rig.manifests(chain)).toEqual([]);
  expect((await rig.hoodctl(argv, ['y', 'n'])).err).toContain(`The key ${project}, which is not pinned, was accepted`);
  expect((await rig.hoodctl([...argv, '--key', project])).err).toContain('The signature is valid, by a key from --key');
});

it("holds a project's file to its pinned key in upgrade --url and in import --verify, but not another file", async () => {
  const name = 'lighthouse-v8.0.1-x86_64-unknown-linux-gnu.tar.gz';
  const archive = await packFiles({ lighthouse: elf('8') });
  const assets = { [name]: archive, [`${name}.asc`]: gpg.sign(archive, [project]) };
  rig.github.release('sigp/lighthouse', { tag: 'v8.0.1', assets });
  rig.github.file('/keyserver.ubuntu.com/pks/lookup', gpg.publicKey(project));
  const unknownKey = `The signing key ${PRESETS.lighthouse.releases.signature?.fingerprints} was not found`;
  const chain = await rig.chain({ binary: { releases: PRESETS.lighthouse.releases } });
  const upgrade = (url: string) =>
    rig.hoodctl(['upgrade', chain, 'v8.0.1', '--url', url, '--checksum', sha256(archive)]);
  const url = `${rig.github.origin}/sigp/lighthouse/releases/download/v8.0.1/${name}`;
  expect(await upgrade(url)).toMatchObject(refusal(unknownKey));
  expect((await upgrade(rig.github.file('/own/build.tar.gz', archive))).code).toBe(4);

  const file = join(folder, 'release.json');
  const answer = await fetch(`${rig.github.apiUrl}/repos/sigp/lighthouse/releases/tags/v8.0.1`);
  writeFileSync(file, await answer.text());
  const names = ['--chain', 'c', '--type', 'full', '--binary', 'lighthouse', '--member', 'lighthouse'];
  const imported = await rig.hoodctl(['import', 'github-release', '--release-json', file, '--verify', ...names]);
  expect(imported.err).toMatch(new RegExp(`${unknownKey}.*\\(signature_unchecked\\)`));
});

it('downgrades only to a version that was named, never to "latest"', async () => {
  const chain = await rig.chain();
  rig.github.release(`o/${chain}`, { tag: 'v0.9.0', assets: { 'cometbft-linux-amd64': elf(chain) } });
  const upgrade = (version: string) => rig.hoodctl(['upgrade', chain, version, '--yes', '--no-watch']);
  const { code, out, err } = await upgrade('latest');
  expect([code, out + err]).toEqual([1, expect.stringContaining('v0.9.0, is older than what some nodes run')]);
  expect(await upgrade('v0.9.0')).toMatchObject({ code: 0 });
});

it.each(['1.0', 'v1.0.0'])('sees that nodes run %s of a project that publishes two numbers', async (version) => {
  const chain = await rig.chain({ binary: { releases: { versions: { two_numbers_from: 1 } } } });
  expect((await rig.hoodctl(['upgrade', chain, version])).out).toContain('Nothing to do');
});

it('looks for the next image where the containers got theirs, also after an upgrade has dropped the tag', async () => {
  const chain = await rig.chain();
  const { db } = rig.api.database;
  const node = await db
    .selectFrom('nodes')
    .select('id')
    .where('chain_profile_id', '=', chain)
    .executeTakeFirstOrThrow();
  const name = `${new URL(rig.github.origin).host}/org/node`;
  const container = { binaryName: 'cometbft', runtimeType: RuntimeType.DOCKER, artifactKind: ArtifactKind.IMAGE };
  for (const image of [`${name}:0.9.0-alpine`, `${name}@sha256:${'a'.repeat(64)}`]) {
    await upsertComponents(db, [
      { nodeId: node.id, components: [create(ComponentReportSchema, { ...container, image })] },
    ]);
  }
  const manifest = Buffer.from('{"schemaVersion":2}');
  rig.github.file('/v2/org/node/manifests/2.0.0-alpine', manifest);
  const { err } = await rig.hoodctl(['upgrade', chain, 'v2.0.0', '--allow-http']);
  expect(err).toContain(`${name}@sha256:${sha256(manifest)}`);
});
