import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { fileCycles, folderCycles } from './folder-cycles.ts';
import { readImports } from './read-imports.ts';

const imports = readImports(resolve(import.meta.dirname, '../..'), ['packages']);
const withPlanted = (file, specifier) =>
  folderCycles([...imports, { file: `packages/${file}`, line: 1, specifier, typeOnly: true }]);

it('the folders of every package import each other one way', () => {
  expect(folderCycles(imports)).toEqual([]);
});

it('source files import each other one way', () => {
  expect(fileCycles(imports)).toEqual([]);
});

it('a cycle planted between two files of a folder is found', () => {
  const planted = { file: 'packages/domain/src/health/health-input.ts', line: 1, specifier: './startup.ts' };
  expect(fileCycles([...imports, planted])).toEqual([
    expect.stringContaining('health-input.ts:1 imports ./startup.ts'),
  ]);
});

it.each([
  ['between two folders', 'controlplane/src/db/planted.ts', '../nodes/liveness.ts', 'controlplane/src'],
  ['through other folders', 'agent/src/errors/planted.ts', '../bin/load-config.ts', 'agent/src'],
  ['inside a folder', 'domain/src/rollout/snapshot/planted.ts', '../decide/decide-next.ts', 'domain/src/rollout'],
  ['with the files above', 'dashboard/src/pages/planted.tsx', '../app.tsx', 'dashboard/src'],
])('a cycle planted %s is found, with its import', (_, file, specifier, directory) => {
  const [cycle, ...others] = withPlanted(file, specifier);
  expect(cycle).toContain(`folders of packages/${directory} import each other`);
  expect(cycle).toContain(`packages/${file}:1 imports ${specifier}`);
  expect(others).toEqual([]);
});

it('a test may import a folder above it', () => {
  expect(withPlanted('controlplane/src/db/planted.test.ts', '../nodes/liveness.ts')).toEqual([]);
});
