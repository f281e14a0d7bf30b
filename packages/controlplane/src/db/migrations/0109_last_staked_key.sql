-- The last local key with a stake that the component ran with, and when. A release may run with another key for a while,
-- and the node must still count as the last to have loaded this one when its undo brings it back.
alter table node_components add column staked_key text, add column staked_key_loaded_at timestamptz;
