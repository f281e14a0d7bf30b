-- Hosts that register their own nodes, read-only hosts, and removed nodes.

create table enrollment_tokens (
  id uuid primary key default gen_random_uuid(),
  token_hash bytea not null unique,
  -- Null: any number of hosts.
  max_uses integer check (max_uses > 0),
  uses integer not null default 0,
  labels jsonb not null default '{}',
  requires_approval boolean not null default false,
  created_by text not null,
  created_at timestamptz not null default now(),
  expires_at timestamptz not null,
  revoked_at timestamptz,
  check (uses <= max_uses)
);

-- How a node was enrolled.
create table node_enrollments (
  node_id uuid primary key references nodes on delete cascade,
  token_id uuid not null references enrollment_tokens,
  -- Hash of a secret that the host chose, with which it can repeat a request whose answer it lost.
  retry_key_hash bytea not null,
  -- The node's name in the host's agent.yaml.
  local_name text not null,
  -- Binary names and presets, from which a new chain's profile is made.
  components jsonb not null
);
create index node_enrollments_by_retry_key on node_enrollments (retry_key_hash);

-- Where hosts enroll. The gateway writes it, because only the gateway has the certificates.
create table enrollment_endpoint (
  only_row boolean primary key default true check (only_row),
  address text,
  -- SHA-256 of the CA file in hex; null when a public CA signed the gateway's certificate.
  ca_fingerprint text,
  -- Why hosts cannot enroll; null when they can.
  problem text
);

alter table nodes
  add column pending_approval boolean not null default false,
  add column observe_only boolean not null default false,
  add column removed_at timestamptz;

alter table node_config_state
  drop constraint node_config_state_version_source_check,
  add constraint node_config_state_version_source_check
    check (version_source in ('unknown', 'manifest', 'profile', 'rollout', 'operator', 'discovery'));

alter table events
  drop constraint events_subject_type_check,
  add constraint events_subject_type_check check (subject_type in
    ('rollout', 'rollout_group', 'rollout_plan', 'node', 'incident', 'api_key', 'scope_grant', 'policy', 'enrollment_token'))
    -- Existing rows satisfy the narrower constraint, and scanning them would lock a large table.
    not valid;
