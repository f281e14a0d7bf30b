alter table node_components
  add column crashed boolean not null default false,
  add column other_instances text[] not null default '{}',
  -- The latest restarts that the runtime counted, newest first.
  add column restart_times timestamptz[] not null default '{}',
  -- Why the component's health or height is unknown.
  add column health_error text,
  add column halt_height bigint,
  add column halt_plan text;

create index node_components_with_halt_notice on node_components (node_id) where halt_height is not null;

-- What the last rollout left installed. Null when no rollout has, or an operator has accepted another version since.
alter table node_config_state add column rolled_out_checksum text;
update node_config_state set rolled_out_checksum = installed_checksum where version_source = 'rollout';

alter table health_validations
  add column baseline jsonb,
  -- Since when the check waits for a person. It goes on meanwhile.
  add column stalled_at timestamptz,
  -- Set while a node that passed is still catching up: when the rollout stops waiting and pauses.
  add column catch_up_by timestamptz;

create index health_validations_holding on health_validations (rollout_id)
  where catch_up_by is not null or (status = 'open' and stalled_at is not null);
