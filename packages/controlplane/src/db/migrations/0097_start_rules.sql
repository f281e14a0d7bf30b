-- When a running process of the component last named its keys. Of the nodes that have one key, the last to load it owns it.
alter table node_components add column keys_loaded_at timestamptz;

-- The validators that were down when a person created the rollout, and that its plan therefore named.
alter table rollouts add column down_validators uuid[] not null default '{}';
