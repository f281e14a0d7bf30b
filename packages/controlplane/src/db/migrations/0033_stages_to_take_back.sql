-- The loop that stages asks for these beside `rollout_nodes_staged`: without both it scans the rows of all rollouts there ever were.
create index rollout_nodes_unstaging on rollout_nodes (rollout_id)
  where stage_goal = 'unstaged' and stage_state not in ('unstaged', 'activated');
