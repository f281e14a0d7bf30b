-- Files that the control plane serves to agents: uploads, and releases that it fetched once for the fleet.
create table stored_files (
  id uuid primary key default gen_random_uuid(),
  checksum text not null,
  -- For a fetched file, the SHA-256 of its URL, which may contain a secret. Null for an upload.
  origin text,
  state text not null default 'receiving' check (state in ('receiving', 'complete', 'failed')),
  -- Null while it is not known.
  size_bytes bigint,
  -- Why the fetch failed.
  error text,
  -- These three are set for an upload.
  name text,
  chain_profile_id text,
  created_by text,
  created_at timestamptz not null default now(),
  -- Until then no one else takes over a file that is arriving or has failed, and a complete one is not deleted.
  kept_until timestamptz not null
);
create unique index one_upload_per_checksum on stored_files (checksum) where origin is null and state = 'complete';
create unique index one_fetch_per_origin on stored_files (checksum, origin) where origin is not null;

create table stored_file_chunks (
  file_id uuid not null references stored_files (id) on delete cascade,
  position integer not null,
  content bytea not null,
  primary key (file_id, position)
);
-- Compressing would cost more time than the upload itself.
alter table stored_file_chunks alter column content set storage external;
