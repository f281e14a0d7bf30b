import { randomUUID } from 'node:crypto';
import { insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { AutomaticChain } from '../../testing/automatic/automatic-chain.ts';
import { binaryOf, SourceLab, sha256Of } from '../../testing/sources/source-lab.ts';

const AMD = 'cometbft-linux-amd64';
const ARM = 'cometbft-linux-arm64';
const MINUTE = 60_000;

let lab: SourceLab;
let repository: string;
beforeAll(async () => {
  lab = await SourceLab.create();
});
beforeEach(() => {
  repository = `org/${randomUUID()}`;
  lab.github.release(repository, { tag: 'v1.0.0' });
});
afterEach(() => lab.reset());
afterAll(() => lab.dispose());

const follow = (more: object = {}) =>
  lab.addChain({ watch: { releases: {} }, binary: { releases: { github: repository } }, ...more });
const publish = (tag: string, more: object = {}) =>
  lab.github.release(repository, { tag, assets: { [AMD]: binaryOf(tag) }, ...more });
const states = async (chain: string) => (await lab.calendar(chain)).map(({ name, state }) => `${name} ${state}`);
const listStatuses = (requests: { path: string; status: number }[]) =>
  requests.filter(({ path }) => path.includes('/releases?')).map(({ status }) => status);

it('drafts each newer release once, across pages, chains, polls and a restart', async () => {
  publish('v1.0.1', { notes: '<b>Fixes</b>' });
  for (let build = 0; build < 100; build += 1) lab.github.release(repository, { tag: `nightly-${build}` });
  publish('v0.9.9');
  publish('v1.1.0');
  publish('v1.2.0', { prerelease: true });
  publish('v1.3.0', { draft: true });
  const [chain, testnet] = [await follow(), await follow({ watch: { releases: { prereleases: true } } })];
  const notWatching = await follow({ watch: {} });

  expect(listStatuses(await lab.poll())).toEqual([200, 200]);
  expect(await states(chain)).toEqual(['v1.0.1 ready', 'v1.1.0 ready']);
  expect(await states(testnet)).toEqual(['v1.0.1 ready', 'v1.1.0 ready', 'v1.2.0 ready']);
  expect([await states(notWatching), await lab.status(notWatching)]).toEqual([[], undefined]);
  const first = await lab.calendar(chain);
  const files = [{ url: expect.stringContaining(`/v1.0.1/${AMD}`), checksum: sha256Of(binaryOf('v1.0.1')) }];
  expect(first[0]).toMatchObject({ notes: '<b>Fixes</b>', draft: { files, signed: false, changed: false } });

  expect(await lab.poll(MINUTE)).toEqual([]);
  expect((await lab.poll()).map(({ status }) => status)).toEqual([304]);
  lab.restart();
  expect(listStatuses(await lab.poll())).toEqual([200, 200]);
  expect(await lab.calendar(chain)).toEqual(first);

  lab.github.edit(repository, { tag: 'v1.3.0', draft: false });
  lab.github.edit(repository, { tag: 'v1.0.1', draft: true });
  lab.github.remove(repository, 'v1.1.0');
  await lab.poll();
  expect(await states(chain)).toEqual(['v1.0.1 cancelled', 'v1.1.0 cancelled', 'v1.3.0 ready']);
});

it.each([
  [403, () => ({ 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': `${Math.ceil(Date.now() / 1000) + 1800}` })],
  [429, () => ({ 'retry-after': '1800' })],
])('fails visibly after a %i, and asks nothing until the limit ends, also after a restart', async (status, headers) => {
  publish('v1.0.1');
  const chain = await follow();
  lab.github.refusals.push({ status, headers: headers() });
  expect(await lab.poll(0)).toMatchObject([{ status }]);
  expect(await lab.status(chain)).toMatchObject({ status: 'failing', error: expect.stringContaining('rate limit') });
  lab.restart();
  expect(await lab.poll(29 * MINUTE)).toEqual([]);
  await lab.poll(2 * MINUTE);
  expect([await states(chain), (await lab.status(chain))?.status]).toEqual([['v1.0.1 ready'], 'ok']);
});

it("waits for files that are uploaded late, and takes the preset's checksum list and signature", async () => {
  const signature = { format: 'openpgp', file: 'sums.asc', covers: 'checksums' };
  const binary = { releases: { github: repository, checksums: 'sums-{version}', signature } };
  const chain = await follow({ binary, platforms: ['linux/amd64', 'linux/arm64'] });
  const assets = { [AMD]: binaryOf('amd'), [ARM]: binaryOf('arm') };
  publish('v1.0.1', { digests: false, assets, uploading: [ARM] });
  await lab.poll();
  const [early] = await lab.calendar(chain);
  expect([early.state, early.problems[0].code]).toEqual(['needs_binary', 'platform_missing']);

  const list = Object.entries(assets).map(([name, content]) => `${sha256Of(content).slice(7)}  ${name}\n`);
  const late = { 'sums-1.0.1': list.join(''), 'sums.asc': 'signature' };
  lab.github.edit(repository, { tag: 'v1.0.1', uploading: [], assets: late });
  await lab.poll();
  const files = Object.values(assets).map((content) => ({ checksum: sha256Of(content) }));
  expect(await lab.calendar(chain)).toMatchObject([
    { id: early.id, state: 'ready', draft: { files, signed: true, changed: false } },
  ]);
});

it('refuses a profile that has nothing to follow', async () => {
  const chain = await lab.addChain({ watch: { releases: {}, registry: { name: 'demo', binary: 'typo' } } });
  const { body } = await lab.api.call('GET', `/chains/${chain}`);
  expect(JSON.stringify(body)).toMatch(/watch.releases\W+requires a binary with releases.github/);
  expect(JSON.stringify(body)).toMatch(/watch.registry.binary\W+is not one of the binaries/);
});

it('stops a draft whose checksum list contradicts the digest', async () => {
  publish('v1.0.1', { assets: { [AMD]: binaryOf('one'), SHA256SUMS: `${'0'.repeat(64)}  ${AMD}\n` } });
  const chain = await follow();
  await lab.poll();
  const [{ state, problems }] = await lab.calendar(chain);
  expect([state, problems[0].code]).toEqual(['needs_binary', 'checksum_disputed']);
});

it.each([
  ['alone', [], ['linux/amd64']],
  ['beside the file for other nodes', ['systemd'], ['linux/amd64', 'image/amd64']],
] as const)("pins a container's image once it is pushed, %s", async (_, others, platforms) => {
  const image = `${new URL(lab.github.origin).host}/${repository}`;
  const releases = { github: repository, image: `${image}:{version}` };
  const chain = await follow({ binary: { releases } });
  const { db } = lab.api.database;
  await db.updateTable('node_components').set({ runtime_type: 'docker', artifact_kind: 'image' }).execute();
  for (const runtimeType of others)
    await insertNode(db, { chain_profile_id: chain, platform: 'linux/amd64', runtimeType });
  publish('v1.0.1');
  await lab.poll();
  expect(await states(chain)).toEqual(['v1.0.1 needs_binary']);
  const manifest = Buffer.from('{"schemaVersion":2}');
  lab.github.file(`/v2/${repository}/manifests/1.0.1`, manifest);
  await lab.poll();
  const [{ draft, problems }] = await lab.calendar(chain);
  expect(draft?.files.map(({ platform }) => platform)).toEqual(platforms);
  expect(draft?.files.at(-1)?.url).toBe(`${image}@${sha256Of(manifest)}`);
  expect(problems).toEqual([]);
});

it('starts a signed release by policy, but never an unsigned or replaced one', async () => {
  const { api, github } = lab;
  const runtime = `signatures: { policy: required, public_keys: [RW${'A'.repeat(54)}] }`;
  const chains: AutomaticChain[] = [];
  for (const kind of ['signed', 'unsigned', 'replaced', 'uploaded-again']) {
    repository = `org/${kind}`;
    const signature = kind === 'unsigned' ? {} : { [`${AMD}.minisig`]: 'signature' };
    publish('v1.0.1', { assets: { [AMD]: binaryOf('first'), ...signature } });
    const chain = await AutomaticChain.create(api, { runtime, policy: { releases: { cooldown: '1h' } } });
    await lab.writeProfile(chain.id, { watch: { releases: {} }, binary: { releases: { github: repository } } });
    chains.push(chain);
  }
  await lab.poll();
  lab.restart();
  github.edit('org/replaced', { tag: 'v1.0.1', assets: { [AMD]: binaryOf('second') } });
  // The same bytes: only the asset's id shows it.
  github.edit('org/uploaded-again', { tag: 'v1.0.1', assets: { [AMD]: binaryOf('first') } });
  await lab.poll();
  github.edit('org/replaced', { tag: 'v1.0.1', assets: { [AMD]: binaryOf('first') } });
  await lab.poll();

  await chains[0].run(120 * MINUTE);
  const outcomes = chains.map(async (chain) => [await chain.statuses(), await chain.reason('v1.0.1')]);
  expect(await Promise.all(outcomes)).toEqual([
    [['running'], 'automatic_started'],
    [[], 'automatic_unsigned'],
    [[], 'automatic_files_replaced'],
    [[], 'automatic_files_replaced'],
  ]);

  const [replaced] = await lab.calendar(chains[2].id);
  const adopt = (body: object) => api.call('POST', `/upcoming-upgrades/${replaced.id}/adopt`, body);
  expect(await adopt({})).toMatchObject({ status: 409, body: { code: 'draft_changed' } });
  expect((await adopt({ accept_changed: true })).status).toBe(200);
});

it('lists named releases for nodes that report numbers, and fails visibly without the scheme', async () => {
  for (const tag of ['node-v0.9.0', 'node-stable2512', 'node-stable2512-1', 'node-stable2512-2']) publish(tag);
  const releases = { github: repository, tag: 'node-{version}' };
  const known = await follow({ binary: { releases: { ...releases, versions: { names: { stable2512: '1.0' } } } } });
  const unknown = await follow({ binary: { releases } });
  await lab.poll();
  expect(await states(known)).toEqual(['stable2512-2 ready']);
  expect(JSON.stringify(await lab.status(unknown))).toContain('cannot be compared with versions such as stable2512-2');
});

it('lists the releases of a project that publishes no files, without failing', async () => {
  publish('v1.0.1');
  const chain = await follow({ binary: { releases: { versions: { listed_in: repository } } } });
  await lab.poll();
  expect(await lab.calendar(chain)).toMatchObject([{ name: 'v1.0.1', draft: null }]);
  expect(JSON.stringify(await lab.status(chain))).not.toContain('does not say');
});
