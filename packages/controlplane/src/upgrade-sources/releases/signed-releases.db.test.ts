import { randomUUID } from 'node:crypto';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { binaryOf, SourceLab, sha256Of } from '../../testing/sources/source-lab.ts';

let lab: SourceLab;
let gpg: GpgSigner;
let project: string;
let stranger: string;
let repository: string;
beforeAll(async () => {
  lab = await SourceLab.create();
  gpg = new GpgSigner();
  [project, stranger] = [gpg.key('project'), gpg.key('stranger')];
  lab.github.file('/keys', gpg.publicKey(project, stranger));
});
beforeEach(() => {
  repository = `org/${randomUUID()}`;
});
afterEach(() => lab.reset());
afterAll(async () => {
  gpg.close();
  await lab.dispose();
});

/** As geth publishes: on a host of its own, named after the commit, with a signature and no checksum. */
function likeGeth(fingerprints: readonly string[] | undefined, keyPath = '/keys') {
  const { origin } = lab.github;
  const releases = {
    github: repository,
    base_url: `${origin}/store/${repository}`,
    assets: { 'linux/amd64': 'node-{version}-{commit8}.tar.gz' },
    member: '{stem}/cometbft',
    signature: { format: 'openpgp', file: '{asset}.asc', covers: 'asset', fingerprints, key_url: origin + keyPath },
  };
  return { watch: { releases: {} }, binary: { releases } };
}

async function publish(version: string, signer: string | null): Promise<Buffer> {
  const stem = `node-${version}-cccccccc`;
  const archive = await packFiles({ [`${stem}/cometbft`]: binaryOf(version) });
  lab.github.release(repository, { tag: `v${version}`, commit: 'c'.repeat(40) });
  lab.github.file(`/store/${repository}/${stem}.tar.gz`, archive);
  if (signer) lab.github.file(`/store/${repository}/${stem}.tar.gz.asc`, gpg.sign(archive, [signer]));
  return archive;
}

const newest = async (chain: string) => (await lab.calendar(chain)).at(-1);

it('takes the checksum from a signature by the pinned key, and then costs one request a poll', async () => {
  for (let build = 0; build < 150; build += 1) lab.github.release(repository, { tag: `nightly-${build}` });
  for (const version of ['1.0.1', '1.0.2']) await publish(version, project);
  const archive = await publish('1.0.3', project);
  const chain = await lab.addChain(likeGeth([project]));
  const downloads = (await lab.poll()).filter(({ path }) => path.endsWith('.tar.gz'));
  expect(downloads).toMatchObject([{ path: expect.stringContaining('1.0.3') }]);
  const files = [{ checksum: sha256Of(archive), member: 'node-1.0.3-cccccccc/cometbft', accepted_by: null }];
  expect(await newest(chain)).toMatchObject({ state: 'ready', problems: [], draft: { files, usable: true } });

  expect(await lab.poll()).toMatchObject([{ status: 304 }]);
  lab.restart();
  expect((await lab.poll()).filter(({ path }) => !path.includes('/releases?'))).toEqual([]);
});

it('asks GitHub nothing more while it waits for a signature on another host', async () => {
  const archive = await publish('1.0.1', null);
  const chain = await lab.addChain(likeGeth([project]));
  await lab.poll();
  expect((await newest(chain))?.problems[0]).toMatchObject({ code: 'signature_missing', stops: true });
  lab.github.file(`/store/${repository}/node-1.0.1-cccccccc.tar.gz.asc`, gpg.sign(archive, [project]));
  expect((await lab.poll()).filter(({ path }) => path.startsWith('/api/'))).toMatchObject([{ status: 304 }]);
  expect((await newest(chain))?.state).toBe('ready');
});

it('stops a draft that another key has signed, and checks it again whenever the pinned keys change', async () => {
  await publish('1.0.1', stranger);
  const chain = await lab.addChain(likeGeth([project]));
  const outcome = async (fingerprints: string[] | undefined) => {
    await lab.writeProfile(chain, likeGeth(fingerprints));
    await lab.poll();
    const upgrade = await newest(chain);
    return [upgrade?.draft?.usable, upgrade?.problems.find(({ message }) => message.includes(stranger))?.code];
  };
  expect(await outcome([project])).toEqual([false, 'signature_invalid']);
  expect(await outcome([project, stranger])).toEqual([true, undefined]);
  expect(await outcome(undefined)).toEqual([false, 'key_not_pinned']);
});

it('downloads nothing while the key cannot be fetched, and verifies the draft once it can', async () => {
  await publish('1.0.1', project);
  const chain = await lab.addChain(likeGeth([project], '/late-key'));
  expect((await lab.poll()).filter(({ path }) => path.endsWith('.tar.gz'))).toEqual([]);
  expect((await newest(chain))?.problems).toContainEqual(expect.objectContaining({ code: 'signature_unchecked' }));
  lab.github.file('/late-key', gpg.publicKey(project));
  await lab.poll();
  expect(await newest(chain)).toMatchObject({ state: 'ready', problems: [] });
});
