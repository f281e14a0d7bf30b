import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chainProfileSchema } from '../files/chain-profile.ts';
import { parseYamlFile } from '../files/yaml-file.ts';
import { extendedProfileSchema, presetOf } from './extended-profile.ts';
import { PRESET_NAMES, PRESETS } from './presets.ts';
import { profileFromPresets, withComponents } from './profile-text.ts';

const parse = (text: string) => parseYamlFile('p.yaml', text, extendedProfileSchema);
const load = (fields: string) => parse(`chain_profile_id: x\n${fields}`);
const { geth, lighthouse } = PRESETS;

describe('a profile that extends a preset', () => {
  it('needs nothing else', () => {
    const profile = load('extends: geth');
    expect(profile.binaries).toMatchObject([{ name: 'geth', extends: 'geth', releases: geth.releases }]);
    expect(profile.health).toMatchObject({ ...geth.health, ...geth.timing, stable_seconds: 10 });
    expect(profile.node_types).toContain('validator');
    expect(presetOf(profile, 'geth')).toBe(geth);
  });

  it.each(['cometbft', 'gaia', 'osmosis'])('gives %s ten minutes to load its stores', (preset) => {
    expect(load(`extends: ${preset}`).health.startup_timeout_seconds).toBeGreaterThanOrEqual(600);
  });

  it("does not download a fork of a client from the original's site", () => {
    const siteOf = (github: string) =>
      load(`extends: geth\nbinaries: [{ name: geth, releases: { github: ${github} } }]`).binaries[0].releases.base_url;
    expect([siteOf('example/geth'), siteOf('ethereum/go-ethereum')]).toEqual([undefined, geth.releases.base_url]);
  });

  it('overrides single fields, and removes one with null', () => {
    const profile = load(`extends: gaia
node_types: [sentry]
binaries: [{ name: gaiad, releases: { github: example/gaia, checksums: null } }, { name: exporter }]
health: { healthy_expression: metrics.comet_peers >= 5, health_wait_seconds: 2m, ready_expression: null }`);
    expect(profile.node_types).toEqual(['sentry']);
    expect(profile.health).toMatchObject({
      healthy_expression: 'metrics.comet_peers >= 5',
      synced_expression: PRESETS.gaia.health.synced_expression,
      health_wait_seconds: 120,
    });
    expect(profile.health.ready_expression).toBeUndefined();
    expect(profile.binaries[0]?.releases).toEqual({ github: 'example/gaia', assets: PRESETS.gaia.releases.assets });
    expect(presetOf(profile, 'exporter')).toBeNull();
  });

  it("takes a preset per component: the first gives the chain's height, and the longest wait applies", () => {
    const { binaries, health } = load(`binaries:
  - { name: el, extends: geth }
  - { name: cl, extends: lighthouse, health: { healthy_expression: metrics.beacon_api_peers >= 20 } }`);
    expect(binaries.map((binary) => binary.health)).toEqual([
      geth.health,
      { ...lighthouse.health, healthy_expression: 'metrics.beacon_api_peers >= 20' },
    ]);
    expect(health).toMatchObject({ height_metric: 'execution_block', startup_timeout_seconds: 900 });
  });

  it("adds no probes or timing to a chain's own rules when only another component has a preset", () => {
    const { health } = load(`binaries: [{ name: noded }, { name: cl, extends: lighthouse }]
health: { healthy_expression: metrics.up == 1, synced_expression: "true" }`);
    expect(health.probes).toBeUndefined();
    expect(health.height_metric).toBeUndefined();
  });

  it.each([
    ['extends: gteh', /^p.yaml:2:10: "extends": there is no preset "gteh"; the presets are .*geth/],
    ['extends: constructor', /there is no preset "constructor"/],
    ['extends: [geth, lighthouse]', /^p.yaml:2:10: "extends": must be the name of one preset$/],
    ['binaries:\n  - { name: a, extends: b }', /^p.yaml:3:25: "binaries.0.extends": there is no preset "b"/],
    ['extends: cosmos-sdk', /"binaries": is missing: with cosmos-sdk, name the chain's binary/],
    ['extends: geth\nhealth:\n  helth: 1', /^p.yaml:4:3: unknown field "health.helth"$/],
    ['extends: geth\nhealth: 5', /^p.yaml:3:9: "health": /],
    ['extends: geth\nhealth: { synced_expression: null }', /"health.synced_expression": is missing$/],
    ['extends: geth\nbinaries: [{ name: a, releases: { tag: "{v}" } }]', /releases.tag": may contain only/],
    ['binaries: [{ name: a, extends: geth }]\nhealth: { probes: [] }', /^p.yaml:3:19: "health.probes": has no effect/],
    ['node_types: [full]\nbinaries: [{ name: a }]', /"health": is missing$/],
  ])('is refused with %j', (fields, message) => {
    expect(() => load(fields)).toThrow(message);
  });

  it('never throws on malformed fields, and reads a profile without presets as before', async () => {
    const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(...PRESET_NAMES));
    const some = (fields: Record<string, fc.Arbitrary<unknown>>) => fc.record(fields, { requiredKeys: [] });
    const binary = some({ name: value, extends: value, health: value, releases: value });
    const profile = some({
      extends: value,
      health: value,
      binaries: fc.oneof(value, fc.array(fc.oneof(binary, value))),
    });
    await fc.assert(
      fc.property(profile, (fields) => {
        const input = { chain_profile_id: 'x', ...fields };
        const { error } = extendedProfileSchema.safeParse(input);
        if (JSON.stringify(input).includes('"extends"')) return;
        expect(error?.issues).toEqual(chainProfileSchema.safeParse(input).error?.issues);
      }),
      { seed: 1, numRuns: 200 },
    );
  });
});

describe('a generated profile', () => {
  const el = { name: 'geth', preset: 'geth', artifactKind: 'file' } as const;
  const cl = { name: 'lighthouse', preset: 'lighthouse', artifactKind: 'image' } as const;

  it.each(PRESET_NAMES)('is valid for %s', (preset) => {
    const knownVersions = [{ version: '1.10', checksum: `sha256:${'1'.repeat(64)}` }];
    const { binaries } = parse(profileFromPresets('1', [{ ...el, preset, knownVersions }]));
    expect(binaries).toMatchObject([
      { extends: preset, known_versions: knownVersions, health: PRESETS[preset].health },
    ]);
  });

  it.each([
    profileFromPresets('x', [el]),
    '\uFEFFchain_profile_id: x # mine\r\nextends: geth\r\n',
    'chain_profile_id: x\nextends: geth\nbinaries: [{ name: geth }]\nhealth: { stable_seconds: 1m } # mine\n',
  ])('takes a component later and keeps the rest of %j', (text) => {
    expect(withComponents('x', text, [el])).toBe(text);
    const extended = withComponents('x', text, [el, cl]);
    const { binaries, health } = parse(extended);
    expect(binaries).toEqual([parse(text).binaries[0], expect.objectContaining({ artifact_kind: 'image' })]);
    expect(health).toMatchObject({ ...geth.health, stable_seconds: parse(text).health.stable_seconds });
    expect(extended).toContain(/#.*/.exec(text)?.[0]);
  });

  it('is refused for an unknown preset', () => {
    expect(() => profileFromPresets('x', [{ ...el, preset: 'nope' }])).toThrow(/x\/profile.yaml.*no preset "nope"/);
  });
});
