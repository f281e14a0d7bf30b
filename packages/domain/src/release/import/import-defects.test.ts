import { describe, expect, it, test } from 'vitest';
import { readGithubRelease } from '../find/github-release.ts';
import type { Announcement } from './announcement.ts';
import { readChecksumList, withChecksums } from './checksum-list.ts';
import { readCosmosRegistry } from './cosmos-registry.ts';
import { evaluateAnnouncement, type ImportWishes } from './evaluate-announcement.ts';
import { defectLine, IMPORT_ERRORS, type ImportDefect, type ImportDefectCode } from './import-defects.ts';
import { findUpgradePlan, planAnnouncement, readPlanInfo } from './upgrade-plan.ts';

const SUM = 'ab'.repeat(32);
const OTHER = 'cd'.repeat(32);
const WISHES: ImportWishes = { platforms: [], members: {}, allowPrerelease: false, verify: false };
const at = (name: string, sum = `sha256:${SUM}`, tag = 'v2') =>
  `https://github.com/org/demo/releases/download/${tag}/${name}${sum === '' ? '' : `?checksum=${sum}`}`;
const GOOD = { 'linux/amd64': at('demod-linux-amd64') };

/** An entry of versions.json, selected by its name. */
function entry(more: Record<string, unknown>, wishes: Partial<ImportWishes> = {}): ImportDefect[] {
  return judged(registry([{ name: 'v2', tag: 'v2', height: 5, binaries: GOOD, ...more }]), wishes);
}

const binaries = (given: Record<string, unknown>, wishes: Partial<ImportWishes> = {}) =>
  entry({ binaries: given }, wishes);

function registry(versions: unknown, version = 'v2'): Announcement {
  return readCosmosRegistry({ versions }, { file: 'versions.json', version, targetVersion: null });
}

function judged(announcement: Announcement, wishes: Partial<ImportWishes> = {}): ImportDefect[] {
  return [...evaluateAnnouncement(announcement, { ...WISHES, ...wishes }).defects];
}

const asset = (name: string, more = {}) => ({ name, browser_download_url: at(name, ''), ...more });

function release(more: Record<string, unknown>, assets: Record<string, string> = {}): Announcement {
  const document = {
    tag_name: 'v2',
    published_at: '2026-01-01T00:00:00Z',
    assets: [asset('demod-linux-amd64')],
    ...more,
  };
  return readGithubRelease(document, {
    file: 'release.json',
    binary: 'demod',
    targetVersion: null,
    assets,
    platforms: [],
  });
}

const listed = (text: string, file = 'SHA256SUMS') =>
  judged(withChecksums(release({}), [readChecksumList(text, file)]));

function plan(text: string): ImportDefect[] {
  const found = findUpgradePlan(text, 'plan.json');
  const read = readPlanInfo(found.info, found.place);
  if (read.kind === 'binaries') return judged(planAnnouncement(found, read, null));
  return read.kind === 'unusable' ? [read.defect] : [];
}

/** Defects that need a download to detect. They are tested with the command. */
type Downloaded =
  | 'download_failed'
  | 'checksum_differs'
  | 'program_other_platform'
  | 'member_not_found'
  | `signature_${string}`
  | 'key_not_pinned'
  | 'release_unreadable'
  | 'plan_info_unchecked';

/** For each code: an announcement that has the defect, and the words that name what is wrong. */
const CASES: Readonly<Record<Exclude<ImportDefectCode, Downloaded>, readonly [ImportDefect[], string]>> = {
  file_malformed: [
    judged(readCosmosRegistry([], { file: 'versions.json', version: 'v2', targetVersion: null })),
    'versions.json: This is neither a versions.json',
  ],
  version_unknown: [
    judged(registry([{ name: 'v1', tag: 'v1.0.1' }])),
    'There is no version "v2". Available versions: v1',
  ],
  version_duplicate: [
    judged(
      registry([
        { name: 'v2', tag: 'a' },
        { name: 'v2', tag: 'b' },
      ]),
    ),
    'Two entries are called "v2", at versions[0] and versions[1].',
  ],
  version_missing: [entry({ tag: undefined }), 'versions[0].tag: No version is specified for "v2".'],
  version_disputed: [entry({ recommended_version: 'v2.1' }), 'recommended_version is v2.1, but the tag is v2.'],
  version_spelled_twice: [
    entry({ recommended_version: '2' }),
    'recommended_version is 2 and the tag is v2: the tag is used.',
  ],
  prerelease: [entry({ tag: 'v2-rc1', binaries: { 'linux/amd64': at('x', undefined, 'v2-rc1') } }), 'v2-rc1 is a pre'],
  draft: [judged(release({ draft: true })), 'The release is a draft'],
  height_missing: [entry({ height: undefined }), 'versions[0].height: No height is given'],
  binaries_missing: [entry({ binaries: undefined }), 'versions[0].binaries: No binary is listed.'],
  platform_missing: [
    entry({}, { platforms: ['linux/arm64'] }),
    'There is no file for linux/arm64. Available platforms: linux/amd64',
  ],
  platform_unknown: [binaries({ ...GOOD, any: at('demod') }), '"any" is not a known platform'],
  platform_mismatch: [
    binaries({ 'linux/arm64': at('demod_Darwin_arm64') }),
    'The name of the file "demod_Darwin_arm64" indicates darwin/arm64, but it is listed under linux/arm64.',
  ],
  image_only: [binaries({ 'linux/amd64': 'ghcr.io/org/demo:v2' }), '"ghcr.io/org/demo:v2" names a container image.'],
  asset_ambiguous: [
    judged(release({ assets: [asset('demod-linux-amd64'), asset('demod-race-linux-amd64')] })),
    'Several files are for linux/amd64: demod-linux-amd64, demod-race-linux-amd64.',
  ],
  asset_unknown: [judged(release({}, { 'linux/amd64': 'nope' })), 'The release has no file "nope".'],
  url_malformed: [binaries({ 'linux/amd64': 'see the wiki' }), '"see the wiki" is not a web URL.'],
  url_not_download: [
    binaries({ 'linux/amd64': 'https://github.com/org/demo/releases/tag/v2' }),
    '/releases/tag/v2" is a web page or a source archive',
  ],
  url_not_https: [binaries({ 'linux/amd64': 'http://a.test/demod' }), '"http://a.test/demod" is not https'],
  url_shared: [
    binaries({ 'linux/amd64': at('demod'), 'linux/arm64': at('demod') }),
    'versions[0].binaries.linux/arm64: linux/arm64 and linux/amd64 have the same file.',
  ],
  url_other_version: [
    binaries({ 'linux/amd64': at('demod', undefined, 'v1.9') }),
    'The URL points to release v1.9, but the version is v2.',
  ],
  checksum_missing: [binaries({ 'linux/amd64': at('demod', '') }), 'No checksum is given for linux/amd64.'],
  checksum_without_algorithm: [binaries({ 'linux/amd64': at('demod', SUM) }), `"${SUM}" does not name its algorithm`],
  checksum_wrong_algorithm: [binaries({ 'linux/amd64': at('demod', 'md5:aa') }), '"md5:aa" is MD5, but only SHA-256'],
  checksum_malformed: [
    binaries({ 'linux/amd64': at('demod', `sha256:${SUM}1`) }),
    `"sha256:${SUM}1" is not a SHA-256 checksum: it has 65`,
  ],
  checksum_upper_case: [binaries({ 'linux/amd64': at('demod', `sha256:${SUM.toUpperCase()}`) }), 'is in upper case'],
  checksum_shared: [
    binaries({ 'linux/amd64': at('a'), 'linux/arm64': at('b') }),
    'linux/arm64 and linux/amd64 have the same checksum but different files.',
  ],
  checksum_disputed: [
    listed(`${SUM}  demod-linux-amd64\n${OTHER}  demod-linux-amd64`),
    `SHA256SUMS: line 1: Two checksums are given for "demod-linux-amd64": ${SUM} and ${OTHER} (SHA256SUMS: line 2).`,
  ],
  checksum_line_malformed: [listed('<html>'), 'SHA256SUMS: line 1: The line "<html>" is not a file checksum'],
  archive_member_missing: [
    binaries({ 'linux/amd64': at('demod.tar.gz') }),
    '"demod.tar.gz" is an archive, and the binary inside it',
  ],
  archive_unsupported: [
    binaries({ 'linux/amd64': at('demod.tar.lz4') }),
    '"demod.tar.lz4" is not in an archive format',
  ],
  plan_info_empty: [plan('{"name":"v2","height":"5","info":""}'), "plan.json: info: The plan's info is empty"],
};

describe('defects of announcements, each named with file and field', () => {
  test.for(Object.entries(CASES))('%s', ([code, [defects, words]]) => {
    const found = defects.filter((defect) => defect.code === code);
    expect(found).toHaveLength(1);
    expect(found.map(defectLine).join()).toContain(words);
    expect(found[0]?.stops).toBe(code in IMPORT_ERRORS);
  });

  it('makes no artifact from a file with an invalid checksum', () => {
    for (const sum of [
      '',
      'md5:aa',
      `sha256:${SUM}1`,
      `sha256:${SUM.slice(1)}`,
      `sha512:${SUM}${SUM}`,
      `${SUM}${SUM}`,
    ]) {
      const { artifacts } = evaluateAnnouncement(
        registry([{ name: 'v2', binaries: { 'linux/amd64': at('d', sum) } }]),
        WISHES,
      );
      expect(artifacts).toEqual([]);
    }
  });
});
