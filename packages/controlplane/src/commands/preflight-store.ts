import { randomUUID } from 'node:crypto';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** The NOTIFY channel that announces a preflight to the gateways. The payload is its id. */
export const PREFLIGHT_CHANNEL = 'agent_preflights';

/** Limits the size of one statement, since a command carries its rendered configs. */
const COMMANDS_PER_STATEMENT = 200;

/** One command and the nodes that are asked about it. */
export interface PreflightCommand {
  readonly nodeIds: readonly string[];
  /** The encoded UpgradePayload, as it is stored. */
  readonly payload: Buffer;
  readonly withDiffs: boolean;
}

/**
 * Stores a preflight and notifies the gateways. Call it outside a transaction, which would hold back the notification.
 * @param waitMs how long answers are awaited
 */
export async function openPreflight(
  db: Db,
  preflightId: string,
  commands: readonly PreflightCommand[],
  waitMs: number,
): Promise<void> {
  await removeAbandoned(db);
  for (let from = 0; from < commands.length; from += COMMANDS_PER_STATEMENT) {
    const page = commands.slice(from, from + COMMANDS_PER_STATEMENT).map((one) => ({ ...one, id: randomUUID() }));
    const asked = page.flatMap(({ id, nodeIds }) => nodeIds.map((nodeId) => ({ id, nodeId })));
    await sql`
      with commands as (
        insert into preflight_commands (id, payload, with_diffs, expires_at)
        select *, clock_timestamp() + make_interval(secs => ${waitMs / 1000})
          from unnest(${page.map(({ id }) => id)}::uuid[], ${page.map(({ payload }) => payload)}::bytea[],
                      ${page.map(({ withDiffs }) => withDiffs)}::boolean[]))
      insert into preflight_nodes (preflight_id, node_id, command_id)
      select ${preflightId}, *
        from unnest(${asked.map(({ nodeId }) => nodeId)}::uuid[], ${asked.map(({ id }) => id)}::uuid[])`.execute(db);
  }
  await sql`select pg_notify(${PREFLIGHT_CHANNEL}, ${preflightId})`.execute(db);
}

/** Removes leftovers, such as those of an api process that died during a plan. */
async function removeAbandoned(db: Db): Promise<void> {
  await sql`
    with commands as (delete from preflight_commands where expires_at < now() - interval '5 minutes')
    delete from preflight_nodes where asked_at < now() - interval '5 minutes'`.execute(db);
}

/** Whether any host has yet to answer. */
export async function isPreflightOpen(db: Db, preflightId: string): Promise<boolean> {
  const waiting = await db
    .selectFrom('preflight_nodes')
    .select('node_id')
    .where('preflight_id', '=', preflightId)
    .where('result', 'is', null)
    .limit(1)
    .executeTakeFirst();
  return waiting !== undefined;
}

/** Removes a preflight, so that later answers are dropped. @returns the encoded results by node */
export async function closePreflight(db: Db, preflightId: string): Promise<Map<string, Buffer>> {
  // Skipping locked rows avoids a deadlock with a gateway that is storing late answers. `removeAbandoned` gets those.
  const { rows } = await sql<{ node_id: string; result: Buffer }>`
    with asked as (
           delete from preflight_nodes
            where ctid = any(array(select ctid from preflight_nodes where preflight_id = ${preflightId}
                                      for no key update skip locked))
           returning node_id, command_id, result),
         commands as (delete from preflight_commands where id in (select command_id from asked))
    select node_id, result from asked where result is not null`.execute(db);
  return new Map(rows.map(({ node_id, result }) => [node_id, result]));
}

/** A node that a gateway must ask. */
export interface DuePreflight {
  readonly preflightId: string;
  readonly nodeId: string;
  readonly commandId: string;
}

/** Claims the unsent questions for these nodes. Locked rows are being claimed or removed by another process. */
export async function takeDuePreflights(db: Db, nodeIds: readonly string[]): Promise<DuePreflight[]> {
  const { rows } = await sql<DuePreflight>`
    update preflight_nodes set sent = true
     where ctid = any(array(select ctid from preflight_nodes
                             where not sent and node_id = any(${nodeIds}::uuid[]) for no key update skip locked))
    returning preflight_id as "preflightId", node_id as "nodeId", command_id as "commandId"`.execute(db);
  return rows;
}

/** A stored command with the time that is left for it, by the database's clock. */
export interface OpenPreflightCommand extends Omit<PreflightCommand, 'nodeIds'> {
  readonly id: string;
  readonly expiresInMs: number;
}

/** Yields those of the commands that have not expired, without holding all of them in memory. */
export async function* readPreflightCommands(db: Db, ids: readonly string[]): AsyncGenerator<OpenPreflightCommand> {
  for (let from = 0; from < ids.length; from += COMMANDS_PER_STATEMENT) {
    const { rows } = await sql<OpenPreflightCommand>`
      select id, payload, with_diffs as "withDiffs",
             extract(epoch from expires_at - clock_timestamp())::float8 * 1000 as "expiresInMs"
        from preflight_commands
       where id = any(${ids.slice(from, from + COMMANDS_PER_STATEMENT)}::uuid[])
         and expires_at > clock_timestamp()`.execute(db);
    yield* rows;
  }
}

/** A host's answer. */
export interface PreflightAnswer {
  readonly preflightId: string;
  readonly nodeId: string;
  /** The encoded PreflightResult. */
  readonly result: Buffer;
}

/** Stores answers. One that nobody asked for, or that came too late, changes nothing. */
export async function storePreflightAnswers(db: Db, answers: readonly PreflightAnswer[]): Promise<void> {
  await sql`
    update preflight_nodes n set result = a.result
      from unnest(${answers.map(({ preflightId }) => preflightId)}::uuid[], ${answers.map(({ nodeId }) => nodeId)}::uuid[],
                  ${answers.map(({ result }) => result)}::bytea[]) as a(preflight_id, node_id, result)
     where n.preflight_id = a.preflight_id and n.node_id = a.node_id and n.result is null`.execute(db);
}
