import { readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { isTest } from './import-rules.ts';
import { sourceFiles } from './read-imports.ts';

const SOURCE = resolve(import.meta.dirname, '../../packages/controlplane/src');
const WRITE = /(?:(?:insertInto|updateTable|deleteFrom|mergeInto)\(\s*'|\b(?:insert into|update|delete from)\s+)(\w+)/g;

const schema = readFileSync(join(SOURCE, 'db/schema.sql'), 'utf8');
const tables = [...schema.matchAll(/^create table (\w+)/gm)].map(([, name]) => name);
const files = sourceFiles(SOURCE)
  .filter((path) => !isTest(path))
  .map((path) => ({ folder: dirname(relative(SOURCE, path)), text: readFileSync(path, 'utf8') }));

/** Retention is left out: it only removes what has expired, by rules that span tables. */
function sharedTables(sources) {
  const writes = sources
    .filter(({ folder }) => folder !== 'retention')
    .flatMap(({ folder, text }) => [...text.matchAll(WRITE)].map(([, table]) => ({ table, folder })));
  return tables.flatMap((name) => {
    const writers = new Set(writes.filter(({ table }) => table === name).map(({ folder }) => folder));
    return writers.size > 1 ? [`${name} is written by ${[...writers].sort().join(' and ')}`] : [];
  });
}

it('each table is written by one folder', () => {
  expect(sharedTables(files)).toEqual([]);
});

it.each(["db.updateTable('rollout_nodes')", 'sql`delete from\n  rollout_nodes`'])(
  'a second writer is found: %j',
  (text) => {
    expect(sharedTables([...files, { folder: 'gateway', text }])).toEqual([
      'rollout_nodes is written by gateway and rollouts/store',
    ]);
  },
);
