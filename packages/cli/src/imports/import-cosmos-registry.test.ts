import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';

const SUM = 'ab'.repeat(32);
const OTHER = 'cd'.repeat(32);
const at = (tag: string, name: string, query = '') => `https://releases.test/${tag}/${name}${query}`;

/** A synthetic file in the registry's format, with defects that occur in the real files. */
const VERSIONS = {
  chain_name: 'demo',
  versions: [
    {
      name: 'v10',
      tag: 'v10.0.2',
      height: 15_816_200,
      binaries: {
        'linux/amd64': at('v10.0.2', 'demod-linux-amd64', `?checksum=sha256:${SUM}`),
        'linux/arm64': at('v10.0.2', 'demod-linux-arm64', `?checksum=sha256:${OTHER}`),
        'darwin/arm64': at('v10.0.2', 'demod-darwin-arm64', `?checksum=sha256:${SUM}demod-v10.0.1-linux-amd64`),
      },
    },
    {
      name: 'v28',
      tag: 'v28.0.0',
      recommended_version: '28.0.0',
      height: 1,
      binaries: { 'linux/amd64': at('v28.0.0', 'demod-linux-amd64', `?checksum=${SUM}`) },
    },
  ],
};

let folder: string;
let registry: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'import-'));
  registry = join(folder, 'versions.json');
  await writeFile(registry, JSON.stringify(VERSIONS));
});
afterAll(() => rm(folder, { recursive: true }));

const NAMES = ['--chain', 'demo', '--type', 'validator', '--binary', 'demod'];
const run = (name: string, ...more: string[]) =>
  runWith(() => null, 'import', 'cosmos-registry', '--chain-registry', registry, '--name', name, ...NAMES, ...more);

it('creates a manifest with the source of each value, and reports warnings', async () => {
  const { code, out, err } = await run('v10');
  expect(code).toBe(0);
  expect(out).toContain(`# linux/arm64: The URL is from ${registry}: versions[0].binaries.linux/arm64.`);
  expect(out).toContain(`
  linux/arm64:
    url: https://releases.test/v10.0.2/demod-linux-arm64
    checksum: sha256:${OTHER}
`);
  expect(out).toContain('# Announced for block height 15816200.');
  expect(out).not.toContain('darwin');
  expect(err).toContain(`! ${registry}: versions[0].binaries.darwin/arm64: "sha256:${SUM}demod-v10.0.1-linux-amd64"`);
});

it('writes a manifest that the linter can read, and never overwrites a file', async () => {
  const out = join(folder, 'v10.yaml');
  expect((await run('v10', '--out', out)).code).toBe(0);
  expect((await runWith(() => null, 'manifest', 'lint', out)).out).toContain('the directory is named');
  await writeFile(out, 'mine');
  const again = await run('v10', '--out', out);
  expect(again).toMatchObject({ code: 2, out: '' });
  expect(again.err).toContain('already exists and will not be overwritten');
  expect(await readFile(out, 'utf8')).toBe('mine');
});

it('creates no manifest from a checksum without an algorithm', async () => {
  const { code, out, err } = await run('v28');
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err).toContain('(checksum_without_algorithm)');
  expect(err).toContain('! ');
  expect(err).toContain(
    'recommended_version is 28.0.0 and the tag is v28.0.0: the tag is used. (version_spelled_twice)',
  );
});

it('returns the manifest and the defects as one JSON object', async () => {
  const { code, out, err } = await run('v28', '--output', 'json');
  expect({ code, err }).toEqual({ code: 1, err: '' });
  expect(JSON.parse(out)).toMatchObject({
    manifest: null,
    defects: [{ code: 'version_spelled_twice' }, { code: 'checksum_without_algorithm', stops: true }],
  });
});

it('surveys the newest entry of each chain in a checkout', async () => {
  const newest = (url?: string) => ({ versions: [{ name: 'v1', tag: 'v1', binaries: url && { 'linux/amd64': url } }] });
  const chains = {
    a: VERSIONS,
    b: newest(at('v1', 'd')),
    c: newest('see the wiki'),
    d: newest(),
    _template: VERSIONS,
  };
  for (const [chain, versions] of Object.entries(chains)) {
    await mkdir(join(folder, chain));
    await writeFile(join(folder, chain, 'versions.json'), JSON.stringify(versions));
  }
  const { code, out } = await runWith(() => null, 'import', 'survey', folder);
  expect(code).toBe(0);
  expect(out).toMatch(/1 +draft: complete\n1 +draft: waits for a checksum.*\n1 +no draft: url_malformed\n/);
  expect(out).toContain('4 chains, 3 name a binary. 2 of those (67%) yield a draft.');
  expect((await runWith(() => null, 'import', 'survey', join(folder, 'a'))).code).toBe(2);
});
