import { backoffMs } from '@hoodcloud/domain/network/backoff';
import type { Transaction } from 'kysely';
import type { Database } from './database.ts';
import type { Tables } from './generated/tables.ts';

/** A transactional outbox: rows written in a transaction and delivered afterwards, in ID order. */
export interface Outbox<Row> {
  /** Locks up to `limit` due rows with SKIP LOCKED, so that any number of relays share the work. */
  claim(tx: Transaction<Tables>, limit: number): Promise<Row[]>;
  /** Rows of one address are delivered once per batch. */
  addressOf(row: Row): string;
  /** Throws if delivery fails. A row may be redelivered after a crash, so the receiver must tolerate duplicates. */
  deliver(row: Row): Promise<void>;
  /** These rows are delivered: they must not be claimed again. */
  settle(tx: Transaction<Tables>, rows: readonly Row[]): Promise<void>;
  /** Keeps undelivered rows, records the error and schedules a retry. */
  postpone(tx: Transaction<Tables>, rows: readonly Row[], error: Error): Promise<void>;
}

/**
 * Delivers one batch at least once. Row locks are held until every row is settled or postponed. If the process dies
 * first, Postgres releases the locks and another relay redelivers the rows.
 * @returns the number of rows claimed; 0 means that nothing is due
 */
export async function deliverBatch<Row>(db: Database, outbox: Outbox<Row>, limit: number): Promise<number> {
  return db.transaction().execute(async (tx) => {
    const rows = await outbox.claim(tx, limit);
    const groups = Map.groupBy(rows, (row) => outbox.addressOf(row));
    const outcomes = await Promise.all(
      [...groups.values()].map(async (group) => ({ group, error: await attempt(outbox, group) })),
    );
    const delivered = outcomes.flatMap(({ group, error }) => (error ? [] : group));
    if (delivered.length > 0) await outbox.settle(tx, delivered);
    for (const { group, error } of outcomes) if (error) await outbox.postpone(tx, group, error);
    return rows.length;
  });
}

/** Exponential backoff with jitter, from 0.5 s up to 30 s. */
export function retryDelayMs(attempts: number, random: () => number = Math.random): number {
  return Math.round(backoffMs({ firstMs: 500, capMs: 30_000, jitter: 0.5 }, attempts, random()));
}

async function attempt<Row>(outbox: Outbox<Row>, [first]: readonly Row[]): Promise<Error | null> {
  if (first === undefined) return null;
  try {
    await outbox.deliver(first);
    return null;
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}
