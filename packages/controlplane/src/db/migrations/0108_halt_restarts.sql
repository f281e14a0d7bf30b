-- A node's latest restart to set or clear a halt height, with its health check.
create table halt_restarts (
  rollout_node_id uuid primary key references rollout_nodes (id) on delete cascade,
  goal text not null check (goal in ('armed', 'unstaged')),
  status text not null default 'restarting' check (status in ('restarting', 'checking', 'failed', 'ended')),
  began_at timestamptz not null default clock_timestamp(),
  -- The node's health and process before the restart. Null if it was not running, so that nothing is checked.
  baseline jsonb,
  -- Heartbeats count from here.
  since timestamptz,
  failure text
);

create index halt_restarts_open on halt_restarts (status) where status <> 'ended';

insert into halt_restarts (rollout_node_id, goal)
select n.id, n.stage_goal
  from rollouts r join rollout_nodes n on n.rollout_id = r.id join agent_commands c on c.id = n.stage_command_id
 where r.release_spec ? 'halt_config' and n.stage_goal in ('armed', 'unstaged') and c.result_taken_at is null;
