import type { ReasonDefinition } from './reason-definition.ts';

/** Reasons that a health check or a node's heartbeats give. */
export const HEALTH_REASONS = {
  no_fresh_heartbeat: { severity: 'warning', sentence: 'No heartbeat since the command finished.' },
  wrong_version_running: { severity: 'warning', sentence: 'The running executable is {actual}, not {expected}.' },
  application_critical: { severity: 'warning', sentence: 'The node fails its health rule.' },
  sync_stalled: { severity: 'warning', sentence: 'The node is stuck at height {height}.' },
  node_down: { severity: 'warning', sentence: 'The node is {state}.' },
  crash_loop: { severity: 'warning', sentence: '{restarts restarts} since the upgrade.' },
  no_main_process: { severity: 'warning', sentence: 'No main process for {seconds} s.' },
  heartbeats_stopped: { severity: 'warning', sentence: 'The last heartbeat is {seconds} s old.' },
  application_unknown: {
    severity: 'warning',
    sentence: 'Its health is unknown: the node does not report its metrics.',
  },
  profile_missing: { severity: 'warning', sentence: 'The chain has no valid profile, so health cannot be evaluated.' },
  sync_unknown: {
    severity: 'warning',
    sentence: 'Whether it is synced is unknown: the node does not report its metrics.',
  },
  not_stable_yet: {
    severity: 'info',
    sentence: 'The check has seen the process up for {seconds} s of the required {wanted} s.',
  },
  health_window: { severity: 'info', sentence: 'Checking health until {until}.' },
  health_observed: {
    severity: 'info',
    sentence: 'The node {application_health} and {sync_status}.{why?}',
  },
  component_not_running: { severity: 'warning', sentence: 'A component of {node} is not running.' },
  component_stopped: { severity: 'info', sentence: 'A component of {node} was stopped.' },
  component_crashed: { severity: 'warning', sentence: 'A component of {node} has crashed.' },
  runtime_unreadable: {
    severity: 'warning',
    sentence: 'Its agent cannot tell whether it runs, because its runtime does not answer.',
  },
  health_rule_unmet: { severity: 'warning', sentence: 'It needs {rule}.' },
  node_syncing: { severity: 'info', sentence: 'It is catching up.' },
  node_lagging: {
    severity: 'warning',
    sentence: 'It is {lag blocks} behind its chain, although it calls itself synced.',
  },
  misses_often: { severity: 'warning', sentence: 'It missed {missed} {unit}s.' },
  no_new_blocks: { severity: 'critical', sentence: 'No node has seen a block above {height} since {since}.' },
  chain_unobserved: { severity: 'info', sentence: 'No running node reports a height.' },
  not_ready: { severity: 'warning', sentence: 'The node is not ready (ready_expression is {ready}).' },
  node_starting: { severity: 'info', sentence: 'The node is starting: {cause}.' },
  stopped_in_check: { severity: 'warning', sentence: 'The node was stopped before its health check could end.' },
  startup_timed_out: { severity: 'warning', sentence: 'The node has not finished starting within {timeout}.' },
  probe_failed: { severity: 'warning', sentence: 'The probe failed: {cause}.' },
  health_regressed: {
    severity: 'warning',
    sentence: 'The node was healthy before the upgrade and is not now (healthy_expression).{rule?}',
  },
  container_unhealthy: { severity: 'warning', sentence: "The container's own health check fails." },
  other_component_down: {
    severity: 'warning',
    sentence: '{binary} was running before the upgrade and is not running now.',
  },
  other_component_unhealthy: {
    severity: 'warning',
    sentence: '{binary} was healthy before the upgrade and is not now.',
  },
  network_changed: { severity: 'warning', sentence: 'The node was on the chain {before} and is now on {now}.' },
  height_lost: {
    severity: 'warning',
    sentence:
      'The node was at height {before} and is now at {now}, so it has lost its data or reads another directory.',
  },
  keys_changed: { severity: 'critical', sentence: 'The validator had {before} before the upgrade and has {now} now.' },
  keys_added: {
    severity: 'critical',
    sentence:
      'The validator had {before} before the upgrade and has {now} now. A key that another host also uses gets slashed.',
  },
  stopped_signing: {
    severity: 'critical',
    sentence: 'The validator signed before the upgrade and does not now: {cause}.',
  },
  misses_more: {
    severity: 'warning',
    sentence: 'The validator missed {missed} {unit}s, which is more than before the upgrade.',
  },
  sentries_away: {
    severity: 'warning',
    sentence: 'All sentries of its chain have been down, silent or behind, so the release may not be the cause.',
  },
  lost_ground: {
    severity: 'warning',
    sentence: 'The node was falling behind, and has yet to show that it keeps pace with new blocks.',
  },
  falls_behind: {
    severity: 'warning',
    sentence: 'The node kept up before the upgrade and is now {lag blocks} behind.',
  },
  validator_cut_off: {
    severity: 'warning',
    sentence: '{validator} signed until this upgrade and does not now: {cause}.',
  },
  validator_lost_peer: {
    severity: 'warning',
    sentence:
      'The peers of {validator} have dropped from {before} to {peers} with this upgrade, so either this sentry refuses it, or it needs a restart to dial again.{detail?}',
  },
  validator_unseen: {
    severity: 'warning',
    sentence: 'The agent of {validator} does not report, so it is not known whether this sentry serves that validator.',
  },
  waiting_for_signature: { severity: 'info', sentence: 'Waiting for the validator to sign again: {cause}.' },
  crashed_after_check: { severity: 'warning', sentence: '{binary} has crashed.' },
  fell_behind: { severity: 'warning', sentence: 'It was synced and has fallen behind.' },
  upgraded_node_unwell: {
    severity: 'info',
    sentence: 'Waiting to see whether {node}, which was upgraded, recovers. {why}',
  },
  upgrade_regressed: { severity: 'warning', sentence: '{node} went wrong after it passed its health check.{why?}' },
  validator_not_signing: { severity: 'critical', sentence: '{node} is not signing: {cause}.' },
  validator_keys_lost: { severity: 'critical', sentence: '{node} has lost {lost} of its {before} keys.' },
  signing_unknown: { severity: 'critical', sentence: '{node} may have stopped signing: {cause}.' },
  validator_jailed: { severity: 'critical', sentence: '{node} is {status}.' },
  duplicate_key: { severity: 'critical', sentence: '{nodes} have the same validator key on their disks: {key}.' },
  waiting_for_block: { severity: 'info', sentence: 'No new block yet: the node is at height {height}.' },
  duplicate_instance: { severity: 'critical', sentence: 'A second instance of the node is running: {others}.' },
  passed_syncing: { severity: 'info', sentence: 'Upgraded and still syncing.{signing?}' },
  passed_no_worse: {
    severity: 'warning',
    sentence: 'No worse than before the upgrade, but not healthy: {what}.{signing?}',
  },
  passed_degraded: {
    severity: 'warning',
    sentence: 'Degraded: healthy_expression has been false since the upgrade, which the profile tolerates.{signing?}',
  },
  passed_on_halted_chain: {
    severity: 'warning',
    sentence: 'The node runs, but its chain has halted at height {height}, so no new block has confirmed the upgrade.',
  },
  passed_by_operator: { severity: 'warning', sentence: 'Accepted by {actor} without a passed health check.' },
  health_check_stalled: {
    severity: 'warning',
    sentence: 'The health check of {node} has stalled; the node is left as it is and is still checked. {why}',
  },
  health_check_abandoned: {
    severity: 'warning',
    sentence:
      'The health check was ended without a result. The new version stays installed, and the node was left as it was.',
  },
  catching_up: {
    severity: 'info',
    sentence: 'Waiting up to {left} more for {node} to catch up: it was synced before its upgrade.',
  },
  out_of_rotation: { severity: 'info', sentence: 'Waiting for {node} to return to its load balancer: {why}.' },
  catch_up_timed_out: { severity: 'warning', sentence: '{node} has not caught up in time after its upgrade.' },
  crashed_again: { severity: 'warning', sentence: 'A component of {node} has just crashed more than once.' },
  crash_looping: { severity: 'warning', sentence: 'A component of {node} keeps crashing and restarting.' },
  config_invalid: { severity: 'warning', sentence: 'Chain files could not be loaded: {error}' },
  node_disagrees: { severity: 'warning', sentence: '{node} reports {claim}, which the other nodes do not confirm.' },
  cancel_incomplete: { severity: 'critical', sentence: 'The rollout of {version} was canceled, but {what}.' },
  version_drift: { severity: 'warning', sentence: '{binary} on {node} {what}.' },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
