import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { sql } from 'kysely';
import type { Database } from './database.ts';
import type { Notifications } from './notifications.ts';

const CHANNEL = 'listen_check';
const TIMES = { waitMs: 5000, retryMs: 5000 };

const WITHOUT_DIRECT_URL =
  'NOTIFY does not reach this process, so it reacts only at its polling intervals. If DATABASE_URL points to a pooler ' +
  'in transaction mode, such as PgBouncer, set HOODCLOUD_DATABASE_DIRECT_URL to Postgres itself';
const WITH_DIRECT_URL =
  'NOTIFY does not reach this process, so it reacts only at its polling intervals. HOODCLOUD_DATABASE_DIRECT_URL must ' +
  'be reachable and point to the same database as DATABASE_URL, on the primary, without a pooler in transaction mode';

export interface ListenCheck {
  readonly db: Database;
  readonly notifications: Pick<Notifications, 'listen'>;
  readonly hasDirectUrl: boolean;
  /** Called once with the problem, if there is one, and with null when the check passes. */
  readonly report: (problem: string | null) => void;
  readonly signal: AbortSignal;
}

/** Sends notifications through the pool until one arrives on the LISTEN connection, or the signal aborts. */
export async function checkListen(check: ListenCheck, times = TIMES): Promise<void> {
  const { db, notifications, signal } = check;
  const id = randomUUID();
  const arrived = new AbortController();
  const done = AbortSignal.any([signal, arrived.signal]);
  const wait = (ms: number): Promise<void> => sleep(ms, undefined, { signal: done }).catch(() => undefined);
  const unlisten = await notifications.listen(CHANNEL, (payload) => payload === id && arrived.abort());
  let reported = false;
  while (!done.aborted) {
    // A database that is down is reported elsewhere, and says nothing about NOTIFY.
    const sent = await sql`select pg_notify(${CHANNEL}, ${id})`.execute(db).catch(() => null);
    await wait(times.waitMs);
    if (sent && !done.aborted && !reported) {
      check.report(check.hasDirectUrl ? WITH_DIRECT_URL : WITHOUT_DIRECT_URL);
      reported = true;
    }
    await wait(times.retryMs);
  }
  unlisten();
  if (arrived.signal.aborted) check.report(null);
}
