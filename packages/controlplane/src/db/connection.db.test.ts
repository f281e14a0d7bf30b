import { chmodSync } from 'node:fs';
import { dirname } from 'node:path';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { createTestDatabase } from '@hoodcloud/testkit/postgres';
import { sql } from 'kysely';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { driverUrl } from '../config/database-url.ts';
import { TestAuthority } from '../testing/gateway/certificates.ts';
import { type PgBouncer, startPgBouncer } from '../testing/network/pgbouncer.ts';
import { startSilentProxy } from '../testing/network/silent-proxy.ts';
import { type Database, openDatabase, openPool } from './database.ts';
import { checkListen } from './listen-check.ts';
import { migrate } from './migrate.ts';
import { Notifications } from './notifications.ts';

const ignore = (): void => undefined;
const authority = new TestAuthority();
let database: MigratedDatabase;
let bouncer: PgBouncer;

beforeAll(async () => {
  database = await createMigratedDatabase();
  authority.issue('server', 'DNS:localhost');
  chmodSync(dirname(authority.path('server.key')), 0o755);
  chmodSync(authority.path('server.key'), 0o644);
  bouncer = await startPgBouncer(database.url, [
    'client_tls_sslmode = allow',
    `client_tls_key_file = ${authority.path('server.key')}`,
    `client_tls_cert_file = ${authority.path('server.pem')}`,
  ]);
});
afterAll(async () => {
  await bouncer.stop();
  await database.dispose();
  authority.dispose();
});

function open(url: string, queryTimeoutMs = 0): Database {
  const db = openDatabase(openPool(driverUrl(url, undefined), { max: 1, onIdleError: ignore }), queryTimeoutMs);
  onTestFinished(() => db.destroy());
  return db;
}

const ping = (db: Database) => sql`select 1`.execute(db);

describe('a silent server', () => {
  it('fails a query at its timeout, and the next query gets a new connection', async () => {
    const proxy = await startSilentProxy(database.url);
    const db = open(proxy.url, 2000);
    onTestFinished(proxy.close);
    await ping(db);
    proxy.cut(['to the client']);
    proxy.heal();
    await expect(ping(db)).rejects.toThrow('Postgres did not answer within 2 s');
    await expect(ping(db)).resolves.toBeDefined();
  });

  it('fails to connect at connect_timeout', async () => {
    const proxy = await startSilentProxy(database.url);
    onTestFinished(proxy.close);
    proxy.cut(['to the server']);
    await expect(ping(open(`${proxy.url}?connect_timeout=1`))).rejects.toThrow('timeout');
  });

  it('is noticed by the LISTEN connection, which reconnects and wakes its listeners', async () => {
    const proxy = await startSilentProxy(database.url);
    onTestFinished(proxy.close);
    const notifications = await Notifications.open(proxy.url, ignore, { pingMs: 50, timeoutMs: 1000 });
    onTestFinished(() => notifications.close());
    const woken: unknown[] = [];
    await notifications.listen('news', (payload) => woken.push(payload));
    proxy.cut(['to the server', 'to the client']);
    proxy.heal();
    await expect.poll(() => woken).toContain(null);
  });

  it('is also probed by Postgres, so that a vanished client releases its locks', async () => {
    const { rows } = await sql`show tcp_keepalives_idle`.execute(database.db);
    expect(rows).toEqual([{ tcp_keepalives_idle: '10' }]);
  });
});

describe('PgBouncer in transaction mode', () => {
  it('runs concurrent migrations once and leaves no lock behind', async () => {
    const empty = await createTestDatabase({ template: 'unmigrated', migrate: async () => undefined });
    onTestFinished(empty.drop);
    const url = new URL(`/${empty.name}`, bouncer.url).href;
    const ran = await Promise.all([open(url), open(url), open(url)].map(migrate));
    expect(ran.filter((names) => names.length > 0)).toHaveLength(1);
    const locks = sql`select from pg_locks join pg_database on oid = database where datname = ${empty.name} and locktype = 'advisory'`;
    expect((await locks.execute(database.db)).rows).toEqual([]);
  });

  async function firstReport(listenUrl: string, hasDirectUrl: boolean, waitMs: number): Promise<string | null> {
    const notifications = await Notifications.open(listenUrl, ignore);
    onTestFinished(() => notifications.close());
    const stop = new AbortController();
    const reports: (string | null)[] = [];
    const report = (problem: string | null): void => {
      reports.push(problem);
      stop.abort();
    };
    const check = { db: open(bouncer.url), notifications, hasDirectUrl, report, signal: stop.signal };
    await checkListen(check, waitMs);
    expect(reports).toHaveLength(1);
    return reports[0] ?? null;
  }

  it('passes the self-test with a direct URL', async () => {
    expect(await firstReport(database.url, true, 60_000)).toBeNull();
  });

  it('fails the self-test without one, and names the setting', async () => {
    expect(await firstReport(bouncer.url, false, 100)).toMatch(/PgBouncer, set HOODCLOUD_DATABASE_DIRECT_URL/);
  });

  it('fails the self-test when the direct URL names another database', async () => {
    expect(await firstReport(new URL('/postgres', database.url).href, true, 100)).toMatch(/the same database/);
  });
});

describe('sslmode', () => {
  const ca = `sslrootcert=${authority.path('ca.pem')}`;
  const at = (host: string, query: string) => open(`${bouncer.url.replace('127.0.0.1', host)}?${query}`);

  it.each(['sslmode=prefer', 'sslmode=require', 'sslmode=verify-ca', 'sslmode=verify-full', 'sslrootcert=system'])(
    '%s rejects an unknown CA and says what to set',
    (query) => expect(ping(at('localhost', query))).rejects.toThrow(/DATABASE_URL.*sslrootcert=FILE.*uselibpqcompat/),
  );

  it('require still checks the host name', () =>
    expect(ping(at('127.0.0.1', `sslmode=require&${ca}`))).rejects.toThrow(/altnames/));

  it.each([`sslmode=require&${ca}`, 'sslmode=require&uselibpqcompat=true'])('connects with %s', (query) =>
    expect(ping(at('localhost', query))).resolves.toBeDefined(),
  );

  it('prefer does not fall back to plain text, and says so', () =>
    expect(ping(open(`${database.url}?sslmode=prefer`))).rejects.toThrow(/DATABASE_URL.*sslmode=disable/));
});
