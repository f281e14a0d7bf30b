-- What is needed to believe no single node: the reference as a witness, and where a disagreement is reported.

alter table nodes
  add column reference_height bigint,
  add column reference_grew_at timestamptz;

-- Null until the height grows again.
alter table chain_heights add column confirmed boolean;

alter table upgrade_sources add column warning text;

alter table incidents
  drop constraint incidents_category_check,
  add constraint incidents_category_check check (category in (
    'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
    'stop_timed_out', 'duplicate_instance', 'version_drift', 'config_invalid', 'upgrade_not_ready', 'source_failing',
    'automatic_upgrade', 'node_disagrees'
  ));
