import { randomUUID } from 'node:crypto';
import { GithubServer } from '@hoodcloud/testkit/github-server';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { binaryOf, SourceLab, sha256Of } from '../../testing/sources/source-lab.ts';
import { recordAnnouncements } from '../../upcoming/store/announcements.ts';

const BINARY = binaryOf('v2');

let lab: SourceLab;
let archive: Buffer;
beforeAll(async () => {
  lab = await SourceLab.create();
  archive = await packFiles({ 'demo/bin/cometbft': BINARY, 'demo/bin/tool': binaryOf('tool') });
});
afterEach(() => lab.reset());
afterAll(() => lab.dispose());

/** A chain whose governance names a file for the plan v2. */
async function planned(url: string, { checksum = null, status = 'scheduled', optIn = true } = {}): Promise<string> {
  const chain = await lab.addChain({ watch: optIn ? { lookups: true } : {} });
  const draft = { files: [{ platform: 'linux/amd64', url, checksum }] };
  const announcements = [{ key: 'proposal/1', status, plan: 'v2', version: 'v2.0.0', height: 900, draft }];
  const report = { chain, source: 'governance', announcements };
  await lab.api.database.db.transaction().execute((tx) => recordAnnouncements(tx, report));
  return chain;
}

const upgradeOf = async (chain: string) => (await lab.calendar(chain))[0];
const accept = async (chain: string, body: object = {}, query = '') =>
  lab.api.call('POST', `/upcoming-upgrades/${(await upgradeOf(chain)).id}/accept-hash${query}`, body);
const served = (name: string, content: Buffer | string) => lab.github.file(`/${randomUUID()}/${name}`, content);

it('announces what the registry has ahead of the fleet, and fails visibly for a wrong name or file', async () => {
  const binaries = { 'linux/amd64': `https://example.invalid/demod?checksum=${sha256Of(BINARY).slice(7)}` };
  const versions = [
    { name: 'v1', tag: 'v1.0.0' },
    { name: 'v2', tag: 'v2.0.0', height: 900, binaries },
  ];
  lab.github.file('/registry/demo/chain.json', '{"codebase":{"recommended_version":"v1.0.0"}}');
  lab.github.file('/registry/demo/versions.json', JSON.stringify({ versions }));
  const chain = await lab.addChain({ watch: { registry: { name: 'demo' } } });
  const misnamed = await lab.addChain({ watch: { registry: { name: 'typo' } } });
  await lab.poll();
  const draft = { source: 'registry', usable: true, files: [{ checksum: sha256Of(BINARY) }] };
  expect(await lab.calendar(chain)).toMatchObject([{ plan: 'v2', height: 900, state: 'scheduled', draft }]);
  expect((await lab.status(misnamed))?.error).toContain('typo/chain.json does not exist');

  lab.github.file('/registry/demo/versions.json', '<html>');
  await lab.writeProfile(misnamed, { watch: {} });
  await lab.poll();
  expect((await lab.status(chain))?.error).toContain('is not a versions.json');
  expect([(await upgradeOf(chain)).state, await lab.status(misnamed)]).toEqual(['scheduled', undefined]);
});

it("finds a missing checksum in the release or beside the file, and an archive's binary, once", async () => {
  lab.github.release('org/demo', { tag: 'v2.0.0', assets: { 'demo.tar.gz': archive } });
  const inRelease = await planned(`${lab.github.origin}/org/demo/releases/download/v2.0.0/demo.tar.gz`);
  lab.github.file('/files/demod.sha256', sha256Of(BINARY).slice(7));
  const beside = await planned(lab.github.file('/files/demod', BINARY));
  const wrong = await planned(served('demo.tar.gz', archive), { checksum: sha256Of(BINARY) });
  const requests = await lab.poll();
  const files = [{ checksum: sha256Of(archive), member: 'demo/bin/cometbft', accepted_by: null }];
  expect(await upgradeOf(inRelease)).toMatchObject({ state: 'scheduled', draft: { files, changed: false } });
  expect((await upgradeOf(beside)).draft).toMatchObject({ usable: true, files: [{ checksum: sha256Of(BINARY) }] });
  expect((await upgradeOf(wrong)).problems[0]).toMatchObject({ code: 'checksum_differs', stops: true });
  expect(requests.filter(({ path, authorization }) => authorization && !path.startsWith('/api/'))).toEqual([]);
  expect(await lab.poll()).toEqual([]);
  expect(await accept(beside)).toMatchObject({ status: 409, body: { code: 'nothing_to_accept' } });
});

it('requests nothing for a proposal that has not passed, or for a chain that has not opted in', async () => {
  await planned(served('demod', BINARY), { status: 'proposed' });
  await planned(served('demod', BINARY), { optIn: false });
  expect(await lab.poll()).toEqual([]);
});

it('lets a person accept the hash of one download, and records who did', async () => {
  const url = served('demo.tar.gz', archive);
  const chain = await planned(url);
  expect((await lab.poll()).map(({ path }) => path)).not.toContain(new URL(url).pathname);
  const { db } = lab.api.database;
  const audit = () => db.selectFrom('events').selectAll().where('kind', '=', 'download_hash_accepted').execute();
  const files = [{ checksum: sha256Of(archive), member: 'demo/bin/cometbft', accepted_by: 'key:test' }];

  expect(await accept(chain, {}, '?dry_run=true')).toMatchObject({ status: 200, body: { draft: { files } } });
  const refused = await accept(chain, { checksums: { 'linux/amd64': sha256Of(BINARY) } });
  expect(refused).toMatchObject({ status: 409, body: { code: 'hash_differs' } });
  expect([(await upgradeOf(chain)).state, await audit()]).toEqual(['needs_binary', []]);

  await accept(chain, { checksums: { 'linux/amd64': sha256Of(archive) }, reason: 'Confirmed' });
  await lab.poll();
  expect(await upgradeOf(chain)).toMatchObject({ state: 'scheduled', draft: { files, usable: true } });
  expect(await audit()).toMatchObject([
    { actor: 'key:test', data: { url, checksum: sha256Of(archive), reason: 'Confirmed' } },
  ]);
});

it('accepts no hash of a web page, and sends nothing to a private address that a proposal names', async () => {
  const inside = await GithubServer.listen();
  onTestFinished(() => inside.close());
  const page = await planned(served('demod', '<html>Sign in</html>'));
  const internal = await planned(inside.file('/demod', BINARY).replace('http:', 'https:'));
  await lab.poll();
  const refusal = (why: string) => ({ status: 409, body: { detail: expect.stringContaining(why) } });
  expect(await accept(page)).toMatchObject(refusal('not a binary'));
  expect(await accept(internal)).toMatchObject(refusal('inside a private network'));
});

it('reads an uploaded archive and checks its uploaded signature, without an opt-in or a request', async () => {
  const [ours, stranger] = [manifestSigner(), manifestSigner()];
  const announced = async (signer: typeof ours): Promise<string> => {
    const chain = await lab.addChain({ watch: {} });
    const runtime = { runtime: { type: 'process' }, signatures: { policy: 'required', public_keys: [ours.publicKey] } };
    await lab.api.writeConfig(`${chain}/runtime.yaml`, JSON.stringify(runtime));
    const upload = async (name: string, content: Buffer) =>
      (await lab.api.call('PUT', `/chains/${chain}/uploads/${sha256Of(content).slice(7)}/${name}`, content)).body;
    const { url, checksum } = await upload('demo.tar.gz', archive);
    const signature = {
      format: 'minisign',
      url: (await upload('demo.minisig', Buffer.from(signer.sign(archive)))).url,
    };
    const artifacts = { 'linux/amd64': { url, checksum, signature } };
    await lab.api.call('PUT', `/chains/${chain}/announcements/v2`, { version: 'v2.0.0', artifacts });
    return chain;
  };
  const [good, forged] = [await announced(ours), await announced(stranger)];
  expect(await lab.poll()).toEqual([]);
  expect((await upgradeOf(good)).draft).toMatchObject({ usable: true, files: [{ member: 'demo/bin/cometbft' }] });
  expect((await upgradeOf(forged)).problems).toContainEqual(
    expect.objectContaining({ code: 'signature_invalid', stops: true }),
  );
});
