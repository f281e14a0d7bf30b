alter table nodes add column agent_version text, add column agent_checksum text;
update nodes n set agent_version =
  (select s.agent_version from agent_sessions s where s.node_id = n.id order by s.connected_at desc limit 1);

-- The agents in the gateway's own installation, which the other roles cannot see.
create table shipped_agents (
  platform text primary key,
  version text not null,
  archive_checksum text not null,
  binary_checksum text not null
);

-- A command that upgrades the agent belongs to no rollout.
alter table agent_commands alter column rollout_id drop not null, alter column rollout_node_id drop not null;

-- The latest upgrade of the agents, with one row for each host. Events keep the earlier ones.
create table agent_upgrades (
  -- The node whose stream carries the commands for its host.
  node_id uuid primary key references nodes (id) on delete cascade,
  attempt_id uuid not null default gen_random_uuid(),
  target jsonb not null,
  status text not null default 'waiting'
    check (status in ('waiting', 'upgrading', 'verifying', 'rolling_back', 'upgraded', 'skipped', 'manual', 'failed')),
  message text not null default '',
  -- The nodes that the old agent served, and whether they were healthy.
  baseline jsonb not null default '[]',
  command_id uuid,
  status_since timestamptz not null default now()
);
