import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { findLayout, planDirectoryName } from './layout.ts';

test.each([
  ['Vega', false, 'vega'],
  ['Vega', true, 'Vega'],
  ['v2 final', false, 'v2%20final'],
  ['v1.0+a/b,c(é)', false, 'v1.0+a%2Fb%2Cc%28%C3%A9%29'],
  ['..', false, null],
])('the directory of the plan %j (case kept: %s) is %j', (name, keepCase, directory) => {
  expect(planDirectoryName(name, keepCase)).toBe(directory);
});

test("a plan's directory is one path segment from which the name can be read again", async () => {
  const property = fc.property(fc.string({ unit: 'grapheme', maxLength: 8 }), (name) => {
    const directory = planDirectoryName(name, true);
    return directory === null || (!/[/\0]/.test(directory) && decodeURIComponent(directory) === name);
  });
  await fc.assert(property, { seed: 18 });
});

test('the layout is recognised behind a link', async () => {
  const home = await mkdtemp(join(tmpdir(), 'hoodcloud-layout-'));
  onTestFinished(() => rm(home, { recursive: true }));
  await symlink('cosmovisor/current/bin/gaiad', join(home, 'gaiad'));
  const layout = await findLayout(join(home, 'gaiad'));
  expect(layout).toMatchObject({ home, upgrades: join(home, 'cosmovisor/upgrades'), inside: 'bin/gaiad' });
  expect(await findLayout(join(home, 'app/current/bin/gaiad'))).toBeNull();
});
