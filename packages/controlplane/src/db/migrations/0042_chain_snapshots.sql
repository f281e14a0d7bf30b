-- The last valid configuration of each chain, which every role reads instead of the directory or bucket.
create table chain_snapshots (
  chain_profile_id text primary key,
  -- Changes with every write. Caches compare it, and a loader writes only if it is still the one that it read.
  version uuid not null,
  -- Rises when the files in force change. 0 until a file has been valid.
  revision integer not null,
  hash text not null,
  loaded_at timestamptz not null,
  -- The files of the source that are not in force, each with the reason.
  problems jsonb not null,
  -- Why the source could not be read at the last attempt.
  source_error text
);

create table chain_snapshot_files (
  chain_profile_id text not null references chain_snapshots on delete cascade,
  path text not null,
  origin text not null check (origin in ('source', 'stored')),
  content bytea not null,
  primary key (chain_profile_id, path)
);

-- Chain files that were added through the API. A file of the source with the same path wins.
create table stored_chain_files (
  path text primary key,
  chain_profile_id text not null,
  content bytea not null,
  created_by text not null,
  created_at timestamptz not null default now()
);

alter table incidents drop constraint incidents_category_check;
alter table incidents add constraint incidents_category_check check (category in (
  'upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'identity_cloned', 'height_passed',
  'stop_timed_out', 'duplicate_instance', 'version_drift', 'config_invalid'
));

alter table events
  drop constraint events_subject_type_check,
  add constraint events_subject_type_check check (subject_type in (
    'rollout', 'rollout_group', 'rollout_plan', 'node', 'incident', 'api_key', 'scope_grant', 'policy',
    'enrollment_token', 'chain'
  ))
  -- Existing rows satisfy the narrower constraint, and scanning them would lock a large table.
  not valid;
