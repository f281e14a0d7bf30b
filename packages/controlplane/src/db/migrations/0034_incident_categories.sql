alter table incidents drop constraint incidents_category_check;
alter table incidents add constraint incidents_category_check check (category in (
  'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
  'stop_timed_out', 'duplicate_instance', 'version_drift'
));
