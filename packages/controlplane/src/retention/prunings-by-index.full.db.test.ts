import { openDatabase, openPool } from '@hoodcloud/controlplane/db/database';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { sql } from 'kysely';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Database } from '../db/database.ts';
import { KEEP } from '../testing/retention/retention-fixture.ts';
import { retention } from './retention-loop.ts';

const MANY = 20_000;
/** The number of expired rows in each table. */
const OLD = 200;
const TABLES = [
  'agent_commands',
  'agent_sessions',
  'events',
  'health_validations',
  'idempotency_keys',
  'node_heartbeats',
  'notification_deliveries',
  'rollout_nodes',
] as const;

let database: MigratedDatabase;
/** One connection, because each connection keeps its scan statistics private until it flushes them. */
let db: Database;
beforeAll(async () => {
  database = await createMigratedDatabase();
  db = openDatabase(openPool(database.url, { max: 1, onIdleError: (error) => console.error(error) }));
  await fill();
}, 120_000);
afterAll(async () => {
  await db.destroy();
  await database.dispose();
});

/** Forty rollouts over five hundred nodes, oldest first. A row's age in hours is its distance from the end. */
async function fill(): Promise<void> {
  const at = `now() - case when i <= ${OLD} then interval '3 years' else interval '1 hour' end`;
  const statements = `
    insert into nodes (id, name, chain_profile_id, node_type)
      select gen_random_uuid(), 'n' || i, 'c', 'validator' from generate_series(1, 500) i;
    insert into rollouts (name, chain_profile_id, node_type, binary_name, target_version, artifact_kind, target_binary_url,
        target_binary_checksum, strategy, batch_size, health_wait_ms, manifest_content_hash, created_by, status, ended_at)
      select 'r' || i, 'c' || i, 'validator', 'b', 'v2', 'file', 'u', 'x', 'rolling', 1, 0, 'h', 'key:test', 'completed', now() - interval '3 years'
        from generate_series(1, ${MANY} / 500) i;
    create temporary table rows as
      select row_number() over (order by r.name, n.name) as i, r.id as rollout_id, n.id as node_id from rollouts r, nodes n;
    insert into rollout_nodes (rollout_id, node_id, batch_index, status, attempt_count, ended_at, log_tail)
      select rollout_id, node_id, 0, 'succeeded', 1, ${at}, '["a line"]' from rows;
    create temporary table attempts as
      select rows.*, n.id as rollout_node_id from rows join rollout_nodes n using (rollout_id, node_id);
    insert into agent_commands (node_id, rollout_id, rollout_node_id, attempt_id, operation, payload, status, outcome, workflow_id, deadline_at, ended_at, result)
      select node_id, rollout_id, rollout_node_id, i::text, operation, '', 'completed', 'completed', 'w', now(), ${at}, '{}'
        from attempts, (values ('UPGRADE'), ('CONFIRM')) as known(operation);
    insert into health_validations (node_id, rollout_id, rollout_node_id, attempt_id, binary_name, expected_checksum, health_wait_ms, workflow_id, since, status, ended_at)
      select node_id, rollout_id, rollout_node_id, i::text, 'b', 'x', 0, 'w', now(), 'passed', ${at} from attempts;
    insert into events (subject_type, subject_id, rollout_id, node_id, kind, actor, occurred_at, published_seq)
      select 'node', node_id, rollout_id, node_id, 'node_state_changed', case when i % 10 = 0 then 'key:anna' else 'system:rollout' end, ${at}, i from rows;
    insert into agent_sessions (node_id, gateway_id, instance_nonce, boot_id, agent_version, hostname, os, arch, ended_at)
      select node_id, 'g', 'n', 'b', '1', 'h', 'linux', 'amd64', ${at} from rows;
    insert into node_heartbeats (node_id, session_id, received_at, components) select node_id, gen_random_uuid(), ${at}, '[]' from rows;
    insert into idempotency_keys (key, actor, request_hash, response_status, response_body, created_at)
      select i::text, 'key:test', 'h', 201, '{}', ${at} from rows;
    insert into notification_channels (name, type, filter, configured) values ('ops', 'slack', '{}', false);
    insert into notification_deliveries (channel, event_seq, status, ended_at) select 'ops', i, 'delivered', ${at} from rows;
    analyze;`;
  await sql.raw(statements).execute(db);
}

/** The sequential scans since the database was created. */
async function scans(): Promise<Record<string, number>> {
  await sql`select pg_stat_force_next_flush()`.execute(db);
  const { rows } = await sql<{ relname: string; seq_scan: number }>`
    select relname, seq_scan::int from pg_stat_user_tables where relname = any(${TABLES})`.execute(db);
  return Object.fromEntries(rows.map(({ relname, seq_scan }) => [relname, seq_scan]));
}

async function counts(): Promise<Record<string, number>> {
  const each = TABLES.map((table) => `select '${table}' as name, count(*)::int as rows from ${table}`).join(
    ' union all ',
  );
  const { rows } = await sql.raw<{ name: string; rows: number }>(each).execute(db);
  return Object.fromEntries(rows.map(({ name, rows: count }) => [name, count]));
}

it('prunes by index, without a sequential scan of any table', async () => {
  const before = await scans();
  const limits = { batch: 50, pauseMs: 0, budgetMs: 60_000 };
  await retention(db, KEEP, { nats: false, traces: false }, limits).run(new Date());
  expect(await scans()).toEqual(before);
  const left = MANY - OLD;
  expect(await counts()).toEqual({
    agent_commands: 2 * MANY - OLD,
    agent_sessions: left,
    events: left,
    health_validations: left,
    idempotency_keys: left,
    node_heartbeats: left,
    notification_deliveries: left,
    rollout_nodes: MANY,
  });
});
