import { acknowledgeCommands, takeDeliverable } from '@hoodcloud/controlplane/commands/command-store';
import { openDatabase, openPool } from '@hoodcloud/controlplane/db/database';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';

/** A fleet-wide release makes thousands of rows pending in tables whose statistics show none. */
const BURST = 2_000;

let database: MigratedDatabase;
let pool: ReturnType<typeof openPool>;
let db: ReturnType<typeof openDatabase>;
beforeAll(async () => {
  database = await createMigratedDatabase();
  pool = openPool(database.url, { max: 1, onIdleError: () => undefined }); // the counters are flushed by connection
  db = openDatabase(pool);
  await pool.query('alter table events set (autovacuum_enabled = off)');
  await pool.query('alter table agent_commands set (autovacuum_enabled = off)');
});
afterAll(async () => {
  await db.destroy();
  await database.dispose();
});

/** How many rows and index entries of the table the work reads. */
async function rowsRead(table: string, work: () => Promise<unknown>): Promise<number> {
  const total = async () => {
    await pool.query('select pg_stat_force_next_flush()');
    const { rows } = await pool.query(
      `select (seq_tup_read + (select sum(idx_tup_read) from pg_stat_user_indexes where relname = $1))::int as read
         from pg_stat_user_tables where relname = $1`,
      [table],
    );
    return rows[0].read;
  };
  const before = await total();
  await work();
  return (await total()) - before;
}

it('publishing a burst of events reads each a few times', async () => {
  const insert = (count: number, seq: string) =>
    pool.query(`insert into events (kind, subject_type, subject_id, severity, actor, published_seq)
                select 'rollout_created', 'rollout', gen_random_uuid(), 'info', 'test', ${seq} from generate_series(1, ${count}) n`);
  await insert(5 * BURST, 'n');
  await pool.query('analyze events');
  await insert(BURST, 'null');
  let published = 0;
  const read = await rowsRead('events', async () => {
    published = await publishEvents(db);
  });
  expect(published).toBeGreaterThan(0);
  expect(read).toBeGreaterThanOrEqual(published);
  expect(read).toBeLessThan(5 * BURST);
});

it('acknowledging commands reads each a few times', async () => {
  const [nodeId, rolloutId] = [await insertNode(db), await insertRollout(db)];
  const rowId = await insertRolloutNode(db, rolloutId, nodeId);
  const insert = (count: number, status: string) =>
    pool.query(
      `insert into agent_commands (node_id, rollout_id, rollout_node_id, attempt_id, operation, payload, workflow_id, deadline_at, status, ended_at)
       select $1, $2, $3, gen_random_uuid(), 'UPGRADE', '', '', now(), $4::text, case when $4::text = 'expired' then now() end
         from generate_series(1, ${count}) returning id`,
      [nodeId, rolloutId, rowId, status],
    );
  await insert(5 * BURST, 'expired');
  await pool.query('analyze agent_commands');
  const { rows } = await insert(BURST, 'delivered');
  const acknowledgements = rows.slice(0, 100).map(({ id }) => ({ nodeId, commandId: id }));
  const read = await rowsRead('agent_commands', () => acknowledgeCommands(db, acknowledgements));
  expect((await pool.query("select from agent_commands where status = 'acknowledged'")).rowCount).toBe(100);
  expect(read).toBeLessThan(BURST);
});

it('delivering the commands of some nodes reads each a few times', async () => {
  const fleet = {
    chainProfileId: 'testchain',
    nodeType: 'validator',
    binaryName: 'node',
    version: 'v1',
    namePrefix: 'n',
  };
  const ids = (await insertFleet(pool, { ...fleet, nodes: BURST, running: checksumOf('a') })).map(
    ({ nodeId }) => nodeId,
  );
  const rolloutId = await insertRollout(db, { chain_profile_id: 'other' });
  const rowId = await insertRolloutNode(db, rolloutId, await insertNode(db));
  await pool.query(
    "update agent_commands set status = 'expired', ended_at = now(); analyze agent_commands, agent_sessions",
  );
  await pool.query(
    `with sessions as (
       insert into agent_sessions (node_id, gateway_id, instance_nonce, boot_id, agent_version, hostname, os, arch)
       select unnest($1::uuid[]), 'gateway', '', '', '', '', '', '')
     insert into agent_commands (node_id, rollout_id, rollout_node_id, attempt_id, operation, payload, workflow_id, deadline_at)
     select unnest($1::uuid[]), $2, $3, gen_random_uuid(), 'UPGRADE', '', '', now() + interval '1 hour'`,
    [ids, rolloutId, rowId],
  );
  const nodeIds = ids.slice(0, 100);
  let delivered: string[] = [];
  const read = await rowsRead('agent_commands', async () => {
    delivered = (await takeDeliverable(db, 'gateway', { kind: 'nodes', nodeIds })).map(({ nodeId }) => nodeId);
  });
  expect(delivered.sort()).toEqual(nodeIds.toSorted());
  expect(read).toBeLessThan(BURST);
});
