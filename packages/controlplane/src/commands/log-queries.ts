import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { NodeLogs, NodeLogsQuery } from '@hoodcloud/contracts/http/node-monitoring';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { type LogQuery, LogQuerySchema, type LogReport, LogReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_LOG_LINE_LENGTH } from '@hoodcloud/domain/node/log-limits';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { ProblemError } from '../http/problem-error.ts';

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

const HOST_WAIT_MS = 8_000;

const CAUSES = {
  offline: 'The agent is offline. Read the log on the host.',
  agent_outdated: 'The agent is too old to send logs. Upgrade it, or read the log on the host.',
  no_answer: 'The agent did not answer in time. Try again, or read the log on the host.',
} as const;

type Log = Omit<NodeLogs['items'][number], 'binary_name'>;

/**
 * Asks a node's agent for the end of its components' logs.
 * @throws ProblemError 404 if the node lacks the component
 */
export async function readNodeLogs(
  db: Db,
  node: NodeView,
  query: NodeLogsQuery,
  waitMs = HOST_WAIT_MS,
): Promise<NodeLogs> {
  const all = node.components.map(({ binary_name }) => binary_name);
  if (query.binary_name && !all.includes(query.binary_name)) {
    const message = `${node.name} has no component ${query.binary_name}. It has ${all.join(', ') || 'none'}.`;
    throw new ProblemError(404, 'component_not_found', message);
  }
  const obstacle = await whyUnreachable(db, node);
  const logOf = async (binaryName: string): Promise<Log> => {
    if (obstacle !== null) return unavailable(obstacle);
    const report = await askForLog(db, { nodeId: node.id, binaryName, lines: query.lines }, waitMs);
    if (report === null) return unavailable('no_answer');
    if (report.error === '') return { lines: report.lines.slice(-query.lines).map(bounded), unavailable: null };
    const message = `The agent could not read the log: ${bounded(report.error)}`;
    return { lines: [], unavailable: { code: 'read_failed', message } };
  };
  const names = query.binary_name ? [query.binary_name] : all;
  return {
    items: await Promise.all(names.map(async (binary_name) => ({ binary_name, ...(await logOf(binary_name)) }))),
  };
}

async function whyUnreachable(db: Db, { id, online }: NodeView): Promise<keyof typeof CAUSES | null> {
  const { rows } = await sql<{ is_able: boolean }>`
    select 'logs' = any(n.agent_capabilities) as is_able
      from nodes n join agent_sessions s on s.node_id = n.id and s.ended_at is null
     where n.id = ${id}`.execute(db);
  if (!online || rows[0] === undefined) return 'offline';
  return rows[0].is_able ? null : 'agent_outdated';
}

function unavailable(code: keyof typeof CAUSES): Log {
  return { lines: [], unavailable: { code, message: CAUSES[code] } };
}

/** The limits hold whatever a host sends. */
function bounded(line: string): string {
  return oneLine(line.slice(0, MAX_LOG_LINE_LENGTH));
}
