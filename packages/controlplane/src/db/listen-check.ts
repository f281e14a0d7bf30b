import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { sql } from 'kysely';
import type { Database } from './database.ts';
import type { Notifications } from './notifications.ts';

const CHANNEL = 'listen_check';
const WAIT_MS = 2000;
/** A process that is busy starting can miss one deadline although the notification has arrived. */
const MISSES = 3;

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
export async function checkListen(check: ListenCheck, waitMs = WAIT_MS): Promise<void> {
  const { db, notifications, signal } = check;
  const id = randomUUID();
  const arrived = new AbortController();
  const done = AbortSignal.any([signal, arrived.signal]);
  const unlisten = await notifications.listen(CHANNEL, (payload) => payload === id && arrived.abort());
  let misses = 0;
  while (!done.aborted) {
    // A database that is down is reported elsewhere, and says nothing about NOTIFY.
    const sent = await sql`select pg_notify(${CHANNEL}, ${id})`.execute(db).catch(() => null);
    await sleep(waitMs, undefined, { signal: done }).catch(() => undefined); // an abort only ends the wait
    if (!sent || done.aborted) continue;
    misses += 1;
    if (misses === MISSES) check.report(check.hasDirectUrl ? WITH_DIRECT_URL : WITHOUT_DIRECT_URL);
  }
  unlisten();
  if (arrived.signal.aborted) check.report(null);
}
