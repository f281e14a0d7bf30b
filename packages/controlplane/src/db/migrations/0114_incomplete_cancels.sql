-- An incident for nodes that a canceled fork can still swap or halt.

alter table incidents
  drop constraint incidents_category_check,
  add constraint incidents_category_check check (category in (
    'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
    'stop_timed_out', 'duplicate_instance', 'version_drift', 'config_invalid', 'upgrade_not_ready', 'source_failing',
    'automatic_upgrade', 'node_disagrees', 'fork_missed', 'validator_not_signing', 'validator_jailed', 'duplicate_key',
    'crash_loop', 'upgrade_regressed', 'chain_halted', 'host_offline', 'node_unhealthy', 'cancel_incomplete'
  ));
