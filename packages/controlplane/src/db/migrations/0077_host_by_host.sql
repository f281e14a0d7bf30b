alter table rollout_groups add column host_by_host boolean not null default false;

-- In a group that goes host by host, every rollout names that of the first component, which schedules the hosts.
alter table rollouts add column leader_id uuid references rollouts (id);
create index rollouts_of_leader on rollouts (leader_id) where leader_id is not null;

-- On a leader's row: the rollouts whose components change on this host.
alter table rollout_nodes add column host_rollout_ids uuid[];
-- On a follower's row: the leader's attempt that its own latest attempt is part of.
alter table rollout_nodes add column leader_attempt integer;

-- The leader holds the chain and the node for its followers.
drop index one_active_rollout_per_chain;
create unique index one_active_rollout_per_chain on rollouts (chain_profile_id)
  where (status in ('running', 'paused') or (status = 'pending' and group_id is null)) and not yielded
    and (leader_id is null or leader_id = id);
drop index one_change_per_node;
create unique index one_change_per_node on rollout_nodes (node_id)
  where status in ('in_progress', 'validating') and leader_attempt is null;
