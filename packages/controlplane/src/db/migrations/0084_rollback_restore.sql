-- Whether the node's rollback restores its checkpoint, as the operator accepted it. Null leaves that to the agent.
alter table rollout_nodes add column rollback_restore varchar(20)
  check (rollback_restore in ('required', 'if_possible', 'never'));
