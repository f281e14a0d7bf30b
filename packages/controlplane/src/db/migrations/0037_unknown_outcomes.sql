-- Attempts that are suspended while their agent is silent, and retries of skipped nodes: both are rare and polled often.
create index rollout_nodes_unknown_outcome on rollout_nodes (node_id)
  where status = 'skipped' and status_reason = 'outcome_unknown';
create index rollout_nodes_skipped_retry on rollout_nodes (rollout_id)
  where status = 'skipped' and status_reason = 'retry_by_operator';
