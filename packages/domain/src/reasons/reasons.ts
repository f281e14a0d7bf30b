import { ATTEMPT_REASONS } from './attempt-reasons.ts';
import { AUTOMATIC_REASONS } from './automatic-reasons.ts';
import { CALENDAR_REASONS } from './calendar-reasons.ts';
import { FORK_REASONS } from './fork-reasons.ts';
import { HEALTH_REASONS } from './health-reasons.ts';
import type { ReasonDefinition } from './reason-definition.ts';

export type { ReasonSeverity } from './reason-definition.ts';

/** The closed list of reasons: why something waits, stops, is skipped, fails or changed its status. */
export const REASONS = {
  // operator controls
  started_by_operator: { severity: 'info', sentence: 'Started by {actor}.' },
  paused_by_operator: { severity: 'info', sentence: 'Paused by {actor}: {why}' },
  resumed_by_operator: { severity: 'info', sentence: 'Resumed by {actor}.' },
  canceled_by_operator: { severity: 'warning', sentence: 'Canceled by {actor}: {why}{detail?}' },
  rollback_by_operator: { severity: 'warning', sentence: 'Rollback requested by {actor}: {why}' },
  skipped_by_operator: { severity: 'info', sentence: 'Skipped by {actor}: {why}' },
  retry_by_operator: { severity: 'info', sentence: 'Attempt {attempt} requested by {actor}.' },
  // waiting
  not_started: { severity: 'info', sentence: 'Waiting to be started.' },
  targets_unresolved: { severity: 'info', sentence: 'Selecting the nodes of the rollout.' },
  nodes_in_flight: { severity: 'info', sentence: 'In progress: {count nodes} (batch {batch}).' },
  nodes_offered: { severity: 'info', sentence: 'About to start: {count nodes}.' },
  pausing: { severity: 'info', sentence: 'Pausing: waiting for {count nodes} in flight to finish.' },
  canceling: { severity: 'info', sentence: 'Canceling: waiting for {count nodes} in flight to finish.' },
  rollback_draining: {
    severity: 'info',
    sentence: 'Waiting for {count nodes} in flight to finish before the rollback starts.',
  },
  canary_observation: { severity: 'info', sentence: 'Observing the canaries until {until}.' },
  waiting_for_approval: {
    severity: 'warning',
    sentence: 'Breaking migration: an operator must approve the canary batch.',
  },
  second_person_needed: {
    severity: 'warning',
    sentence: 'A second person is required: {creator} created the rollout, so someone else must approve it.',
  },
  // a group
  component_running: { severity: 'info', sentence: '{binary} is being upgraded, component {component} of {of}.' },
  group_staged: { severity: 'info', sentence: 'Staging was requested by {actor}. Waiting to be started.' },
  group_deadline_passed: {
    severity: 'warning',
    sentence: 'The deadline {at} has passed, and the group has not finished.',
  },
  component_queued: { severity: 'info', sentence: 'Waiting for its turn in the group.' },
  component_follows: {
    severity: 'info',
    sentence: "It changes on each host together with its group's first component, whose rollout schedules the hosts.",
  },
  components_running: { severity: 'info', sentence: 'Upgrading {binary} together, host by host.' },
  other_components_changed: {
    severity: 'info',
    sentence: 'Only other components of the group had to change on this host.',
  },
  other_component_failed: { severity: 'warning', sentence: '{binary} failed on this host. {why}' },
  started_by_group: { severity: 'info', sentence: 'Started by its group.' },
  component_gate: {
    severity: 'info',
    sentence:
      '{binary} is upgraded. The next component waits for these nodes to become healthy: {node}. The wait times out at {until}.',
  },
  component_unhealthy: {
    severity: 'warning',
    sentence: '{binary} was upgraded, but these nodes are still not healthy after {seconds} s: {node}.{hint?}',
  },
  component_failed: { severity: 'warning', sentence: '{binary} was not upgraded: {why}{hint?}' },
  component_paused: { severity: 'warning', sentence: '{binary} is paused: {why}{hint?}' },
  component_pausing: { severity: 'info', sentence: 'Pausing: waiting for the {binary} nodes in flight to finish.' },
  component_resuming: { severity: 'info', sentence: '{binary} is being resumed.' },
  component_canceling: { severity: 'info', sentence: 'Canceling: waiting for the {binary} nodes in flight to finish.' },
  component_skipping: { severity: 'info', sentence: 'Skipping {binary}: waiting for its nodes in flight to finish.' },
  component_rolling_back: { severity: 'info', sentence: '{binary} is being rolled back to its previous version.' },
  all_components_ended: {
    severity: 'info',
    sentence: '{completed} of {of components} upgraded{, skipped}.{detail?}',
  },
  all_components_skipped: { severity: 'warning', sentence: 'Every component was skipped: nothing was upgraded.' },
  group_rolled_back: { severity: 'info', sentence: 'Every component is back on its previous version. {why}{detail?}' },
  group_rollback_incomplete: {
    severity: 'critical',
    sentence:
      '{binary} was not rolled back on every node, so the components before it were not rolled back{where?}: {why}',
  },
  hosts_not_rolled_back: { severity: 'critical', sentence: 'Not every host was rolled back: {why}' },
  earlier_component_skipped: {
    severity: 'warning',
    sentence: 'This node is skipped for {binary}, so no later component of the group changes it.',
  },
  earlier_component_failed: {
    severity: 'warning',
    sentence: '{binary} failed on this node, so no later component of the group changes it.',
  },
  failed_this_version: {
    severity: 'warning',
    sentence: 'Its upgrade to {version} failed at {at} in rollout {rollout}. To include it again, add --retry-failed.',
  },
  source_version_mismatch: {
    severity: 'warning',
    sentence: 'It runs {running}, but the upgrade to {version} requires {wanted}.{path?}',
  },
  picked_up_late: {
    severity: 'info',
    sentence: 'The node {came} during the rollout, so it is upgraded after all the others.',
  },
  // start gates
  max_in_flight_reached: { severity: 'info', sentence: 'In flight: {count} of at most {limit nodes}.' },
  agent_offline: { severity: 'warning', sentence: 'The agent of {node} has been offline since {since}.' },
  agent_reconnecting: {
    severity: 'info',
    sentence: 'Waiting for agents to reconnect: the control plane is or was unreachable.',
  },
  quorum_at_risk: {
    severity: 'info',
    sentence:
      'Stopping {node} would leave {share} of the voting power of {chain} offline, which must stay below {limit}. Down or about to stop: {who}.',
  },
  voting_power_unknown: {
    severity: 'warning',
    sentence: 'The voting power of {who} is unknown, so stopping {node} may cost {chain} its quorum.',
  },
  disruption_budget_reached: {
    severity: 'info',
    sentence:
      'Disruption budget {budget}{where}: {limit} of {members nodes} may be unavailable{how}. Unavailable or about to stop: {down} ({who}).',
  },
  node_busy: { severity: 'info', sentence: '{node} is being changed by rollout {rollout}.' },
  node_held: { severity: 'info', sentence: '{node} is held by {actor} until {until}: {why}' },
  restart_in_turn: { severity: 'info', sentence: 'Nodes restart one at a time, each with a health check.' },
  restart_unhealthy: { severity: 'warning', sentence: '{node} is not healthy after its restart: {why}' },
  on_duty: { severity: 'info', sentence: '{node} is on duty ({duty}); {next}.' },
  duty_unknown: {
    severity: 'warning',
    sentence: '{node} may be on duty ({duty}): {what} unknown, so the node is not stopped.',
  },
  node_quarantined: { severity: 'critical', sentence: 'Two hosts claim to be {node}: it is quarantined.' },
  frozen: { severity: 'info', sentence: 'Frozen until {until} ({freeze}): {why}' },
  outside_window: { severity: 'info', sentence: 'Outside the maintenance window ({window}), which opens {opens}.' },
  waiting_for_start_time: { severity: 'info', sentence: 'Scheduled: no node starts before {at}.' },
  release_too_young: {
    severity: 'info',
    sentence:
      'The release was {known} at {since}, and its chain requires a minimum age of {hours} h: no node starts before {until}.',
  },
  origin_not_allowed: {
    severity: 'warning',
    sentence: 'No node starts: {url} is not from an origin that the chain allows.',
  },
  signature_demanded: {
    severity: 'warning',
    sentence: 'No node starts: the chain now requires signatures, and {url} has none.',
  },
  manifest_signer_untrusted: {
    severity: 'warning',
    sentence: 'No node starts: the manifest must be signed by a currently trusted key, and it was signed by {signer}.',
  },
  start_approval_needed: {
    severity: 'warning',
    sentence:
      'No node starts until a second person approves. Anyone with the operate scope can, except {creator}, who created the rollout, and anyone who shares a key with them.',
  },
  chain_halted: {
    severity: 'critical',
    sentence: 'The chain has been halted at height {height} since {since}. No more nodes will be stopped.',
  },
  // a node that has not started
  batch_waits: {
    severity: 'info',
    sentence: 'Batch {batch} waits for {before}: {count nodes} in flight, {open} not started.',
  },
  start_offered: { severity: 'info', sentence: 'About to start: attempt {attempt} was handed to a worker at {since}.' },
  rollback_turn: {
    severity: 'info',
    sentence: 'Queued for rollback behind {count nodes} in progress ({size} at a time, sentries first).',
  },
  not_in_rollout: { severity: 'info', sentence: '{node} is not part of an active rollout.' },
  attempt_ended: { severity: 'info', sentence: 'Finished in this rollout with status {status}.' },
  // a node's command
  command_being_made: { severity: 'info', sentence: 'Checking the node before sending its command (since {since}).' },
  command_undelivered: {
    severity: 'warning',
    sentence: 'The {operation} command has been waiting since {since} for the agent of {node} to fetch it.',
  },
  command_unacknowledged: {
    severity: 'warning',
    sentence: 'The {operation} command was sent at {since}, and the agent of {node} has not acknowledged it.',
  },
  command_begins: {
    severity: 'info',
    sentence:
      'The agent acknowledged the {operation} command at {since}. It begins after any earlier work, such as a download.',
  },
  stop_timed_out: {
    severity: 'critical',
    sentence: '{node} has not stopped within its stop timeout. The agent waits for it and never kills it.',
  },
  agent_step: { severity: 'info', sentence: 'The agent has been running {action} since {since}{done}; {usual}.' },
  agent_silent: {
    severity: 'warning',
    sentence: 'The agent of {node} has not reported since {since}; its command times out at {until}.',
  },
  result_arrived: {
    severity: 'info',
    sentence: 'The agent has finished the {operation} command; its result is being processed.',
  },
  proof_begins: { severity: 'info', sentence: 'The new version is in place; the health check is starting.' },
  // pauses and final results
  failure_threshold_exceeded: {
    severity: 'warning',
    sentence: '{failed} of {attempted nodes} failed, more than the threshold of {threshold}.{detail?}',
  },
  failure_class_limit: {
    severity: 'critical',
    sentence: '{failed nodes} failed because of {by}. The limit for this failure class is {limit}.{detail?}',
  },
  max_failures_exceeded: {
    severity: 'warning',
    sentence: '{failed nodes} failed, more than the limit of {limit}.{detail?}',
  },
  failures_retried: {
    severity: 'warning',
    sentence:
      'The rollout paused for failed nodes, which have been retried since. It stays paused until it is resumed.',
  },
  canary_failed: { severity: 'warning', sentence: 'A canary failed: {node}.{detail?}' },
  canary_not_proven: { severity: 'warning', sentence: 'No canary has run the release, so it is untested.' },
  canary_unhealthy: { severity: 'warning', sentence: 'A canary is not healthy after its upgrade: {node} is {state}.' },
  all_nodes_ended: {
    severity: 'info',
    sentence: 'All nodes have finished: {succeeded} succeeded{, failed}{, skipped}.{detail?}',
  },
  no_eligible_targets: { severity: 'warning', sentence: 'No node can be upgraded.{detail?}' },
  rollback_completed: { severity: 'info', sentence: 'Back on the previous version: {count nodes}.{detail?}' },
  rollback_failed: {
    severity: 'critical',
    sentence: 'The rollback stopped at a failure, to protect the other nodes.{detail?}',
  },
  rollback_incomplete: { severity: 'critical', sentence: 'Not rolled back: {count nodes}.{detail?}' },
  internal_error: { severity: 'critical', sentence: 'The control plane failed: {error}' },
  // a node
  batch_started: { severity: 'info', sentence: 'Starting in batch {batch}.' },
  agent_completed: { severity: 'info', sentence: 'The agent has installed {version}.' },
  health_passed: { severity: 'info', sentence: 'Health check passed.{signing?}{detail?}' },
  validation_skipped: { severity: 'warning', sentence: 'The health check was skipped (skip_validation).' },
  already_at_target: { severity: 'info', sentence: 'The node already runs the target version.' },
  node_ineligible: { severity: 'info', sentence: 'The node is {state}.' },
  node_type_mismatch: { severity: 'info', sentence: 'The node is of type {actual}, but the rollout is for {wanted}.' },
  binary_missing: { severity: 'info', sentence: 'The node has no component {binary}.' },
  runtime_mismatch: {
    severity: 'warning',
    sentence: 'The host runs {binary} under {actual}, but the chain profile specifies {wanted}.',
  },
  no_artifact_for_runtime: {
    severity: 'warning',
    sentence: 'The node runs {binary} under {runtime}, and the upgrade has no {kind} for it.',
  },
  no_artifact_for_platform: {
    severity: 'warning',
    sentence: 'The node runs on {platform}, and the upgrade has artifacts for {known} only.',
  },
  agent_outdated: {
    severity: 'warning',
    sentence: "The node's agent does not support {features}. Upgrade the agent first.",
  },
  node_pinned: { severity: 'info', sentence: 'Pinned to {version} by {actor} until {until}: {why}' },
  node_observe_only: { severity: 'info', sentence: 'The host is read-only: its agent is in observe mode.' },
  node_pending_approval: { severity: 'info', sentence: 'The node has joined and is waiting for approval.' },
  node_removed: { severity: 'info', sentence: 'The node was removed from the fleet.' },
  never_joined: { severity: 'info', sentence: 'No agent has joined for this node yet.' },
  health_failed: { severity: 'warning', sentence: 'Health check failed: {error}' },
  maintenance_released: { severity: 'info', sentence: 'The attempt has finished, so the node leaves maintenance.' },
  agent_unreachable: { severity: 'critical', sentence: 'The agent did not answer before the deadline.' },
  outcome_unknown: {
    severity: 'warning',
    sentence:
      'Its agent stopped reporting during the attempt, so the state of the host is unknown until it reports again. {cause}',
  },
  attempt_not_started: { severity: 'warning', sentence: 'Its agent was unreachable and never started the attempt.' },
  attempt_resumed: { severity: 'info', sentence: 'Its agent is back, so the attempt continues.' },
  superseded: { severity: 'info', sentence: 'Superseded by a newer attempt or rollout.' },
  ...AUTOMATIC_REASONS,
  ...FORK_REASONS,
  ...ATTEMPT_REASONS,
  ...HEALTH_REASONS,
  ...CALENDAR_REASONS,
} as const satisfies Readonly<Record<string, ReasonDefinition>>;

export type ReasonCode = keyof typeof REASONS;

/** The most nodes that a reason names. It is stored with every decision, and 10,000 nodes may be in flight. */
export const MAX_NAMED_NODES = 50;

/** A reason code and the parameters of its message. */
export interface Reason {
  readonly code: ReasonCode;
  readonly params: Readonly<Record<string, string | number>>;
  /** The first `MAX_NAMED_NODES` ids of the nodes that the reason is about, if it is about specific nodes. */
  readonly nodeIds?: readonly string[];
}

/** Makes a reason; parameters fill the `{names}` of its sentence. */
export function reason(code: ReasonCode, params: Reason['params'] = {}, nodeIds?: readonly string[]): Reason {
  return nodeIds ? { code, params, nodeIds: nodeIds.slice(0, MAX_NAMED_NODES) } : { code, params };
}

/** A result that leaves nodes behind is a warning, even if its code alone is `info`. */
export function severityOf({ code, params }: Pick<Reason, 'code' | 'params'>): ReasonDefinition['severity'] {
  const { severity, sentence } = REASONS[code];
  return severity === 'info' && params.detail !== undefined && sentence.endsWith('{detail?}') ? 'warning' : severity;
}

/** A failed rollback has these codes too, but their sentences would say that the node was rolled back. */
const FAILED_UPGRADES: readonly ReasonCode[] = ['upgrade_rolled_back', 'upgrade_untouched', 'failed_rollback'];

const VALUE_WORDS: Readonly<Record<string, string>> = {
  'application_health ok': 'is healthy',
  'application_health degraded': 'is degraded',
  'application_health critical': 'is unhealthy',
  'application_health unknown': 'does not report its health',
  'sync_status synced': 'is synced',
  'sync_status syncing': 'is catching up',
  'sync_status stalled': 'gets no new blocks',
  'sync_status unknown': 'does not report whether it is synced',
  'state maintenance': 'in maintenance',
};

/** Parameters keep the API's values. People read words, and count batches from 1. */
function inWords(name: string, value: string | number): string | number {
  if (name === 'batch' && typeof value === 'number') return value + 1;
  return VALUE_WORDS[`${name} ${value}`] ?? value;
}

/**
 * Renders the reason's message. `{name}` is a parameter and `{name nodes}` is a count with its noun ("1 node", "2
 * nodes"); a missing one shows as `?`. `{name?}` is optional text, and `{, name}` is ", 2 name" unless the count is 0.
 */
export function messageOf({ code, params }: Pick<Reason, 'code' | 'params'>): string {
  if (code === 'agent_offline' && params.since === 'ever') return `The agent of ${params.node} has never reported.`;
  if (params.direction === 'rollback' && FAILED_UPGRADES.includes(code))
    return `The previous version could not be restored: ${params.error}`;
  const counted = (_: string, name: string) => (params[name] === 0 ? '' : `, {${name}} ${name.replace('_', ' ')}`);
  const warning = params.warning === undefined ? '' : ' Warning: {warning}.';
  const sentence = REASONS[code].sentence.replace(/\{, (\w+)\}/g, counted) + warning;
  return sentence.replace(/\{(\w+)(\?)?(?: (\w+)s)?\}/g, (_, name: string, optional?: string, noun?: string) => {
    // What a person has typed may lack the full stop that the next sentence needs.
    const stop = sentence.includes(`{why}{${name}?}`) && !/[.!?]$/.test(`${params.why}`) ? '.' : '';
    if (optional) return params[name] === undefined ? '' : `${stop} ${params[name]}`;
    const value = inWords(name, params[name] ?? '?');
    if (noun === undefined) return String(value);
    return `${value} ${noun}${value === 1 ? '' : 's'}`;
  });
}
