import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTestDatabase, type TestDatabase } from '@hoodcloud/testkit/postgres';
import pg from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openDatabase, openPool } from '../../db/database.ts';
import { migrationNames, runMigrations } from '../../db/migrate.ts';
import { type DatabaseCopy, loadDatabase, saveDatabase } from './database-copy.ts';

const AWKWARD = "tab\there\n\\.\n\\N 'é' \r";
const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-copy-'));
const owner = `owner_${randomBytes(4).toString('hex')}`;
let source: TestDatabase;
let target: TestDatabase;
let targetUrl: string;
let copy: DatabaseCopy;

async function query(url: string, text: string, values?: unknown[]): Promise<unknown[]> {
  const client = new pg.Client(url);
  await client.connect();
  return (await client.query(text, values).finally(() => client.end())).rows;
}

const addMessage = (url: string) =>
  query(
    url,
    "insert into engine_messages (workflow_type, workflow_id, signal) values ('RolloutWorkflow', $1, 'wake') returning id",
    [AWKWARD],
  );

beforeAll(async () => {
  const empty = () => createTestDatabase({ template: 'empty', migrate: async () => undefined });
  [source, target] = [await empty(), await empty()];
  // The source is one migration behind, like a backup of an older release.
  const db = openDatabase(openPool(source.url, { max: 1, onIdleError: () => undefined }));
  await runMigrations(db, (await migrationNames()).sort().at(-2)).finally(() => db.destroy());
  await addMessage(source.url);
  copy = await saveDatabase(source.url, folder);
  // Managed Postgres services give no superuser.
  await query(
    source.url,
    `create role ${owner} login password 'owner'; alter database ${target.name} owner to ${owner}`,
  );
  targetUrl = Object.assign(new URL(target.url), { username: owner, password: 'owner' }).href;
});

afterAll(async () => {
  await target.drop();
  await query(source.url, `drop role ${owner}`);
  await source.drop();
  rmSync(folder, { recursive: true });
});

it('refuses a copy from a newer release, and a database that is in use', async () => {
  await expect(loadDatabase(targetUrl, folder, { ...copy, migration: '9999_x' })).rejects.toThrow('newer release');
  await expect(loadDatabase(source.url, folder, copy)).rejects.toThrow('Use an empty one');
});

it('leaves nothing of an incomplete copy, and loads a whole one with its sequences and constraints', async () => {
  const tables = copy.tables.map((table) => (table.rows === 1 ? { ...table, rows: 2 } : table));
  await expect(loadDatabase(targetUrl, folder, { ...copy, tables })).rejects.toThrow('has 1 of 2 rows');

  await loadDatabase(targetUrl, folder, copy);
  const rows = 'select to_jsonb(m) from engine_messages m';
  expect(await query(targetUrl, rows)).toMatchObject(await query(source.url, rows));
  expect(await addMessage(targetUrl)).toEqual([{ id: 2 }]);
  expect(await query(targetUrl, 'select name from kysely_migration')).toHaveLength((await migrationNames()).length);
  const keys =
    "select pg_get_constraintdef(oid) from pg_constraint where contype = 'f' and conrelid = 'rollout_nodes'::regclass order by 1";
  expect(await query(targetUrl, keys)).toEqual(expect.arrayContaining(await query(source.url, keys)));
});
