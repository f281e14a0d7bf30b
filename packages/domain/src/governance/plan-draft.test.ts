import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { planDraft } from './governance-announcements.ts';

const HEX = 'ab'.repeat(32);
const RELEASE = 'https://github.com/o/r/releases/download';
const draftOf = (info: string, member: string | null = null) =>
  planDraft({ name: 'v2', height: 500, info, appVersion: null }, { member, fetched: () => undefined });
const withBinary = (url: string, member: string | null = null) =>
  draftOf(JSON.stringify({ binaries: { 'linux/amd64': url, 'darwin/arm64': 'https://x.example/mac' } }), member);
const stopping = ({ problems = [] }: ReturnType<typeof draftOf>) =>
  problems.filter(({ stops }) => stops).map(({ code }) => code);

it('drafts the Linux binaries, with the version of their release', () => {
  const url = `${RELEASE}/v2.0.1/noded`;
  expect(withBinary(`${url}?checksum=sha256:${HEX}`)).toEqual({
    version: 'v2.0.1',
    draft: { files: [{ platform: 'linux/amd64', url, checksum: `sha256:${HEX}` }] },
    problems: [],
  });
});

it.each([
  ['no version', `https://x.example/noded?checksum=sha256:${HEX}`, `sha256:${HEX}`, []],
  ['a checksum without its algorithm', `https://x.example/noded?checksum=${HEX}`, `sha256:${HEX}`, []],
  ['plain HTTP', `http://x.example/noded?checksum=sha256:${HEX}`, `sha256:${HEX}`, []],
  ['no checksum', 'https://x.example/noded', null, []],
  ['MD5', `https://x.example/noded?checksum=md5:${HEX.slice(32)}`, null, ['checksum_wrong_algorithm']],
  ['a checksum that is not UTF-8', 'https://x.example/noded?checksum=%ff', null, ['checksum_malformed']],
  ['an archive', `https://x.example/noded.tar.gz?checksum=${HEX}`, `sha256:${HEX}`, ['archive_member_missing']],
  ['a local file', `file:///bin/sh?checksum=${HEX}`, `sha256:${HEX}`, ['url_malformed']],
])('evaluates a binary with %s', (_, url, checksum, stops) => {
  const result = withBinary(url);
  expect([result.version, result.draft?.files[0]?.checksum, stopping(result)]).toEqual([null, checksum, stops]);
});

it("uses the profile's member for an archive only", () => {
  expect(withBinary('https://x.example/n.tar.gz', 'bin/noded').draft?.files[0]?.member).toBe('bin/noded');
  expect(withBinary('https://x.example/n', 'bin/noded').draft?.files[0]?.member).toBeUndefined();
});

it.each([
  ['', 'plan_info_empty'],
  ['See the forum.', 'binaries_missing'],
  ['{"binaries":', 'file_malformed'],
  ['{"binaries":{}}', 'binaries_missing'],
  ['https://x.example/info.json', 'plan_info_not_read'],
])('has no draft for the info %j, and says why', (info, code) => {
  const { draft = null, problems } = draftOf(info);
  expect([draft, problems]).toMatchObject([null, [{ code, stops: false }]]);
});

it('gives a usable draft only for web URLs with a valid checksum or none, whatever the info', async () => {
  const parts = [`${RELEASE}/`, 'http://h/', '%ff', '%', '/', '?checksum=', 'sha256:', HEX, '.zip', '\0', 'v1'];
  const url = fc.array(fc.constantFrom(...parts), { maxLength: 6 }).map((chosen) => chosen.join(''));
  const platform = fc.constantFrom('linux/amd64', 'linux/arm64', 'any', '__proto__', 'linux/');
  const binaries = fc.dictionary(platform, fc.oneof(url, url, fc.jsonValue({ maxDepth: 1 })));
  const info = fc.oneof(
    url,
    fc.json({ maxDepth: 2 }),
    binaries.map((one) => JSON.stringify({ binaries: one })),
  );
  await fc.assert(
    fc.property(info, (text) => {
      const result = draftOf(text);
      for (const file of stopping(result).length === 0 ? (result.draft?.files ?? []) : []) {
        expect(new URL(file.url).protocol).toMatch(/^https?:$/);
        expect(file.checksum ?? `sha256:${HEX}`).toBe(`sha256:${HEX}`);
      }
    }),
    { seed: 23, numRuns: 500 },
  );
});
