import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { UploadView } from '@hoodcloud/contracts/http/stored-manifests';
import { MAX_STORED_BYTES } from '@hoodcloud/domain/release/stored-file';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { packFiles } from '@hoodcloud/testkit/release-files';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

const AMD64 = { agent_capabilities: ['uploads', 'openpgp', 'release_layouts'] };
const ARM64 = { ...AMD64, platform: 'linux/arm64' };
const BUILD = elf('built here');

const root = mkdtempSync(join(tmpdir(), 'hoodcloud-builds-'));
let rig: UpgradeRig;
let folder: string;

beforeAll(async () => {
  rig = await UpgradeRig.open();
});
afterAll(async () => {
  await rig.dispose();
  rmSync(root, { recursive: true });
});
beforeEach(async () => {
  folder = mkdtempSync(join(root, 'case-'));
  await rig.api.database.db.deleteFrom('stored_files').execute();
});

function file(name: string, content: Buffer | string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}
const urlOf = (name: string, content: Buffer | string) => `hoodcloud://uploads/${sha256(content)}/${name}`;
const upgrade = (chain: string, ...more: string[]) => rig.hoodctl(['upgrade', chain, 'v2', ...more]);
const refusal = (message: string, code = 1) => ({ code, err: expect.stringContaining(message) });
const uploads = async (): Promise<UploadView[]> =>
  JSON.parse((await rig.hoodctl(['upload', 'list', '--output', 'json'])).out);
const artifactsOf = async (chain: string) => (await rig.manifests(chain))[0]?.upgrade?.artifacts;

describe('hoodctl upgrade --file', () => {
  it('refuses a file that a node runs as another version, also when it is repeated from the stored manifest', async () => {
    const chain = await rig.chain({ nodes: [AMD64] });
    await rig.api.database.pool.query(
      `insert into node_config_state (node_id, binary_name, binary_version, binary_checksum)
       select id, 'cometbft', 'v1', $2 from nodes where chain_profile_id = $1
       on conflict (node_id, binary_name) do update set binary_version = 'v1', binary_checksum = $2`,
      [chain, `sha256:${sha256(BUILD)}`],
    );
    const refused = { code: 1, out: expect.stringContaining('this file is known as v1, not v2') };
    expect(await upgrade(chain, '--file', file('cometbft', BUILD), '--yes', '--no-watch')).toMatchObject(refused);
    expect(await upgrade(chain, '--yes', '--no-watch')).toMatchObject(refused);
  });

  it("reads each file's platform and binary, and does not send a file twice", async () => {
    const chain = await rig.chain({ nodes: [AMD64, ARM64] });
    const archive = await packFiles({ 'bin/cometbft': elf('other', 'arm64'), 'bin/tool': elf('tool') });
    const words = ['--file', file('a.tar.gz', archive), '--file', file('cometbft', BUILD)];
    expect(await upgrade(chain, ...words)).toMatchObject({
      code: 4,
      err: expect.stringMatching(/Uploading .*\(\d+ bytes\)/),
    });
    expect(await artifactsOf(chain)).toMatchObject({
      'linux/amd64': { url: urlOf('cometbft', BUILD), checksum: `sha256:${sha256(BUILD)}` },
      'linux/arm64': { url: urlOf('a.tar.gz', archive), member: 'bin/cometbft' },
    });
    expect(await upgrade(chain, ...words)).toMatchObject({ code: 4, err: expect.not.stringContaining('Uploading') });
  });

  it('carries a fork, and with --out writes a manifest for the uploaded file', async () => {
    const chain = await rig.chain({ nodes: [AMD64] });
    const out = join(folder, 'v2.yaml');
    const fork = ['--fork-height', '900', '--fork-plan', 'v2'];
    expect((await upgrade(chain, '--file', file('cometbft', BUILD), ...fork, '--out', out)).code).toBe(0);
    expect(readFileSync(out, 'utf8')).toMatch(/hoodcloud:\/\/uploads\/.*height: 900/s);
    expect(await uploads()).toMatchObject([{ url: urlOf('cometbft', BUILD) }]);
  });

  it('does not take a rollout of an earlier build of the version for this one', async () => {
    const chain = await rig.chain({ nodes: [AMD64] });
    const run = (content: Buffer) => upgrade(chain, '--file', file('cometbft', content), '--yes', '--no-watch');
    expect([(await run(BUILD)).code, (await run(BUILD)).code]).toEqual([0, 0]);
    expect(await run(elf('rebuilt'))).toMatchObject(refusal('another build'));
  });

  it('does not say that nodes run a build because they run its version', async () => {
    const chain = await rig.chain({ nodes: [{ ...AMD64, version: 'v2' }] });
    const { code, out } = await upgrade(chain, '--file', file('cometbft', BUILD));
    expect(out).not.toContain('Nothing to do');
    expect(code).not.toBe(0);
  });

  it('uploads nothing that does not fit the nodes', async () => {
    const [chain, mixed] = [await rig.chain({ nodes: [AMD64] }), await rig.chain({ nodes: [AMD64, ARM64] })];
    const good = file('cometbft', BUILD);
    const huge = file('huge', '');
    truncateSync(huge, MAX_STORED_BYTES + 1);
    const cases: [words: string[], message: string, code?: number][] = [
      [[file('arm', elf('x', 'arm64'))], 'is built for linux/arm64, but the nodes run on linux/amd64'],
      [[file('mac', Buffer.from('cffaedfe0c000001', 'hex'))], 'is built for darwin'],
      [[`linux/arm64=${good}`], 'is built for linux/amd64, not for linux/arm64'],
      [[file('page', '<html>')], 'is not a binary'],
      [[file('b.tar.gz', await packFiles({ other: BUILD }))], '--member'],
      [[good, '--file', file('second', elf('second'))], 'are both for linux/amd64', 2],
      [[good, '--checksum', '0'.repeat(64)], '--checksum says'],
      [[join(folder, 'missing')], 'There is no file', 2],
      [[folder], 'is not a file', 2],
      [[file('empty', '')], 'is empty', 2],
      [[huge], 'the limit is 1.0 GB', 2],
    ];
    for (const [words, message, code] of cases) {
      expect(await upgrade(chain, '--file', ...words)).toMatchObject(refusal(message, code));
    }
    expect(await upgrade(mixed, '--file', good)).toMatchObject(refusal('Some nodes run on linux/arm64'));
    expect(await uploads()).toEqual([]);
  });

  it("requires a signature by the chain's key, beside the file or named", async () => {
    const [ours, stranger] = [manifestSigner(), manifestSigner()];
    const runtime = { signatures: { policy: 'required', public_keys: [ours.publicKey] } };
    const chain = await rig.chain({ nodes: [AMD64], runtime });
    const path = file('cometbft', BUILD);
    expect(await upgrade(chain, '--file', path)).toMatchObject(refusal('must be signed'));
    file('cometbft.minisig', stranger.sign(BUILD));
    expect(await upgrade(chain, '--file', path)).toMatchObject(refusal('is refused'));
    expect(await uploads()).toEqual([]);
    const signature = ours.sign(BUILD);
    expect((await upgrade(chain, '--file', path, '--signature', file('ours.minisig', signature))).code).toBe(4);
    expect(await artifactsOf(chain)).toMatchObject({
      'linux/amd64': { signature: { format: 'minisign', url: urlOf('ours.minisig', signature) } },
    });
  });

  it('is refused by the control plane when the signature check is skipped', async () => {
    const runtime = { signatures: { policy: 'required', public_keys: [manifestSigner().publicKey] } };
    const chain = await rig.chain({ nodes: [AMD64], runtime });
    const run = await upgrade(chain, '--file', file('cometbft', BUILD), '--skip-signature', '--yes');
    expect([run.code, run.out + run.err]).toEqual([1, expect.stringContaining('requires signatures')]);
    expect(await rig.rollouts(chain)).toEqual([]);
  });

  it('uploads a signed checksum list with its signature', async () => {
    const gpg = new GpgSigner();
    try {
      const key = gpg.key('builder');
      const runtime = { signatures: { policy: 'required', public_keys: [gpg.publicKey(key)] } };
      const chain = await rig.chain({ nodes: [AMD64], runtime });
      const sums = `${sha256(BUILD)}  cometbft\n`;
      file('SHA256SUMS', sums);
      const signature = file('SHA256SUMS.asc', gpg.sign(sums, [key]));
      expect((await upgrade(chain, '--file', file('cometbft', BUILD), '--signature', signature)).code).toBe(4);
      expect((await artifactsOf(chain))?.['linux/amd64']?.signature?.checksums_url).toBe(urlOf('SHA256SUMS', sums));
    } finally {
      gpg.close();
    }
  });

  it('takes the files that belong to the binary from beside it', async () => {
    const releases = { github: 'o/r', files: [{ path: 'worker', assets: { 'linux/amd64': 'worker' } }] };
    const chain = await rig.chain({ nodes: [AMD64], binary: { releases } });
    const path = file('cometbft', BUILD);
    expect(await upgrade(chain, '--file', path)).toMatchObject(refusal('always installed together with worker'));
    file('worker', elf('worker'));
    expect((await upgrade(chain, '--file', path)).code).toBe(4);
    expect((await uploads()).map(({ name, needed_by }) => [name, needed_by.length > 0])).toEqual([
      ['worker', true],
      ['cometbft', true],
    ]);
  });
});

describe('hoodctl upcoming announce --file', () => {
  const announce = (chain: string, ...more: string[]) =>
    rig.hoodctl(['upcoming', 'announce', chain, 'v2', '--output', 'json', ...more]);

  it('uploads the build and drafts a manifest with it', async () => {
    const chain = await rig.chain({ nodes: [AMD64] });
    const archive = await packFiles({ cometbft: BUILD });
    const path = file('build.tar.gz', archive);
    expect((await announce(chain, '--file', path, '--dry-run')).code).toBe(0);
    expect(await uploads()).toEqual([]);
    const { draft } = JSON.parse((await announce(chain, '--file', path)).out);
    expect(draft).toMatchObject({ usable: true, files: [{ url: urlOf('build.tar.gz', archive), member: 'cometbft' }] });
  });

  it('refuses a build that no node can run', async () => {
    const chain = await rig.chain({ nodes: [AMD64] });
    const run = await rig.hoodctl(['upcoming', 'announce', chain, 'v2', '--file', file('arm', elf('x', 'arm64'))]);
    expect(run).toMatchObject(refusal('the nodes run on linux/amd64'));
  });
});

describe('hoodctl upload', () => {
  it('adds, lists and removes a file', async () => {
    const chain = await rig.chain();
    const content = elf('in no manifest');
    const added = await rig.hoodctl(['upload', 'add', chain, file('cometbft', content)]);
    expect(added.out).toContain(urlOf('cometbft', content));
    expect((await rig.hoodctl(['upload', 'list'])).out).toMatch(/cometbft .* until /);
    expect(await rig.hoodctl(['upload', 'remove', sha256(content).slice(0, 8)])).toMatchObject({ code: 0 });
    expect(await uploads()).toEqual([]);
  });

  it('shows a refusal that arrives while a large file is being sent', async () => {
    const run = await rig.hoodctl(['upload', 'add', 'nowhere', file('large', randomBytes(30_000_000))]);
    expect(run.err).toContain('There is no chain nowhere');
  });
});
