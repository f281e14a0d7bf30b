-- Which reconciler process leads each loop that must run on one instance at a time.
create table leader_leases (
  name text primary key,
  holder uuid not null,
  -- Rises with each change of holder. A leader's transactions check it, so a former leader cannot write.
  token bigint not null default 1,
  -- The holder's connection, whose end frees the lease early. Null behind a connection pooler.
  backend_pid integer,
  expires_at timestamptz not null
);
