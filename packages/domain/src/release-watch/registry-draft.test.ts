import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readRegistryEntries } from '../release/import/cosmos-registry.ts';
import { draftOutlook, withoutGaps } from './draft-gaps.ts';
import { type RegistryFacts, registryAnnouncements, registryDraft } from './registry-announcements.ts';

const SUM = 'ab'.repeat(32);
const AMD = 'linux/amd64';
const REPOSITORY = 'https://github.com/org/demo';
const at = (name: string, tag = 'v2.0.1') => `${REPOSITORY}/releases/download/${tag}/${name}`;
const entries = (...versions: object[]) => readRegistryEntries({ versions }, 'versions.json') ?? [];

function drafted(url: string, more: object = {}) {
  const [entry] = entries({ name: 'v2', recommended_version: 'v2.0.1', binaries: { [AMD]: url }, ...more });
  const { version, draft, problems } = registryDraft(entry, [AMD]);
  const stopping = withoutGaps(problems).find(({ stops }) => stops);
  return { version, draft, outcome: stopping?.code ?? draftOutlook(draft, problems) };
}

describe('an entry in a form that the registry has', () => {
  it.each([
    [at(`demod?checksum=sha256:${SUM}`), 'complete'],
    [at(`demod?checksum=${SUM}`), 'complete'],
    [at(`demod.deb?checksum=${SUM}`), 'complete'],
    [at(`demod.tar.gz?checksum=${SUM}`), 'needs_member'],
    [at('demod'), 'needs_checksum'],
    [at('demod?checksum=md5:aa'), 'needs_checksum'],
    [at('demod?checksum=%ff'), 'needs_checksum'],
    [at('demod', 'v2.0.1-1723753267'), 'needs_checksum'],
    [at('demod', 'protocol%2Fv2.0.1'), 'needs_checksum'],
    [at('demod', 'protocol/v2.0.1'), 'needs_checksum'],
    [`${REPOSITORY}/raw/main/demod`, 'needs_checksum'],
    [at('demod', 'v2.0.0'), 'url_other_version'],
    [at('demod', 'v2.0.1-rc1'), 'url_other_version'],
    [at('demod', '%ff'), 'url_other_version'],
    [at('demod_darwin_amd64'), 'platform_mismatch'],
    [at(`demod:checksum=sha256:${SUM}`), 'url_malformed'],
    [`${REPOSITORY}/archive/refs/tags/v2.0.1.tar.gz`, 'url_not_download'],
    [`${REPOSITORY}/tree/main/demod`, 'url_not_download'],
    ['http://example.org/demod', 'url_not_https'],
  ])('%s: %s', (url, outcome) => {
    expect(drafted(url).outcome).toBe(outcome);
  });

  it('takes the recommended version over the tag only if the binaries are of that release', () => {
    expect(drafted(at('demod'), { tag: 'v2.0.0' })).toMatchObject({ version: 'v2.0.1', outcome: 'needs_checksum' });
    expect(drafted('https://example.org/demod', { tag: 'v2.0.0' }).outcome).toBe('version_disputed');
  });

  it("is not stopped by another platform's copy of its URL, unless the file could be either", () => {
    const shared = (url: string) => drafted(url, { binaries: { [AMD]: url, 'darwin/arm64': url } }).outcome;
    expect([shared(at('demod-linux-amd64')), shared(at('demod'))]).toEqual(['needs_checksum', 'url_shared']);
  });

  it('never yields a checksum that is not in its URL', async () => {
    const piece = fc.constantFrom('?', '&', '#', '%', '%ff', '/', 'checksum=', 'sha256:', 'md5:', SUM, 'a', '.zip');
    const property = fc.property(fc.array(piece, { maxLength: 8 }), (pieces) => {
      const url = at(pieces.join(''));
      const checksum = drafted(url).draft?.files[0]?.checksum ?? null;
      return checksum === null || (checksum === `sha256:${SUM}` && url.includes('checksum=') && url.includes(SUM));
    });
    await fc.assert(property, { seed: 1, numRuns: 500 });
  });
});

describe('registryAnnouncements', () => {
  const entry = (name: string, version: string, height?: number) => ({
    name,
    height,
    recommended_version: version,
    binaries: { [AMD]: at('demod', version) },
  });
  const fleet = { versions: ['2.0.0'], platforms: [AMD] };
  const announce = (versions: object[], facts: Partial<RegistryFacts> = {}) =>
    registryAnnouncements({ binary: 'demod', entries: entries(...versions), fleet, height: 500, known: [], ...facts });
  const HISTORY = [entry('v1', 'v1.0.0', 1), entry('v2', 'v2.0.1', 100), entry('v3', 'v3.0.0', 900)];

  it('announces a height that is ahead as a fork, a later patch as a release, and nothing older', () => {
    expect(announce(HISTORY).map(({ key, plan, height }) => [key, plan, height])).toEqual([
      ['version/2.0.1', undefined, undefined],
      ['upgrade/v3@900', 'v3', 900],
    ]);
  });

  it("waits with entries that have a height until the chain's is known", () => {
    expect(announce([...HISTORY, entry('v4', 'v4.0.0')], { height: null })).toMatchObject([{ version: 'v4.0.0' }]);
  });

  it('keeps a fork a fork after its height, while nodes are behind', () => {
    const known = announce(HISTORY);
    expect(announce(HISTORY, { known, height: 950 })).toEqual(known);
  });

  it('cancels what has left the registry or moved, but not what the fleet has installed', () => {
    const facts = { known: announce(HISTORY), fleet: { ...fleet, versions: ['2.0.1'] } };
    expect(announce([entry('v3', 'v3.0.0', 990)], facts).map(({ key, status }) => [key, status])).toEqual([
      ['upgrade/v3@990', 'scheduled'],
      ['upgrade/v3@900', 'cancelled'],
    ]);
  });

  it('takes the binaries of chain.json for an entry of versions.json that has none', () => {
    const { binaries, ...bare } = entry('v3', 'v3.0.0', 900);
    expect(announce([bare, { recommended_version: '3.0.0', binaries }])).toMatchObject([
      { plan: 'v3', draft: { files: [{ url: at('demod', 'v3.0.0') }] }, problems: [] },
    ]);
  });
});
