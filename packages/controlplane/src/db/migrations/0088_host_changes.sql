-- How the host differs from agent.yaml, in the agent's words.
alter table node_components add column host_changes text[] not null default '{}';

-- Set from the moment that a node is known to be stopped on its old host until it joins from the new one.
alter table nodes add column moved_out_at timestamptz;

-- Such a token registers nothing: the host that uses it takes over this node.
alter table enrollment_tokens add column moves_node_id uuid references nodes on delete cascade;
