import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chainPathOf } from './chain-paths.ts';
import { findCut } from './cut-file.ts';
import { type ChainFile, type LoadFacts, nextSnapshot, SETTLE_MS } from './next-snapshot.ts';

const PROFILE = 'c/profile.yaml';
const RUNTIME = 'c/runtime.yaml';
const MANIFEST = 'upgrades/c/v2.yaml';
const TEMPLATE = 'c/templates/t';
const GOOD = { [PROFILE]: 'wait: 30\nquorum: on\n', [RUNTIME]: 'type: a\n', [MANIFEST]: 'uses t\n', [TEMPLATE]: 'x\n' };

type Texts = Record<string, string | undefined>;
const bytes = (text: string) => new TextEncoder().encode(text);
const filesOf = (texts: Texts, origin: ChainFile['origin'] = 'source'): ChainFile[] =>
  Object.entries(texts).flatMap(([path, text]) =>
    text === undefined ? [] : { path, origin, content: bytes(text), hash: text },
  );
const textsOf = (files: ReadonlyMap<string, ChainFile>) =>
  Object.fromEntries([...files].map(([path, { hash }]) => [path, hash]));

function load(changes: Texts, facts: Partial<LoadFacts> = {}) {
  return nextSnapshot({
    chain: 'c',
    before: { files: new Map(filesOf(GOOD).map((file) => [file.path, file])), problems: [] },
    source: filesOf({ ...GOOD, ...changes }),
    stored: [],
    check: ({ path, hash }) => ({
      errors: hash.includes('!') ? [`${path}:1:1: broken`] : [],
      templates: hash.includes('uses t') ? [TEMPLATE] : [],
    }),
    hasNodes: true,
    activeManifests: null,
    requested: false,
    now: 0,
    ...facts,
  });
}

describe('the next snapshot', () => {
  it('holds the profile back while the runtime file is broken, but takes a new manifest', () => {
    const next = load({ [PROFILE]: 'new\nprofile\n', [RUNTIME]: '!', 'upgrades/c/v3.yaml': 'v3\n' });
    expect(textsOf(next.files)).toEqual({ ...GOOD, 'upgrades/c/v3.yaml': 'v3\n' });
    expect(next.latest.get(RUNTIME)?.refusal).toEqual([`${RUNTIME}:1:1: broken`]);
  });

  it('keeps the files and what was wrong with them while the source is down', () => {
    const before = load({ [MANIFEST]: '!' });
    const next = load({}, { before, source: null, now: 5 });
    expect([textsOf(next.files), next.problems]).toEqual([GOOD, before.problems]);
    expect(next.latest.get(MANIFEST)?.refusal).toBeDefined();
  });

  it('drops deleted files of a chain without nodes', () => {
    expect(load({}, { source: [], hasNodes: false })).toMatchObject({ files: new Map(), problems: [] });
  });

  it('withdraws a deleted manifest, and reports it only while a rollout uses it', () => {
    expect(load({ [MANIFEST]: undefined }).problems).toEqual([]);
    const used = load({ [MANIFEST]: undefined }, { activeManifests: [MANIFEST] });
    expect(used.problems).toMatchObject([{ path: MANIFEST, kind: 'missing' }]);
    expect(used.latest.has(MANIFEST)).toBe(false);
  });

  it('reports a template that a manifest names and that is gone', () => {
    expect(load({ [TEMPLATE]: undefined }).problems[0]?.messages[0]).toContain(`${MANIFEST} names it`);
  });

  it('prefers the source to a stored file, also when its profile goes missing', () => {
    const stored = filesOf({ [PROFILE]: 'from a preset\n' }, 'stored');
    expect(textsOf(load({}, { stored }).files)).toEqual(GOOD);
    expect(textsOf(load({ [PROFILE]: undefined }, { stored }).latest)).toEqual(GOOD);
  });

  it('takes deleted last lines on request or after a while, but never during a rollout', () => {
    const shorter = { [PROFILE]: 'wait: 30\n' };
    const before = load(shorter);
    const taken = (facts: Partial<LoadFacts>) => load(shorter, { before, ...facts }).problems.length === 0;
    expect([taken({ now: SETTLE_MS - 1 }), taken({ now: SETTLE_MS }), taken({ requested: true })]).toEqual([
      false,
      true,
      true,
    ]);
    expect(taken({ now: SETTLE_MS, requested: true, activeManifests: [] })).toBe(false);
  });

  it('is unchanged during a rollout, whichever files are cut, broken or deleted', async () => {
    const damaged = (text: string) =>
      fc.oneof(
        fc.constantFrom(text, undefined, '!'),
        fc.nat(text.length - 2).map((length) => text.slice(0, length)),
      );
    const damage = fc.record({
      [PROFILE]: damaged(GOOD[PROFILE]),
      [RUNTIME]: damaged(GOOD[RUNTIME]),
      [MANIFEST]: damaged(GOOD[MANIFEST]),
    });
    await fc.assert(
      fc.property(damage, (changes) => {
        const next = load(changes, { activeManifests: [MANIFEST] });
        expect(textsOf(next.files)).toEqual(GOOD);
        expect(next.problems.length > 0).toBe(
          Object.entries(changes).some(([path, text]) => text !== (GOOD as Texts)[path]),
        );
      }),
      { seed: 1, numRuns: 300 },
    );
  });
});

it.each([
  ['a: 30\n', 'a: 3', 'cut'],
  ['a: 30\r\nb: 1\r\n', 'a: 30\r\nb:', 'cut'],
  ['a: 30\n', '', 'cut'],
  ['a: 30\nb: 1\n', 'a: 30\n', 'shortened'],
  ['a: 30\nb: 1\nc: 1\n', 'a: 40\nb: 1', 'shortened'],
  ['a: 30', 'a: 3', 'shortened'],
  ['a: 30\n', 'a: 3\n', undefined],
  ['a: 30\n', 'a: 30', undefined],
  ['a: 30\n# b: 1\n', 'a: 30\n', undefined],
  ['a: 30\nb: 1\n', 'a: 30\n# done\n', undefined],
])('%j that becomes %j is %s', (before, now, kind) => {
  expect(findCut(bytes(before), bytes(now), true)?.kind).toBe(kind);
});

it.each(['README.md', '..data/profile.yaml', 'upgrades/c/.v2.yaml', 'c/templates/../x', 'c/profile.yaml.Ab12'])(
  '%s is no chain file',
  (path) => expect(chainPathOf(path)).toBeNull(),
);
