-- The validator key that a node last reported voting power for; null if it has none.
alter table nodes add column voting_key text;
-- The node's last reading of its chain's validator set and commits. It outlasts a stop of the node.
alter table nodes add column reported_power jsonb;
create index nodes_with_voting_key on nodes (chain_profile_id) where voting_key is not null;

-- Chains from before the quorum guard was on by default. Unless their profile turns it on, their plans only warn.
create table unguarded_chains (
  chain_profile_id text primary key
);
insert into unguarded_chains select distinct chain_profile_id from nodes;
