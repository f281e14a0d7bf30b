import { createHash } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createMigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { until } from '@hoodcloud/testkit/until';
import { sql } from 'kysely';
import pg from 'pg';
import { expect, it, type TestContext } from 'vitest';
import { type Database, openDatabase, openPool } from '../db/database.ts';
import { behindFence } from '../db/fence.ts';
import { Leadership } from '../leadership/leadership.ts';
import type { LeaseTimes } from '../leadership/lease-store.ts';
import { startPgBouncer } from '../testing/network/pgbouncer.ts';
import { type Direction, startSilentProxy } from '../testing/network/silent-proxy.ts';
import { ReconcilerRunner } from './reconciler-runner.ts';

const BOTH: Direction[] = ['to the server', 'to the client'];
const NEVER_EXPIRES: LeaseTimes = { leaseMs: 3_600_000, renewMs: 50, timeoutMs: 60_000 };
const ignore = (): void => undefined;

const write = (db: Database, writer: string) => sql`insert into writes (writer) values (${writer})`.execute(db);

/** A database, and reconcilers whose one leader loop records each of its writes in it. */
async function cluster({ onTestFinished }: TestContext) {
  const database = await createMigratedDatabase();
  onTestFinished(() => database.dispose());
  await sql`create table writes (id serial, writer text, at timestamptz default clock_timestamp())`.execute(
    database.db,
  );
  const warnings: string[] = [];
  const log = { info: ignore, error: ignore, warn: (_: object, message: string) => void warnings.push(message) };
  const writes = async () =>
    (await sql<{ writer: string; at: Date }>`select writer, at from writes order by id`.execute(database.db)).rows;
  return {
    ...database,
    log,
    warnings,
    firstWriteOf: (name: string) =>
      until(`a write of ${name}`, async () => (await writes()).find(({ writer }) => writer === name)),
    /** Who wrote, in order, without repetitions. */
    turns: async () => (await writes()).map(({ writer }) => writer).filter((it, at, all) => it !== all[at - 1]),
    proxy: async (url = database.url) => {
      const proxy = await startSilentProxy(url);
      return { ...proxy, closeFirst: () => onTestFinished(proxy.close) };
    },
    start: async (name: string, urls: { lease: string; work?: string }, leaseTimes?: LeaseTimes) => {
      const db = openDatabase(openPool(urls.work ?? urls.lease, { max: 2, onIdleError: ignore }));
      const run = async (): Promise<number> => {
        await write(db, name);
        await db.transaction().execute(async (tx) => {
          // Like the event relay. A transaction that a cut leaves open would block the next leader here.
          await sql`select pg_advisory_xact_lock(1)`.execute(tx);
          await write(tx, name);
          await sql`select pg_sleep(0.05)`.execute(tx);
        });
        return 0;
      };
      const reconcilers = [{ name: 'writer', runs: 'leader' as const, intervalMs: 10, wokenBy: null, run }];
      const options = { databaseUrl: urls.lease, directUrl: database.url, log, reconcilers };
      const runner = new ReconcilerRunner({ ...options, ...(leaseTimes && { leaseTimes }) });
      await runner.start();
      onTestFinished(() => runner.stop().then(() => db.destroy()));
      return runner;
    },
  };
}

it.concurrent.for([
  { cut: ['to the server'], pooler: false, poolIsCut: true },
  { cut: ['to the client'], pooler: false, poolIsCut: true },
  { cut: BOTH, pooler: false, poolIsCut: true },
  { cut: BOTH, pooler: false, poolIsCut: false },
  { cut: BOTH, pooler: true, poolIsCut: true },
] as { cut: Direction[]; pooler: boolean; poolIsCut: boolean }[])(
  'another instance leads within 15 s of a silent cut, and the two never write in turns: %j',
  async ({ cut, pooler, poolIsCut }, context) => {
    const lab = await cluster(context);
    const bouncer = pooler ? await startPgBouncer(lab.url) : null;
    context.onTestFinished(() => bouncer?.stop());
    const url = bouncer?.url ?? lab.url;
    const proxy = await lab.proxy(url);
    await lab.start('old', { lease: proxy.url, work: poolIsCut ? proxy.url : url });
    proxy.closeFirst();
    await lab.firstWriteOf('old');
    await lab.start('new', { lease: url });
    const cutAt = Date.now();
    proxy.cut(cut);
    const { at } = await lab.firstWriteOf('new');
    context.expect(at.getTime() - cutAt).toBeLessThan(15_000);
    await until('the old leader to notice', async () => lab.warnings.some((it) => it.includes('no longer the leader')));
    context.expect(await lab.turns()).toEqual(['old', 'new']);
  },
);

it('a leader that still believes it leads can commit nothing, not even a transaction that was open', async (context) => {
  const lab = await cluster(context);
  const proxy = await lab.proxy();
  const names = ['writer', 'second', 'third'];
  const elect = async (databaseUrl: string) => {
    const leadership = new Leadership({ databaseUrl, log: lab.log, names, onElected: ignore, times: NEVER_EXPIRES });
    leadership.start();
    context.onTestFinished(() => leadership.stop());
    return Promise.all(names.map((name) => until(name, async () => leadership.fenceOf(name))));
  };
  const [first, second, third] = await elect(proxy.url);
  proxy.closeFirst();
  if (!first || !second || !third) throw new Error('a fence is missing');
  const progress = new EventEmitter();
  const open = behindFence(first, () =>
    lab.db.transaction().execute(async (tx) => {
      await write(tx, 'old');
      progress.emit('written');
      await once(progress, 'replaced');
    }),
  );
  await once(progress, 'written');
  proxy.cut(BOTH);
  // Repeated, because a renewal may still be on its way.
  const expire = () => sql`update leader_leases set expires_at = now() where token = 1`.execute(lab.db);
  await Promise.all([elect(lab.url), until('a new holder', async () => (await expire()).numAffectedRows === 0n)]);

  expect([first, second, third].map(({ signal }) => signal.aborted)).toEqual([false, false, false]);
  progress.emit('replaced');
  await expect(open).rejects.toThrow();
  await expect(behindFence(second, () => write(lab.db, 'old'))).rejects.toThrow('no longer the leader for second');
  const inTransaction = () => lab.db.transaction().execute((tx) => write(tx, 'old'));
  await expect(behindFence(third, inTransaction)).rejects.toThrow('no longer the leader for third');
  expect(await lab.turns()).toEqual([]);
});

it('the lease of a killed process is free before it expires', async (context) => {
  const lab = await cluster(context);
  const proxy = await lab.proxy();
  await lab.start('killed', { lease: proxy.url }, NEVER_EXPIRES);
  await lab.firstWriteOf('killed');
  proxy.close();
  await lab.start('restarted', { lease: lab.url }, NEVER_EXPIRES);
  await lab.firstWriteOf('restarted');
  expect(await lab.turns()).toEqual(['killed', 'restarted']);
});

it('behind PgBouncer one instance leads, and hands over when it stops', async (context) => {
  const lab = await cluster(context);
  const bouncer = await startPgBouncer(lab.url, ['default_pool_size = 2']);
  context.onTestFinished(bouncer.stop);
  const first = await lab.start('first', { lease: bouncer.url }, NEVER_EXPIRES);
  await lab.firstWriteOf('first');
  await lab.start('second', { lease: bouncer.url }, NEVER_EXPIRES);
  await until('many more writes', async () => (await sql`select from writes`.execute(lab.db)).rows.length > 20);
  await first.stop();
  await lab.firstWriteOf('second');
  expect(await lab.turns()).toEqual(['first', 'second']);
});

it('yields to a reconciler of release 0.1.0, and leads again when that one stops', async (context) => {
  const lab = await cluster(context);
  await lab.start('new', { lease: lab.url }, NEVER_EXPIRES);
  await lab.firstWriteOf('new');
  const legacy = new pg.Client({ connectionString: lab.url });
  await legacy.connect();
  const key = createHash('sha256').update('hoodcloud reconciler writer').digest().readBigInt64BE(0).toString();
  await legacy.query('select pg_advisory_lock($1)', [key]);
  const writeAsLegacy = () => legacy.query("insert into writes (writer) values ('0.1.0')");
  await writeAsLegacy();
  await until('the warning', async () => lab.warnings.some((it) => it.includes('release 0.1.0 leads')));
  await writeAsLegacy();
  await legacy.end();
  await expect.poll(lab.turns).toEqual(['new', '0.1.0', 'new']);
});
