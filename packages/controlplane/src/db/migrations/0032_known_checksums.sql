-- A node whose version has no name is looked up among earlier upgrades at each connect (B2): a fleet of them must not scan these.
create index rollout_nodes_by_running_checksum on rollout_nodes (running_checksum, ended_at) where status = 'succeeded';
