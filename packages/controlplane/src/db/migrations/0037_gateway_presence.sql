-- Which gateways run, so that an outage of the control plane is not held against the nodes.
create table gateways (
  gateway_id text primary key,
  -- Renewed every few seconds while the gateway accepts agents.
  seen_at timestamptz not null,
  -- When agents have had time to reconnect after the latest interruption; null when there never was one.
  agents_back_by timestamptz
);

-- Earlier releases left no such rows, and the restart that applies this migration is an outage too.
insert into gateways (gateway_id, seen_at)
select 'before-upgrade', max(last_heartbeat_at) from nodes having max(last_heartbeat_at) is not null;
