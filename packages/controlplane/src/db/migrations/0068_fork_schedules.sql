-- The forks by time that Ethereum clients know, and the incident for nodes that missed one.

-- Null for other components, and for agents that do not ask.
alter table node_components add column fork_schedule jsonb;

alter table incidents
  drop constraint incidents_category_check,
  add constraint incidents_category_check check (category in (
    'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
    'stop_timed_out', 'duplicate_instance', 'version_drift', 'config_invalid', 'upgrade_not_ready', 'source_failing',
    'automatic_upgrade', 'node_disagrees', 'fork_missed'
  ));
