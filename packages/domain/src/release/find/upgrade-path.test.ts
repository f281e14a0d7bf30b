import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { messageOf } from '../../reasons/reasons.ts';
import { isVersionPattern, type RequiredStep, sourceRefusal, sourceRuleOf, type UpgradeStep } from './upgrade-path.ts';

const step = (version: string, ...from: string[]): UpgradeStep => ({ version, from });

function refusal(version: string | null, target: UpgradeStep, known: UpgradeStep[] = [], preset: RequiredStep[] = []) {
  const rule = sourceRuleOf(target, known, preset);
  const why = rule && sourceRefusal(version, rule);
  return why && messageOf(why);
}

it.each([
  ['v1.4.2', ['1.4.2', 'v1.4.2-stable-a1b2c3d4'], ['v1.4.20', 'v1.4.2-rc1']],
  ['v1.4.2-hotfix', ['1.4.2-hotfix'], ['v1.4.2']],
  ['1.4.x', ['v1.4', 'v1.4.9'], ['v1.40.0', 'v1.5.0']],
  ['>=1.4.0', ['v1.4.0', 'v1.10.0'], ['v1.3.9', 'v1.4.0-rc1', 'main']],
])('%s accepts %j and refuses %j', (pattern, accepted, refused) => {
  expect(isVersionPattern(pattern)).toBe(true);
  expect([...accepted, ...refused, null].filter((one) => refusal(one, step('v9', pattern)) === null)).toEqual(accepted);
});

it.each(['', '^1.4', '<2', '>=1 <2', '>=main', '>=1.x', '1.x.x', '1.*'])('"%s" is not a pattern', (text) => {
  expect(isVersionPattern(text)).toBe(false);
});

it('leads through the newest releases that have a manifest, and never through a downgrade', () => {
  const known = [step('v3.0.0', 'v2'), step('v3.1.0', 'v2'), step('v5')];
  expect(refusal('v1', step('v4', '>=3'), known)).toBe(
    'It runs v1, but the upgrade to v4 requires >=3. Upgrade it in steps: v1 → v2 → v3.1.0 → v4.',
  );
  expect(refusal('v2.5', step('v3', 'v2'))).toBe('It runs v2.5, but the upgrade to v3 requires v2.');
});

it("applies a preset's steps to comparable versions, unless the manifest has its own", () => {
  const preset = [
    { since: 'v4', oldest: 'v2' },
    { since: 'v6', oldest: 'v4' },
  ];
  expect(refusal('v1', step('v7'), [step('v6')], preset)).toContain('v1 → v2 → v4 → v7.');
  for (const version of ['v4', 'our-build', null]) expect(refusal(version, step('v7'), [], preset)).toBeNull();
  expect(refusal('v1', step('v3'), [], preset)).toBeNull();
  expect(refusal('v1', step('v7', 'v1'), [], preset)).toBeNull();
});

it('names only paths whose every step is allowed, even if manifests refer to each other', async () => {
  const version = fc.integer({ min: 1, max: 6 }).map((major) => `v${major}`);
  const from = fc.array(
    fc.tuple(fc.constantFrom('', '>='), version).map((parts) => parts.join('')),
    { maxLength: 2 },
  );
  const releases = fc.uniqueArray(fc.record({ version, from }), { selector: (one) => one.version, minLength: 1 });
  const holds = fc.property(version, releases, (running, known) => {
    const path = /steps: (.*)\.$/.exec(refusal(running, known[0] ?? step('v1'), known) ?? '')?.[1]?.split(' → ') ?? [];
    for (const [at, next] of path.slice(1).entries()) {
      expect(refusal(path[at] ?? null, known.find((one) => one.version === next) ?? step(next))).toBeNull();
    }
  });
  await fc.assert(holds, { seed: 7, numRuns: 500 });
});
