-- What a manifest says beyond its single download: layout, further files, config edits, container arguments.
alter table rollouts add column release_spec jsonb;

-- Distinguishes releases that share a download but install different files from it or with it. Null: one binary.
alter table node_config_state add column artifact_contents text;
alter table rollout_nodes add column previous_artifact_contents text;

-- What the node's agent announced when it last connected. Release 0.1.0 announces nothing.
alter table nodes add column agent_capabilities text[] not null default '{}';

-- Carries a plan's questions from an api process to the gateways, and the hosts' answers back. The rows live for
-- seconds, so they are kept out of the write-ahead log. Nodes that get the same command share one row.
create unlogged table preflight_commands (
  id uuid primary key,
  payload bytea not null,
  with_diffs boolean not null,
  expires_at timestamptz not null
);

create unlogged table preflight_nodes (
  preflight_id uuid not null,
  node_id uuid not null,
  command_id uuid not null,
  asked_at timestamptz not null default now(),
  sent boolean not null default false,
  -- The encoded PreflightResult; null until the host answers.
  result bytea,
  primary key (preflight_id, node_id)
);
