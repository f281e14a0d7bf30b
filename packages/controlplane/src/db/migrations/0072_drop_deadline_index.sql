-- It has the same predicate as agent_commands_open. When statistics show no open commands the two cost the same, and a
-- delivery that picked this one scanned every open command for each node. Expiry compares with clock_timestamp(), which
-- no index can look up, so it loses nothing.
drop index agent_commands_deadline;
