import { readdir, readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { type Kysely, sql } from 'kysely';
import { type Migration, type MigrationProvider, Migrator } from 'kysely/migration';
import type { Database } from './database.ts';

const FOLDER = fileURLToPath(new URL('./migrations/', import.meta.url));
/** The key of Kysely's own lock, which release 0.1.0 takes. */
const MIGRATION_LOCK = '3853314791062309107';

/** Plain `.sql` files, in order of their names, forward only. */
class SqlFileMigrations implements MigrationProvider {
  async getMigrations(): Promise<Record<string, Migration>> {
    const names = (await readdir(FOLDER)).filter((name) => name.endsWith('.sql'));
    const entries = await Promise.all(
      names.map(async (name) => {
        const text = await readFile(`${FOLDER}/${name}`, 'utf8');
        return [
          name.replace(/\.sql$/, ''),
          {
            up: (db: Kysely<unknown>) =>
              sql
                .raw(text)
                .execute(db)
                .then(() => undefined),
          },
        ] as const;
      }),
    );
    return Object.fromEntries(entries);
  }
}

/**
 * Brings the database to the newest schema; safe to run from many processes at once and through a transaction pooler.
 * @returns names of the migrations that ran
 * @throws the database's error, naming the migration that failed; nothing of it is kept
 */
export async function migrate(db: Database): Promise<string[]> {
  return db.connection().execute(async (connection) => {
    // Not `db.transaction()`: the migrator refuses to run in one.
    await sql`begin`.execute(connection);
    try {
      await sql`select pg_advisory_xact_lock(${MIGRATION_LOCK})`.execute(connection);
      const ran = await runMigrations(connection);
      await sql`commit`.execute(connection);
      return ran;
    } catch (error) {
      // A rollback fails only on a broken connection, where the first error says more.
      await sql`rollback`.execute(connection).catch(() => undefined);
      throw error;
    }
  });
}

/** The names of this release's migrations. */
export async function migrationNames(): Promise<string[]> {
  return Object.keys(await new SqlFileMigrations().getMigrations());
}

/**
 * Runs migrations in the caller's transaction, without a lock.
 * @param last the migration to stop after; by default the newest
 */
export async function runMigrations(db: Database, last?: string): Promise<string[]> {
  const migrator = new Migrator({ db, provider: new SqlFileMigrations(), disableTransactions: true });
  const { error, results } = await (last === undefined ? migrator.migrateToLatest() : migrator.migrateTo(last));
  const failed = results?.find((result) => result.status === 'Error');
  if (error) {
    const cause = error instanceof Error ? error.message : String(error);
    throw new Error(failed ? `migration ${failed.migrationName} failed: ${cause}` : `migrations failed: ${cause}`, {
      cause: error,
    });
  }
  return (results ?? []).map((result) => result.migrationName);
}
