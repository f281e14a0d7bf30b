-- The checkpoints of chain data that a component's host can restore, newest first, as the API shows them.
alter table node_components add column checkpoints jsonb not null default '[]';
