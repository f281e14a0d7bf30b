import {
  Kysely,
  PostgresAdapter,
  PostgresDialect,
  type PostgresPoolClient,
  type RawBuilder,
  sql,
  type Transaction,
} from 'kysely';
import pg from 'pg';
import { Connection, SERVER_KEEPALIVE } from './connection.ts';
import { currentFence, FencedQueries } from './fence.ts';
import type { Tables } from './generated/tables.ts';

export type Database = Kysely<Tables>;
/** A database or a transaction: repositories take either, so that a caller can put several writes into one. */
export type Db = Kysely<Tables> | Transaction<Tables>;

// Ids and heights stay far below 2^53, so 64-bit integers come as numbers.
pg.types.setTypeParser(pg.types.builtins.INT8, Number);

const SETUP_TIMEOUT_MS = 10_000;
/** Longer than the pause between bursts of loops. Each new connection costs Postgres a process with cold caches. */
const IDLE_MS = 70_000;

/**
 * Opens a pool. The next query replaces a broken connection, so its error is only reported. Every client needs an error
 * listener: an unhandled error between two queries of a transaction would crash the process.
 */
export function openPool(
  connectionString: string,
  options: { max: number; onIdleError: (error: Error) => void },
): pg.Pool {
  const pool = new pg.Pool({
    connectionString,
    max: options.max,
    idleTimeoutMillis: IDLE_MS,
    application_name: 'hoodcloud',
    Client: Connection,
    onConnect: async (client) => {
      client.on('error', options.onIdleError);
      await (client as Connection).queryWithin(SETUP_TIMEOUT_MS, SERVER_KEEPALIVE);
    },
  });
  pool.on('error', () => undefined); // already reported by the client's listener above
  return pool;
}

/**
 * Destroying the returned instance closes the pool.
 * @param pool from `openPool`
 * @param queryTimeoutMs how long a query may take before its connection is closed; 0 for no limit
 */
export function openDatabase(pool: pg.Pool, queryTimeoutMs = 0): Database {
  const connect = (): Promise<PostgresPoolClient> => checkOut(pool, queryTimeoutMs);
  return new Kysely<Tables>({
    dialect: new Dialect({ pool: { connect, options: pool.options, end: () => pool.end() } }),
  });
}

async function checkOut(pool: pg.Pool, timeoutMs: number): Promise<PostgresPoolClient> {
  const fence = currentFence();
  const client = (await pool.connect()) as pg.PoolClient & Connection;
  const query = (text: string, values?: unknown[]): Promise<unknown> => client.queryWithin(timeoutMs, text, values);
  const queries = fence ? new FencedQueries(fence, query) : { query };
  // Whatever closed the fence may have cut this connection too, and the work must not wait for its timeout.
  const interrupt = (): void => client.destroy(fence?.signal.reason);
  fence?.signal.addEventListener('abort', interrupt);
  return {
    query: (text: string, values: unknown[]) => queries.query(text, values),
    release: (broken?: boolean) => {
      fence?.signal.removeEventListener('abort', interrupt);
      client.release(broken || client.connection.stream.destroyed);
    },
  } as PostgresPoolClient;
}

/** Kysely locks migrations for the session, which a transaction pooler does not keep. `migrate` has its own lock. */
class AdapterWithoutMigrationLock extends PostgresAdapter {
  override acquireMigrationLock = (): Promise<void> => Promise.resolve();
  override releaseMigrationLock = (): Promise<void> => Promise.resolve();
}

class Dialect extends PostgresDialect {
  override createAdapter(): PostgresAdapter {
    return new AdapterWithoutMigrationLock();
  }
}

/** Runs the work in the caller's transaction, or in a new one if the caller has none. */
export function inTransaction<Result>(db: Db, work: (tx: Db) => Promise<Result>): Promise<Result> {
  return db.isTransaction ? work(db) : db.transaction().execute(work);
}

/** A value for a jsonb column. Needed because the driver would send an array as a Postgres array. */
export function json(value: unknown): RawBuilder<unknown> {
  return sql`${JSON.stringify(value)}::jsonb`;
}

/** Case-insensitive substring match on a column such as `n.name`. `%` and `_` are not wildcards. */
export function containsText(column: string, part: string) {
  return sql<boolean>`position(lower(${part}) in lower(${sql.ref(column)})) > 0`;
}

/** The database time in epoch milliseconds. Rules compare it with timestamps that the database wrote. */
export async function databaseNow(db: Db): Promise<number> {
  const { rows } = await sql<{ now: Date }>`select clock_timestamp() as now`.execute(db);
  const now = rows[0]?.now;
  if (!now) throw new Error('the database did not return the current time');
  return now.getTime();
}
