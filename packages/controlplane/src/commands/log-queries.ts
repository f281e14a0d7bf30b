import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type LogQuery, LogQuerySchema, type LogReport, LogReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** Wakes the gateways. */
export const LOG_QUERY_CHANNEL = 'log_queries';
const POLL_MS = 50;

interface WantedLog {
  readonly nodeId: string;
  readonly binaryName: string;
  readonly lines: number;
}

/**
 * Asks a node's agent through the gateway that holds its stream. Call it outside a transaction.
 * @returns null if there was no answer in time
 */
export async function askForLog(db: Db, wanted: WantedLog, waitMs: number): Promise<LogReport | null> {
  const id = randomUUID();
  const row = { id, node_id: wanted.nodeId, binary_name: wanted.binaryName, lines: wanted.lines };
  await db.insertInto('log_queries').values(row).execute();
  try {
    await sql`select pg_notify(${LOG_QUERY_CHANNEL}, '')`.execute(db);
    const deadline = performance.now() + waitMs;
    while (performance.now() < deadline) {
      await sleep(POLL_MS);
      const found = await db.selectFrom('log_queries').select('report').where('id', '=', id).executeTakeFirst();
      if (found?.report) return fromBinary(LogReportSchema, found.report);
    }
    return null;
  } finally {
    // Older rows were left by an api process that died while it waited.
    await sql`delete from log_queries where id = ${id} or asked_at < now() - interval '1 minute'`.execute(db);
  }
}

/** Claims the unsent queries for these nodes. */
export async function takeLogQueries(
  db: Db,
  nodeIds: readonly string[],
): Promise<{ nodeId: string; query: LogQuery }[]> {
  const { rows } = await sql<WantedLog & { queryId: string }>`
    update log_queries set sent = true
     where not sent and node_id = any(${nodeIds}::uuid[])
    returning id as "queryId", node_id as "nodeId", binary_name as "binaryName", lines`.execute(db);
  return rows.map(({ nodeId, ...query }) => ({ nodeId, query: create(LogQuerySchema, query) }));
}

/** Stores an answer. One that this node was not asked for, or that came too late, changes nothing. */
export async function storeLogReport(db: Db, nodeId: string, report: LogReport): Promise<void> {
  await sql`
    update log_queries set report = ${Buffer.from(toBinary(LogReportSchema, report))}
     where id = ${report.queryId} and node_id = ${nodeId} and report is null`.execute(db);
}
