-- What the readiness endpoint of a node last answered. Nodes without an endpoint have no row, or an outdated one.
create table node_rotations (
  node_id uuid primary key references nodes (id) on delete cascade,
  state text not null check (state in ('in', 'out', 'returning')),
  reason text not null,
  since timestamptz not null default clock_timestamp(),
  reported_at timestamptz not null default clock_timestamp()
);

create index node_rotations_returning on node_rotations (node_id) where state = 'returning';
