import type { Guard, Purpose } from './guard-table.ts';

/** What each purpose is, and the reason for its exemptions. */
export const PURPOSE_TEXTS: Readonly<Record<Purpose, string>> = {
  upgrade: "A node's first attempt in a rollout.",
  retry: 'You asked for another attempt. It acts now, because it may be the fix.',
  rollback: 'You asked for the previous release. It ignores time rules and duties, because it may be the fix.',
  late: 'You retried a node that was skipped. It was neither staged nor armed, and a halted chain may need it.',
  fork: 'The node has halted for its fork. It signs and serves nothing, so there is nothing to protect by waiting.',
  arming: 'The agent gets the command to swap at the height. The control plane cannot stop that swap afterwards.',
  swapped: 'The agent has swapped by itself. The rollout only collects the result and checks the node.',
  halt_height: 'The node is restarted to set or clear a halt height.',
  halt_height_due: 'The same restart when the height is near, so that waiting would cost more than it saves.',
  undo: 'The agent restores the previous release after a failed attempt.',
  by_hand: 'You ran `stop-node`, `start-node` or `move-out` on the host.',
  reconnect:
    'A node that a sentry release has cut off is restarted once that sentry is back. It gets no blocks, so waiting protects nothing.',
};

/** What each guard requires. */
export const GUARD_TEXTS: Readonly<Record<Guard, string>> = {
  chain_halted: 'The chain makes blocks',
  chain_yielded: 'No other rollout has the chain',
  catching_up: 'Earlier batches have caught up',
  upgraded_nodes: 'Upgraded nodes are still well',
  trust: 'The release meets the trust rules',
  freeze: 'No freeze covers the node',
  maintenance_window: 'Its maintenance windows are open',
  scheduled_start: 'The start time has come',
  scheduled_height: 'The node has reached the start height',
  fork_ahead: 'The release is not for a later fork',
  staging_ahead: 'All nodes have been staged',
  activation_on_host: 'No armed swap is awaited',
  node_quarantined: 'The node is not quarantined',
  node_held: 'Nobody has put it on hold',
  node_busy: 'No other attempt is changing it',
  agent_offline: 'Its agent is online',
  on_duty: 'No duty expression holds it',
  quorum_guard: 'The chain keeps its quorum',
  out_of_rotation: 'Other nodes are back in rotation',
  disruption_budget: 'Disruption budgets have room',
  max_in_flight: 'The limit of nodes in flight has room',
  host_checks: 'The host matches agent.yaml',
  running_release: 'The node runs what is installed, so that the backup holds it',
  drain: 'The node has been drained',
  signing_moment: 'It is a good moment for the validator',
  duty_checks: 'Duty checks on the host pass',
  run_intent: 'Start: the node is meant to run',
  duplicate_key: 'Start: no other node uses its key',
  earlier_signer:
    'Start: no other node may be running with its key, even one that has been silent since this node was last started',
};
