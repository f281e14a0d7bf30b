-- How many blocks the average interval rests on, up to the hundred that it spans. Null if an earlier release measured it.
alter table chain_heights add column blocks_measured integer;
