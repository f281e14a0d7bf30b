-- An armed rollout yields its chain to a patch or to its replacement. It starts no node until it has the chain back.
alter table rollouts add column yielded boolean not null default false;

drop index one_active_rollout_per_chain;
create unique index one_active_rollout_per_chain on rollouts (chain_profile_id)
  where (status in ('running', 'paused') or (status = 'pending' and group_id is null)) and not yielded;

-- Tells a node that has lost its arming from one that is not armed yet.
alter table rollout_nodes add column was_armed boolean not null default false;
update rollout_nodes set was_armed = true where stage_state = 'armed';
