import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { isTest } from './import-rules.ts';
import { sourceFiles } from './read-imports.ts';

const SOURCE = resolve(import.meta.dirname, '../../packages/controlplane/src');

/**
 * A foreign key check locks the parent row after the child, against our order. It waits for `FOR UPDATE`, which then
 * deadlocks, but not for `FOR NO KEY UPDATE`.
 */
const BLOCKS_FOREIGN_KEYS = /\.forUpdate\(|\bfor\s+update\b/i;

it('rows are locked with FOR NO KEY UPDATE', () => {
  const files = sourceFiles(SOURCE).filter((path) => !isTest(path));
  expect(files.length).toBeGreaterThan(100);
  const blocking = files.filter((path) => BLOCKS_FOREIGN_KEYS.test(readFileSync(path, 'utf8')));
  expect(blocking.map((path) => relative(SOURCE, path))).toEqual([]);
});
