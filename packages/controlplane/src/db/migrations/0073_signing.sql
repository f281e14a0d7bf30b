-- Whether validators sign, what an attempt cost them, and the watch after a health check.

alter table nodes
  add column signing jsonb,
  -- When a heartbeat last showed it signing.
  add column signed_at timestamptz;

alter table node_components
  -- Null until the next heartbeat.
  add column health text,
  add column local_keys text[];

alter table rollouts add column resync boolean not null default false;

alter table rollout_nodes add column missed jsonb;
create index rollout_nodes_by_end on rollout_nodes (ended_at) where ended_at is not null;

alter table health_validations
  add column watch_until timestamptz,
  add column watch_reason jsonb,
  add column regressed_at timestamptz;
create index health_validations_watched on health_validations (watch_until) where watch_until is not null;
create index health_validations_troubled on health_validations (rollout_id) where watch_reason is not null;

alter table incidents
  drop constraint incidents_category_check,
  add constraint incidents_category_check check (category in (
    'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
    'stop_timed_out', 'duplicate_instance', 'version_drift', 'config_invalid', 'upgrade_not_ready', 'source_failing',
    'automatic_upgrade', 'node_disagrees', 'fork_missed', 'validator_not_signing', 'validator_jailed', 'duplicate_key',
    'crash_loop', 'upgrade_regressed'
  ));
