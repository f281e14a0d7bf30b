-- The service is starting or stopping. It is not active then, but its key is not free either.
alter table node_components add column in_transition boolean not null default false;
