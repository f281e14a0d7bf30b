import { createReadStream, createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import pg from 'pg';
import { from as copyFrom, to as copyTo } from 'pg-copy-streams';
import { z } from 'zod';
import { type Database, openDatabase, openPool } from '../../db/database.ts';
import { migrationNames, runMigrations } from '../../db/migrate.ts';
import { BackupError } from './backup-error.ts';

// The embedded Postgres has no pg_dump, and pg_dump's output does not load into an older Postgres. So a copy holds
// only rows, in the text format of COPY, and the schema comes from the migrations.

const name = z.string().regex(/^\w+$/);

/** Describes a copy. The rows of each table are in a file with the table's name. */
export const databaseCopySchema = z.object({
  /** The last migration that had run. */
  migration: name,
  tables: z.array(z.object({ name, columns: z.array(name), rows: z.number() })),
  sequences: z.array(z.object({ name, value: z.string() })),
});
export type DatabaseCopy = z.infer<typeof databaseCopySchema>;

const TABLES = `
  select c.relname as name, array_agg(a.attname::text order by a.attnum) as columns
    from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attgenerated = ''
   where c.relnamespace = current_schema()::regnamespace and c.relkind = 'r' and c.relname not like 'kysely%'
   group by c.relname order by c.relname`;
const SEQUENCES = `
  select sequencename as name, last_value::text as value from pg_sequences
   where schemaname = current_schema() and last_value is not null`;
/** Foreign keys would dictate an order of tables and rows, and old rows may break a constraint that is NOT VALID. */
const CONSTRAINTS = `
  select conrelid::regclass::text as "table", quote_ident(conname) as name, pg_get_constraintdef(oid) as definition
    from pg_constraint where connamespace = current_schema()::regnamespace and (contype = 'f' or not convalidated)`;

/** Copies one consistent snapshot into an existing directory. Writers are not blocked. */
export function saveDatabase(url: string, folder: string): Promise<DatabaseCopy> {
  return inTransaction(url, 'isolation level repeatable read read only', async (client) => {
    const last = await client.query<{ name: string }>('select max(name) as name from kysely_migration');
    const tables: DatabaseCopy['tables'] = [];
    for (const table of (await client.query<{ name: string; columns: string[] }>(TABLES)).rows) {
      const rows = client.query(copyTo(`copy ${withColumns(table)} to stdout`));
      await pipeline(rows, createWriteStream(join(folder, table.name)));
      tables.push({ ...table, rows: rows.rowCount });
    }
    const sequences = (await client.query(SEQUENCES)).rows;
    return databaseCopySchema.parse({ migration: last.rows[0]?.name, tables, sequences });
  });
}

/**
 * Loads a copy into an empty database and migrates it, in one transaction. The database's owner may do this.
 * @throws BackupError when the database has tables, or the copy is from a newer release or incomplete
 */
export async function loadDatabase(url: string, folder: string, copy: DatabaseCopy): Promise<void> {
  if (!(await migrationNames()).includes(copy.migration)) {
    throw new BackupError(`The backup is from a newer release (migration ${copy.migration}). Upgrade hoodcloud first.`);
  }
  await inTransaction(url, 'read write', async (client, db) => {
    const [existing] = (await client.query<{ name: string }>(TABLES)).rows;
    if (existing) {
      throw new BackupError(
        `The database "${client.database}" has tables, such as ${existing.name}. Use an empty one.`,
      );
    }
    await runMigrations(db, copy.migration);
    const constraints = (await client.query<{ table: string; name: string; definition: string }>(CONSTRAINTS)).rows;
    for (const it of constraints) await client.query(`alter table ${it.table} drop constraint ${it.name}`);
    for (const table of copy.tables) await loadTable(client, folder, table);
    for (const it of constraints) {
      await client.query(`alter table ${it.table} add constraint ${it.name} ${it.definition}`);
    }
    for (const { name, value } of copy.sequences) await client.query('select setval($1, $2)', [name, value]);
    await runMigrations(db);
    await client.query('analyze');
  });
}

async function loadTable(client: pg.Client, folder: string, table: DatabaseCopy['tables'][number]): Promise<void> {
  await client.query(`truncate ${pg.escapeIdentifier(table.name)}`); // a migration may have inserted rows
  const rows = client.query(copyFrom(`copy ${withColumns(table)} from stdin`));
  await pipeline(createReadStream(join(folder, table.name)), rows);
  if (rows.rowCount === table.rows) return;
  throw new BackupError(`The backup is incomplete: ${table.name} has ${rows.rowCount} of ${table.rows} rows.`);
}

function withColumns({ name, columns }: { name: string; columns: readonly string[] }): string {
  return `${pg.escapeIdentifier(name)} (${columns.map(pg.escapeIdentifier).join(', ')})`;
}

/** COPY needs the driver's client and the migrations need Kysely, so the work gets one connection in both forms. */
async function inTransaction<Result>(
  url: string,
  mode: string,
  work: (client: pg.Client, db: Database) => Promise<Result>,
): Promise<Result> {
  const pool = openPool(url, { max: 1, onIdleError: () => undefined }); // the query that is hit reports it
  const acquired = new Promise<pg.Client>((done) => pool.once('acquire', (client) => done(client as pg.Client)));
  const db = openDatabase(pool);
  try {
    return await db.connection().execute(async (connection) => {
      const client = await acquired;
      await client.query(`begin ${mode}; set local statement_timeout = 0; set local datestyle = iso`);
      const result = await work(client, connection);
      await client.query('commit');
      return result;
    });
  } finally {
    await db.destroy(); // rolls back after a failure
  }
}
