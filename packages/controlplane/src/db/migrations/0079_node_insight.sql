-- How many blocks the node was behind when the heartbeat arrived; null if unknown.
alter table node_heartbeats add column lag bigint;

-- Requests for the end of a node's log. A row lasts only while its request waits. The table is unlogged, so that log
-- lines reach neither replicas nor the WAL archive.
create unlogged table log_queries (
  id uuid primary key,
  node_id uuid not null,
  binary_name text not null,
  lines integer not null,
  sent boolean not null default false,
  asked_at timestamptz not null default clock_timestamp(),
  -- An encoded LogReport; null until the agent answers.
  report bytea
);
