import { createHash, randomUUID } from 'node:crypto';
import pg from 'pg';
import { Connection } from '../db/connection.ts';

export interface LeaseTimes {
  /** How long a lease lasts without renewal, by the database's clock. */
  readonly leaseMs: number;
  /** How often leases are renewed, or tried for. */
  readonly renewMs: number;
  /** How long the database may take to answer before the leases are given up. */
  readonly timeoutMs: number;
}

/** A session that keeps the holder of a lease from leading. */
export interface Blocker {
  readonly name: string;
  readonly pid: number;
  /** A reconciler of release 0.1.0; otherwise a transaction of the previous leader. */
  readonly legacy: boolean;
}

const literal = pg.escapeLiteral;

/**
 * The leases of one connection. A new connection is a new holder.
 *
 * A leader's transaction takes its loop's advisory lock in shared mode and then checks the token. So once the token has
 * changed and nobody holds that lock, no earlier leader can commit. Release 0.1.0 leads by holding the same lock
 * exclusively, which keeps the two releases from writing at the same time.
 *
 * Each statement is sent as a single message without parameters, so a cut connection never leaves a lease row locked.
 */
export class LeaseStore {
  readonly #holder = literal(randomUUID());
  readonly #connection: Connection;
  readonly #times: LeaseTimes;

  constructor(connectionString: string, times: LeaseTimes) {
    this.#times = times;
    this.#connection = new Connection({ connectionString, application_name: 'hoodcloud leader' });
    this.#connection.on('error', () => undefined); // The next query fails too.
  }

  async connect(): Promise<void> {
    await this.#connection.connect();
  }

  /**
   * Renews this holder's leases, and takes those that have expired or whose holder has disconnected.
   * @param succeeded the loops that have finished a run since the last call
   * @returns the token of each lease that is now held
   */
  async claim(names: readonly string[], succeeded: readonly string[]): Promise<Map<string, number>> {
    const rows = await this.#query<{ name: string; token: number }>(`
      insert into leader_leases as lease (name, holder, backend_pid, expires_at)
      select name, ${this.#holder},
             case when pg_backend_pid() = ${Number(this.#connection.processID)} then pg_backend_pid() end,
             now() + interval '${this.#times.leaseMs} milliseconds'
        from unnest(array[${names.map(literal).join()}]) as name order by name
      on conflict (name) do update
         set holder = excluded.holder, backend_pid = excluded.backend_pid, expires_at = excluded.expires_at,
             succeeded_at = case when lease.name = any(array[${succeeded.map(literal).join()}]::text[])
                                 then now() else lease.succeeded_at end,
             token = lease.token + (lease.holder <> excluded.holder)::int
       where lease.holder = excluded.holder or lease.expires_at <= now()
          or lease.backend_pid is not null and not exists (select from pg_stat_get_activity(lease.backend_pid))
      returning name, token`);
    return new Map(rows.map(({ name, token }) => [name, token]));
  }

  /**
   * Ends the open transactions of earlier leaders, whose row locks would otherwise outlive a cut connection.
   * @param held every loop whose lease is held
   * @param starting those of them that this process does not lead yet
   * @returns the sessions that were in the way; a loop may start once a call finds none
   */
  async evict(held: readonly string[], starting: readonly string[]): Promise<Blocker[]> {
    const loops = held.map((name) => `(${literal(name)}, ${lockKey(name)}, ${starting.includes(name)})`);
    return this.#query<Blocker>(`
      with holders as materialized (
        select name, pid, mode = 'ExclusiveLock' as legacy
          from pg_locks join (values ${loops.join()}) as loop (name, key, starting)
            on key = (classid::bigint << 32 | objid::bigint)
         where locktype = 'advisory' and objsubid = 1 and granted and (starting or mode = 'ExclusiveLock')
           and database = (select oid from pg_database where datname = current_database())
      )
      select name, pid, legacy, case when not legacy and usename = current_user then pg_terminate_backend(pid) end
        from holders left join pg_stat_activity using (pid)`);
  }

  /** The statements with which a transaction proves that it belongs to the current leader. */
  checks(name: string, token: number): string[] {
    return [
      `select pg_try_advisory_xact_lock_shared(${lockKey(name)}) as passed`,
      `select holder = ${this.#holder} and token = ${token} as passed from leader_leases where name = ${literal(name)}`,
    ];
  }

  /** Lets another process take over at once. */
  async release(): Promise<void> {
    await this.#query(`
      update leader_leases set expires_at = '-infinity'
       where name in (select name from leader_leases where holder = ${this.#holder} order by name for no key update)`);
  }

  close(): void {
    this.#connection.end().catch(() => undefined); // it is destroyed anyway
    this.#connection.destroy();
  }

  async #query<Row extends pg.QueryResultRow>(text: string): Promise<Row[]> {
    return (await this.#connection.queryWithin<Row>(this.#times.timeoutMs, text)).rows;
  }
}

/** The loop's advisory lock, as SQL. It must stay what release 0.1.0 computes. */
function lockKey(name: string): string {
  return `'${createHash('sha256').update(`hoodcloud reconciler ${name}`).digest().readBigInt64BE(0)}'::bigint`;
}
