-- The heartbeat timeout of the activity that waits for a row (B4a); null: no activity waits for this confirmation.
alter table agent_commands add column heartbeat_timeout_ms integer default 30000;
alter table health_validations
  add column heartbeat_timeout_ms integer not null default 30000,
  add column heartbeat_forwarded_at timestamptz;

-- A page of nodes shows the newest command and proof of each.
create index agent_commands_by_rollout_node on agent_commands (rollout_node_id, created_at);
create index health_validations_by_rollout_node on health_validations (rollout_node_id, created_at);

-- The order of that page: nodes without a batch come last.
create index rollout_nodes_as_listed
  on rollout_nodes (rollout_id, (case when batch_index < 0 then 2147483647 else batch_index end));
