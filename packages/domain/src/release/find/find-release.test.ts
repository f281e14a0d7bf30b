import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { matchingAssets } from './choose-asset.ts';
import { chooseMember, needsDirectory, type PackedFile } from './choose-member.ts';
import { checksumListNames, signatureNames } from './companion-names.ts';
import { latestRelease, releasedAt } from './latest-release.ts';
import { fillTemplate, matchesPattern, typedVersion, versionInTag } from './name-template.ts';
import type { PublishedRelease } from './published-release.ts';

const SEEDED = { seed: 22, numRuns: 100 };

describe('name templates', () => {
  it.each([
    ['v{version}', 'v1.2.3', '1.2.3'],
    ['v{version}', '1.2.3', '1.2.3'],
    ['v{version}', 'vega', 'vega'],
    ['{version}', 'v25.1.0', '25.1.0'],
    ['op-node/v{version}', 'op-node/v1.9.0', '1.9.0'],
    ['polkadot-{version}', 'stable2503', 'stable2503'],
  ])('with the tag %s, %s is the version %s', (template, typed, version) => {
    expect(typedVersion(template, typed)).toBe(version);
  });

  it('finds any version again in the tag made from it', async () => {
    const text = fc.stringMatching(/^[\w.+$&()[\]/-]{1,12}$/);
    const property = fc.property(text, text, (prefix, version) => {
      const template = `${prefix}{version}`;
      expect(versionInTag(template, fillTemplate(template, { version }))).toBe(version);
    });
    await fc.assert(property, SEEDED);
  });

  it('treats only * as special in a pattern, and not across directories', () => {
    expect(matchesPattern('node-1.2+x-*.zip', 'node-1.2+x-abc.zip')).toBe(true);
    expect(matchesPattern('node-1.2-*.zip', 'node-1x2-abc.zip')).toBe(false);
    expect(matchesPattern('*/node', 'a/b/node')).toBe(false);
  });
});

describe('the asset for a platform', () => {
  const names = [
    'noded-2-linux-amd64.tar.gz',
    'noded-2-linux-amd64',
    'noded-2-linux-amd64.asc',
    'noded-2-darwin-arm64',
    'noded_2_Linux_aarch64.tar.gz',
    'noded_2_Linux_aarch64-musl.tar.gz',
    'relayer-2-linux-amd64',
    'noded_2_linux_amd64.deb',
  ];
  const ask = (platform: string, pattern: string | null = null, listed = names) =>
    matchingAssets(listed, { platform, binary: 'noded', pattern });

  it('is the bare binary of the component, in whatever order the release lists its files', async () => {
    const shuffled = fc.shuffledSubarray(names, { minLength: names.length });
    await fc.assert(
      fc.property(shuffled, (listed) => void expect(ask('linux/amd64', null, listed)).toEqual(['noded-2-linux-amd64'])),
      SEEDED,
    );
  });

  it('is not guessed among different builds, or taken from another system', () => {
    expect(ask('linux/arm64')).toHaveLength(2);
    expect(ask('linux/riscv64')).toEqual([]);
  });

  it('follows a pattern, which may name a package but does not match signatures by accident', () => {
    expect(ask('linux/amd64', 'noded_*_linux_amd64.deb')).toEqual(['noded_2_linux_amd64.deb']);
    expect(ask('linux/amd64', 'noded-2-linux-amd64*')).toEqual(['noded-2-linux-amd64.tar.gz', 'noded-2-linux-amd64']);
  });
});

describe('the files next to a download', () => {
  it("has the preset's list first, and no list of another file or algorithm", () => {
    const listed = ['a', 'b', 'a.sha256', 'b.sha256', 'SUMS', 'checksums.txt', 'checksums.txt.sig', 'checksums.sha512'];
    expect(checksumListNames('a', 'SUMS', listed)).toEqual(['SUMS', 'a.sha256', 'checksums.txt']);
  });

  it('takes a clear-signed list as its own signature', () => {
    expect(signatureNames('a', 'SHA256SUMS.asc').at(-1)).toEqual({
      format: 'openpgp',
      name: 'SHA256SUMS.asc',
      list: null,
    });
    expect(signatureNames('a', 'SUMS')).toContainEqual({ format: 'openpgp', name: 'SUMS.asc', list: 'SUMS' });
  });
});

describe('the binary in an archive', () => {
  const elf = (name: string, machine = 62): PackedFile => ({
    name,
    start: Uint8Array.of(0x7f, 0x45, 0x4c, 0x46, 2, 1, ...new Array(12).fill(0), machine, 0),
  });
  const text = (name: string, content: string): PackedFile => ({ name, start: new TextEncoder().encode(content) });
  const question = { binary: 'noded', platform: 'linux/amd64', pattern: null };

  it('has the name and the platform', () => {
    const files = [text('completions/noded', '# bash'), elf('arm/noded', 183), elf('x86/noded'), elf('x86/tool')];
    expect(chooseMember(files, question)).toEqual({ member: 'x86/noded' });
  });

  it("is the preset's, or else found by name when a release has moved it", () => {
    const files = [elf('v2/Runner'), elf('v2/noded')];
    expect(chooseMember(files, { ...question, pattern: '*/Runner' })).toEqual({ member: 'v2/Runner' });
    expect(chooseMember(files, { ...question, pattern: 'bin/noded' })).toEqual({ member: 'v2/noded' });
  });

  it('is never a binary of another name', () => {
    expect(chooseMember([elf('otherd'), elf('lib.so.1')], question)).toEqual({ candidates: ['otherd'] });
  });

  it('needs its directory if it is a script or has libraries beside it', () => {
    expect(needsDirectory([text('bin/noded', '#!/bin/sh')], 'bin/noded')).toBe(true);
    expect(needsDirectory([elf('noded'), elf('libvm.so')], 'noded')).toBe(true);
    expect(needsDirectory([elf('bin/noded'), elf('lib/libconsensus.so.0')], 'bin/noded')).toBe(false);
  });
});

describe('releases', () => {
  const release = (tag: string, more: Partial<PublishedRelease> = {}): PublishedRelease => ({
    ...{ tag, draft: false, prerelease: false, publishedAt: null, assets: [] },
    ...more,
  });

  it('the latest is the highest stable version of the component, not the newest', () => {
    const all = [
      ...['v9.9.1', 'v11.0.0-rc1', 'tools/v20.0.0', 'v10.0.0'].map((tag) => release(tag)),
      release('v12.0.0', { draft: true }),
      release('v13.0.0', { prerelease: true }),
    ];
    expect(latestRelease(all, 'v{version}')?.tag).toBe('v10.0.0');
    expect(latestRelease(all, 'other-{version}')).toBeNull();
  });

  it('a release is as old as its newest file', () => {
    const assets = [{ name: 'a', url: '', apiUrl: '', digest: null, updatedAt: '2026-02-01T00:00:00Z' }];
    expect(releasedAt(release('v1', { publishedAt: '2026-01-01T00:00:00Z', assets }))).toBe('2026-02-01T00:00:00.000Z');
  });
});
