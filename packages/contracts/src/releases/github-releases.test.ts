import { GithubServer } from '@hoodcloud/testkit/github-server';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { DownloadFinder } from './find-download.ts';
import { type GithubOptions, GithubReleases } from './github-releases.ts';
import { latestVersion, locateRelease } from './release-location.ts';

const network = { fetch, signal: new AbortController().signal };
let server: GithubServer;
beforeAll(async () => {
  server = await GithubServer.listen();
  server.release('o/node', { tag: 'v1.0.0', assets: { node: 'one' }, commit: 'c'.repeat(40) });
  server.release('o/node', { tag: 'v2.0.0', prerelease: true });
  server.release('o/node', { tag: 'v3.0.0', draft: true });
  server.release('o/node', { tag: 'op/v1.0.0' });
});
beforeEach(() => {
  server.requests.length = 0;
});
afterAll(() => server.close());

const client = (options: Partial<GithubOptions> = {}) =>
  new GithubReleases({ ...network, baseUrl: `${server.apiUrl}/`, ...options });
const statuses = () => server.requests.map(({ status }) => status);
const locate = (version: string, github = client(), repository = 'o/node') =>
  locateRelease({ github }, { source: { github: repository }, version });

describe('GithubReleases', () => {
  it('reads a release with its digests, and asks conditionally the second time', async () => {
    const github = client();
    const release = await github.byTag('o/node', 'v1.0.0');
    expect(release?.assets).toMatchObject([{ name: 'node', digest: expect.stringMatching(/^sha256:7692c3ad/) }]);
    expect(await github.byTag('o/node', 'v1.0.0')).toEqual(release);
    expect(statuses()).toEqual([200, 304]);
    expect((await github.byTag('o/node', 'op/v1.0.0'))?.tag).toBe('op/v1.0.0');
  });

  it('follows the pages of a list, and asks only for the first while that has not changed', async () => {
    server.release('o/many', { tag: 'v9.0.0' });
    for (let patch = 0; patch < 205; patch += 1) server.release('o/many', { tag: `v1.0.${patch}` });
    const github = client();
    expect(await latestVersion(github, { github: 'o/many' })).toBe('v9.0.0');
    expect(await latestVersion(github, { github: 'o/many' })).toBe('v9.0.0');
    expect(statuses()).toEqual([200, 200, 200, 304]);
  });

  it.each([403, 429])('waits for a short rate limit with status %i', async (status) => {
    server.refusals.push({ status, headers: { 'retry-after': '0.05' } });
    const started = performance.now();
    expect(await client({ maxWaitMs: 1000 }).byTag('o/node', 'v1.0.0')).not.toBeNull();
    expect(performance.now() - started).toBeGreaterThan(40);
    expect(statuses()).toEqual([status, 200]);
  });

  it('reports when an exhausted quota resets, and sends nothing until then', async () => {
    const reset = Math.floor(Date.now() / 1000) + 1800;
    server.refusals.push({ status: 403, headers: { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': `${reset}` } });
    const github = client({ maxWaitMs: 1000 });
    const limited = { code: 'rate_limited', retryAt: expect.closeTo(reset * 1000, -4) };
    await expect(github.byTag('o/node', 'v1.0.0')).rejects.toMatchObject(limited);
    await expect(github.byTag('o/node', 'v2.0.0')).rejects.toMatchObject(limited);
    expect(statuses()).toEqual([403]);
  });

  it.each([
    [403, '{"message":"You have exceeded a secondary rate limit"}', 'rate_limited'],
    [403, '{"message":"Resource not accessible by personal access token"}', 'unauthorized'],
    [502, '<html>', 'unreachable'],
    [200, '<html>', 'bad_response'],
  ])('reports HTTP %i with %s as %s', async (status, body, code) => {
    server.refusals.push({ status, body });
    await expect(client().byTag('o/node', 'v1.0.0')).rejects.toMatchObject({ code });
  });

  it('reports a wrong token without showing it', async () => {
    const error = await locate('v1.0.0', client({ token: 'expired-secret' })).catch((thrown: Error) => thrown);
    expect(error).toMatchObject({ code: 'unauthorized', message: expect.not.stringContaining('expired-secret') });
  });
});

describe('locateRelease', () => {
  it('refuses pre-releases and drafts, and names the releases that exist', async () => {
    await expect(locate('2.0.0')).rejects.toMatchObject({ code: 'prerelease' });
    await expect(locate('3.0.0', client({ token: GithubServer.TOKEN }))).rejects.toMatchObject({ code: 'draft' });
    await expect(locate('3.0.0')).rejects.toThrow('no release v3.0.0. The newest are op/v1.0.0, v2.0.0, v1.0.0.');
    await expect(locate('3.0.0', client(), 'o/typo')).rejects.toThrow('no repository o/typo');
  });

  it("fills a URL template with the tag's commit, below a mirror", async () => {
    const source = { github: 'o/node', base_url: 'https://files.example/{tag}-{commit8}' };
    const access = { github: client(), mirror: 'https://mirror.example/' };
    const location = await locateRelease(access, { source, version: '1.0.0' });
    expect(location.urlOf('a b')).toBe('https://mirror.example/files.example/v1.0.0-cccccccc/a%20b');
  });

  it("reads a private release's files through the API, and sends the token nowhere else", async () => {
    const sum = 'a'.repeat(64);
    server.release('o/private', {
      tag: 'v1',
      digests: false,
      assets: { node: 'x', SHA256SUMS: `${sum}  ./out/node\r\n` },
    });
    server.privateRepositories.add('o/private');
    const github = client({ token: GithubServer.TOKEN });
    const finder = new DownloadFinder(network, github);
    const location = await locate('v1', github, 'o/private');
    const found = await finder.find(location, 'node', {});
    expect(location.urlOf('node')).toMatch(/\/api\/v3\/repos\/o\/private\/releases\/assets\/\d+$/);
    expect(found.stated).toEqual([{ checksum: `sha256:${sum}`, source: 'SHA256SUMS' }]);
    expect(finder.headersFor(`${server.origin}/api/v3.example/node`)).toEqual({});
  });
});
