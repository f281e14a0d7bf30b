alter table notification_channels
  -- The subject of its events.
  add column id uuid not null default gen_random_uuid(),
  -- The settings and secret of a channel that was added through the API, as JSON under the payload key. Null for a channel
  -- of the notifications file.
  add column settings bytea;

alter table events
  drop constraint events_subject_type_check,
  add constraint events_subject_type_check check (subject_type in (
    'rollout', 'rollout_group', 'rollout_plan', 'node', 'incident', 'api_key', 'scope_grant', 'policy',
    'enrollment_token', 'chain', 'channel'
  ))
  -- Existing rows satisfy the narrower constraint, and scanning them would lock a large table.
  not valid;

-- When the loop last finished a run without an error. A lease alone is also renewed for a loop that hangs or fails.
alter table leader_leases add column succeeded_at timestamptz;
