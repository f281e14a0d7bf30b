-- A node whose staging failed permanently is staged again only when a person asks.
alter table rollout_nodes add column stage_error_permanent boolean not null default false;
