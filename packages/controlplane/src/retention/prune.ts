import { setTimeout as sleep } from 'node:timers/promises';
import { Counter } from 'prom-client';
import type { Database } from '../db/database.ts';
import { metrics } from '../telemetry/registry.ts';

const prunedRows = new Counter({
  name: 'hoodcloud_retention_pruned_rows_total',
  help: 'Rows that retention deleted or cleared of their details, by table.',
  labelNames: ['table'],
  registers: [metrics],
});

/** A retention rule for one table. */
export interface Pruning {
  readonly table: string;
  /**
   * Removes up to `limit` rows, oldest first, in one short statement.
   * @returns the number removed; fewer than `limit` means that no more are due
   */
  readonly prune: (db: Database, limit: number) => Promise<number>;
}

export interface PruneLimits {
  /** Rows per statement, to keep locks short. */
  readonly batch: number;
  /** Delay between statements, to leave disk bandwidth for other queries. */
  readonly pauseMs: number;
  /** No new round of statements starts after this time. */
  readonly budgetMs: number;
}

export const PRUNE_LIMITS: PruneLimits = { batch: 5_000, pauseMs: 50, budgetMs: 5_000 };

/**
 * Prunes one batch from each table in turn until nothing is due or the time is up. A failure in one table does not stop
 * the others.
 * @returns the number of rows pruned, and whether more are due
 * @throws AggregateError at the end, for all tables that failed
 */
export async function pruneInTurn(
  db: Database,
  prunings: readonly Pruning[],
  { batch, pauseMs, budgetMs }: PruneLimits = PRUNE_LIMITS,
): Promise<{ readonly pruned: number; readonly more: boolean }> {
  const end = performance.now() + budgetMs;
  const errors: unknown[] = [];
  let pruned = 0;
  let due = [...prunings];
  while (due.length > 0 && performance.now() < end) {
    const further: Pruning[] = [];
    for (const pruning of due) {
      try {
        const rows = await pruning.prune(db, batch);
        if (rows > 0) prunedRows.inc({ table: pruning.table }, rows);
        pruned += rows;
        if (rows < batch) continue;
      } catch (error) {
        errors.push(new Error(`${pruning.table} could not be pruned`, { cause: error }));
        continue;
      }
      further.push(pruning);
      await sleep(pauseMs);
    }
    due = further;
  }
  if (errors.length > 0) throw new AggregateError(errors, 'some tables could not be pruned');
  return { pruned, more: due.length > 0 };
}
