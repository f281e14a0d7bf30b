import { AUTOMATIC_REASONS } from '../reasons/automatic-reasons.ts';
import { REASONS, type ReasonCode } from '../reasons/reasons.ts';

/** The sources of waiting reasons. */
export const WAITING_SOURCES = {
  control: 'an operator',
  rollout: 'the rollout as a whole',
  batches: 'the strategy and its batches',
  gate: 'a start gate',
  limit: 'a failure limit',
  command: 'the command sent to the agent',
  proof: 'the health check',
  targets: 'node selection',
  end: 'the end of the attempt',
  group: 'the group',
} as const;
export type WaitingSource = keyof typeof WAITING_SOURCES;

interface WaitingReason {
  readonly from: WaitingSource;
  /** What the operator should do. It starts with "Nothing" when no action is needed, and clients rely on that. */
  readonly next: string;
  /** What to do instead if the rollout cannot be rolled back, as when no node has succeeded. */
  readonly withoutRollback?: string;
}

const NOTHING = 'Nothing: it continues automatically.';
const READ_LOG = 'Read its log (hoodctl rollout logs), then retry it or leave it as it is.';
const RETRY_SKIPPED = 'If the node should be upgraded, fix the cause and retry it (hoodctl rollout retry).';
const CHECK_HOST =
  'Check the host: its agent may be down or unable to reach the gateway. If it is a validator whose standby has taken over, do not boot it with a network, because both may then sign.';
const CHECK_OR_SKIP = `${CHECK_HOST} Once it is shown as offline, a rollout can go on without it (hoodctl rollout skip).`;
const CHECK_NODE =
  "Read the node's log. A failed check undoes the upgrade; after a fork or a breaking migration it may stall instead.";
const READ_NODE_LOG = "Read the node's log.";
const RESUME = 'Resume only if the release is not the cause.';
const RETRY = 'If it is not, retry those nodes (hoodctl rollout retry), or resume without them.';
const INVESTIGATE = {
  next: `See why they failed (hoodctl rollout nodes, and rollout logs). If the release is the cause, roll back or cancel. ${RETRY}`,
  withoutRollback: `See why they failed (hoodctl rollout nodes, and rollout logs). If the release is the cause, cancel. ${RETRY}`,
};
const CANARY = {
  next: `See what happened to the canary (hoodctl rollout nodes), then cancel or roll back. ${RESUME}`,
  withoutRollback: `See what happened to the canary (hoodctl rollout nodes), then cancel. ${RESUME}`,
};
const COMPONENT = "Check that component's rollout.";

/**
 * Every reason that can explain why a rollout, a node or a group is waiting, with the next step. The compiler requires
 * each reason to be either here or in `HISTORY_ONLY`, and `why-cases.ts` must have a state that produces each one here.
 */
export const WAITING_REASONS = {
  // operator controls
  not_started: { from: 'control', next: 'Start it (hoodctl rollout start, group start).' },
  started_by_operator: { from: 'control', next: NOTHING },
  resumed_by_operator: { from: 'control', next: NOTHING },
  paused_by_operator: { from: 'control', next: 'Ask whoever paused it, then resume it.' },
  pausing: { from: 'control', next: NOTHING },
  canceling: { from: 'control', next: NOTHING },
  canceled_by_operator: {
    from: 'control',
    next: 'Create another rollout for the remaining nodes, or roll back.',
    withoutRollback: 'Start a new upgrade when you have a release to install (hoodctl upgrade).',
  },
  cancel_incomplete: {
    from: 'control',
    next: 'Check each node (hoodctl rollout nodes). Online nodes are disarmed and cleared by themselves; for the others, follow the runbook of the incident (hoodctl incident list).',
  },
  rollback_draining: { from: 'control', next: NOTHING },
  rollback_by_operator: { from: 'control', next: NOTHING },
  retry_by_operator: { from: 'control', next: NOTHING },
  skipped_by_operator: { from: 'control', next: RETRY_SKIPPED },
  // the rollout
  targets_unresolved: { from: 'rollout', next: 'Nothing; if this persists, check that a worker is running.' },
  nodes_in_flight: { from: 'rollout', next: NOTHING },
  nodes_offered: { from: 'rollout', next: 'Nothing; if this persists, check that a worker is running.' },
  internal_error: { from: 'rollout', next: "Read the worker's log, fix the cause, then resume or retry." },
  all_nodes_ended: { from: 'rollout', next: 'Nothing, or retry failed and skipped nodes (hoodctl rollout retry).' },
  no_eligible_targets: { from: 'rollout', next: 'See why each node was skipped (hoodctl rollout nodes).' },
  rollback_completed: { from: 'rollout', next: 'Nothing: it has finished.' },
  rollback_failed: {
    from: 'rollout',
    next: 'See why (hoodctl rollout logs), fix the node and retry it. Then resume, or cancel to leave the others as they are.',
  },
  rollback_incomplete: {
    from: 'rollout',
    next: 'See which nodes failed (hoodctl rollout nodes). Retry those, and roll back again for the others.',
    withoutRollback: 'See which nodes failed (hoodctl rollout nodes), and retry them (hoodctl rollout retry).',
  },
  // strategy and batches
  batch_waits: { from: 'batches', next: NOTHING },
  batch_started: { from: 'batches', next: NOTHING },
  start_offered: { from: 'batches', next: 'Nothing; if this persists, check that a worker is running.' },
  rollback_turn: { from: 'batches', next: NOTHING },
  canary_observation: { from: 'batches', next: NOTHING },
  waiting_for_approval: { from: 'batches', next: 'Check the canaries, then approve (hoodctl rollout approve).' },
  second_person_needed: { from: 'batches', next: 'Ask a colleague to approve it with a key of their own.' },
  canary_failed: { from: 'batches', ...INVESTIGATE },
  canary_not_proven: { from: 'batches', ...CANARY },
  canary_unhealthy: { from: 'batches', ...CANARY },
  // gates
  max_in_flight_reached: { from: 'gate', next: NOTHING },
  quorum_at_risk: {
    from: 'gate',
    next: 'Nothing if those nodes are being upgraded. Otherwise fix yours, wait for other operators, or override the quorum guard for this rollout.',
  },
  voting_power_unknown: {
    from: 'gate',
    next: 'Check that the RPC port or the metrics of these nodes can be read, or set their voting power manually (label voting_power).',
  },
  disruption_budget_reached: {
    from: 'gate',
    next: 'Nothing if those nodes are being upgraded. Otherwise fix them, or override the disruption budget for this rollout.',
  },
  agent_offline: { from: 'gate', next: CHECK_OR_SKIP },
  agent_reconnecting: { from: 'gate', next: 'Nothing; if this persists, check that a gateway is running.' },
  node_busy: { from: 'gate', next: 'Wait for that rollout, or see why it waits (hoodctl rollout status).' },
  node_held: {
    from: 'gate',
    next: 'Ask whoever holds it, then release it (hoodctl node release) or override the hold for this rollout.',
  },
  on_duty: { from: 'gate', next: NOTHING },
  duty_unknown: {
    from: 'gate',
    next: 'Check that the node reports that metric, or override the duty for this rollout.',
  },
  node_quarantined: { from: 'gate', next: 'Stop the copy of the host, then join the real one again.' },
  frozen: {
    from: 'gate',
    next: 'Nothing: it continues automatically. In an emergency, two people can override the freeze (hoodctl rollout override).',
  },
  outside_window: {
    from: 'gate',
    next: 'Nothing: it continues automatically. An operator can override the window (hoodctl rollout override).',
  },
  waiting_for_start_time: {
    from: 'gate',
    next: 'Nothing: it continues automatically. An operator can override the start time (hoodctl rollout override).',
  },
  waiting_for_height: { from: 'gate', next: NOTHING },
  release_before_fork: {
    from: 'gate',
    next: 'Cancel this rollout and create one for the fork, so that its nodes are armed. If the upgrade is no fork, run hoodctl upcoming dismiss.',
  },
  staging_nodes: {
    from: 'gate',
    next: 'Nothing. To see which nodes are not ready and why, run hoodctl rollout nodes.',
  },
  armed_for_height: { from: 'gate', next: 'Nothing; a pause or a cancel before the height disarms connected agents.' },
  chain_yielded: {
    from: 'gate',
    next: 'Nothing; it takes the chain back when the other rollout ends or the fork is near.',
  },
  armed_with_earlier_release: {
    from: 'gate',
    next: 'Wait until every node is armed with this release. If a node could not stage it, fix the cause and run hoodctl rollout retry.',
  },
  node_before_height: {
    from: 'gate',
    next: 'Nothing while it catches up. If it is stuck, repair it or skip it (hoodctl rollout skip).',
  },
  no_halt_at_height: {
    from: 'gate',
    next: 'If the plan was moved or canceled, cancel the rollout. If the node has crossed the fork, override start_at_height.',
  },
  chain_height_unknown: {
    from: 'gate',
    next: "Check the chain's height expression, and that a node's metrics can be read.",
  },
  release_too_young: {
    from: 'gate',
    next: 'Nothing: it continues automatically. If it cannot wait, two people can override trust/cooldown for this rollout.',
  },
  origin_not_allowed: {
    from: 'gate',
    next: "Find out who added that URL, then cancel the rollout or fix the chain's trust.allowed_origins.",
  },
  manifest_signer_untrusted: {
    from: 'gate',
    next: 'Cancel it, have the manifest signed by a key in HOODCLOUD_MANIFEST_KEYS, and create it again.',
  },
  start_approval_needed: {
    from: 'gate',
    next: 'Ask a colleague to review and approve it with a key of their own (hoodctl rollout approve).',
  },
  signature_demanded: { from: 'gate', next: 'Cancel it, add the signature to the manifest, and create it again.' },
  chain_halted: { from: 'gate', next: 'The chain has halted. Investigate, or force the rollout to continue.' },
  catching_up: {
    from: 'gate',
    next: 'Nothing: the next batch starts when the node is synced. To continue sooner, override catching-up (hoodctl rollout override).',
  },
  out_of_rotation: {
    from: 'gate',
    next: 'Nothing: the next node starts when this one has traffic again. If it does not return, repair it, or override out-of-rotation (hoodctl rollout override).',
  },
  catch_up_timed_out: {
    from: 'gate',
    next: 'Investigate the node, then resume to wait another hour, or roll back.',
    withoutRollback: 'Investigate the node, then resume to wait another hour, or cancel and roll out a fix.',
  },
  upgraded_node_unwell: { from: 'gate', next: 'Nothing: within about a minute the rollout continues or pauses.' },
  upgrade_regressed: {
    from: 'gate',
    next: "Read the node's log. If the release is the cause, roll back (hoodctl rollout rollback). If not, resume a paused rollout, or resolve the incident of one that has ended.",
    withoutRollback:
      "Read the node's log. If the release is the cause, cancel a paused rollout and roll out a fix. If not, resume a paused rollout, or resolve the incident of one that has ended.",
  },
  // limits
  failure_threshold_exceeded: { from: 'limit', ...INVESTIGATE },
  failure_class_limit: { from: 'limit', ...INVESTIGATE },
  max_failures_exceeded: { from: 'limit', ...INVESTIGATE },
  failures_retried: { from: 'limit', next: 'Check how the retries have ended (hoodctl rollout nodes), then resume.' },
  // the command
  command_being_made: { from: 'command', next: 'Nothing; if this persists, check that a worker is running.' },
  command_undelivered: { from: 'command', next: CHECK_OR_SKIP },
  command_unacknowledged: { from: 'command', next: CHECK_OR_SKIP },
  command_begins: { from: 'command', next: NOTHING },
  stop_timed_out: {
    from: 'command',
    next: 'Read its log on the host: wait if it is still flushing, otherwise kill the process yourself.',
  },
  agent_step: { from: 'command', next: 'Nothing; if it takes much longer than usual, check the host.' },
  agent_silent: { from: 'command', next: CHECK_OR_SKIP },
  result_arrived: {
    from: 'command',
    next: 'Nothing; if this persists, check that a worker and a reconciler are running.',
  },
  // the health check
  proof_begins: { from: 'proof', next: 'Nothing; if this persists, check that a reconciler is running.' },
  health_window: { from: 'proof', next: NOTHING },
  not_stable_yet: { from: 'proof', next: NOTHING },
  no_fresh_heartbeat: { from: 'proof', next: CHECK_OR_SKIP },
  heartbeats_stopped: { from: 'proof', next: CHECK_OR_SKIP },
  wrong_version_running: { from: 'proof', next: CHECK_NODE },
  application_critical: { from: 'proof', next: CHECK_NODE },
  application_unknown: { from: 'proof', next: "Check that the node's metrics can be read from its host." },
  sync_stalled: { from: 'proof', next: CHECK_NODE },
  sync_unknown: { from: 'proof', next: "Check that the node's metrics can be read from its host." },
  node_down: { from: 'proof', next: CHECK_NODE },
  crash_loop: { from: 'proof', next: CHECK_NODE },
  no_main_process: { from: 'proof', next: CHECK_NODE },
  not_ready: { from: 'proof', next: CHECK_NODE },
  health_passed: { from: 'proof', next: NOTHING },
  node_starting: { from: 'proof', next: 'Nothing: the health wait starts when the node first responds.' },
  stopped_in_check: {
    from: 'proof',
    next: 'The check goes on when the node runs. If it is to stay down, accept it (hoodctl rollout force ROLLOUT NODE).',
  },
  startup_timed_out: { from: 'proof', next: READ_NODE_LOG },
  probe_failed: {
    from: 'proof',
    next: "Check metrics_url and endpoints in agent.yaml, and the metrics and probes in the chain's profile.",
  },
  profile_missing: { from: 'proof', next: "Restore the chain's profile.yaml; hoodctl chain list shows its error." },
  health_regressed: { from: 'proof', next: READ_NODE_LOG },
  container_unhealthy: { from: 'proof', next: "Read the container's health log (docker inspect)." },
  other_component_down: { from: 'proof', next: "Read that component's log." },
  other_component_unhealthy: { from: 'proof', next: "Read that component's log." },
  network_changed: { from: 'proof', next: "Check the release's network flag and genesis file." },
  height_lost: {
    from: 'proof',
    next: 'Check its data directory. If the release must sync from scratch, set state_compatibility.resync in its manifest.',
  },
  keys_changed: { from: 'proof', next: 'Check where the new version looks for its keys or its remote signer.' },
  keys_added: { from: 'proof', next: 'Stop the validator now, and find out where the keys came from.' },
  stopped_signing: { from: 'proof', next: "Read the node's log, and that of its remote signer." },
  misses_more: { from: 'proof', next: 'Nothing; further blocks show whether that is chance.' },
  sentries_away: { from: 'proof', next: 'Bring a sentry back.' },
  lost_ground: { from: 'proof', next: 'Nothing; the next blocks decide.' },
  falls_behind: { from: 'proof', next: 'Nothing; the check fails if the gap keeps widening.' },
  validator_cut_off: { from: 'proof', next: "Read that validator's log, and check its peers." },
  validator_lost_peer: {
    from: 'proof',
    next: 'If this persists, restart that validator, which may have stopped dialing. If the sentry still refuses it, roll back.',
  },
  validator_unseen: { from: 'proof', next: "Bring that agent back, or check the validator's peers yourself." },
  waiting_for_signature: { from: 'proof', next: 'Nothing; on Ethereum this can take a few epochs.' },
  waiting_for_block: { from: 'proof', next: 'Nothing; if this persists, check whether the chain is producing blocks.' },
  duplicate_instance: { from: 'proof', next: 'Stop one of the instances now.' },
  health_check_stalled: {
    from: 'proof',
    next: "Read the node's log, then wait, accept it (force with its name), roll it back (rollback) or leave it (cancel).",
    withoutRollback: "Read the node's log, then wait, accept it (force with its name), or cancel and roll out a fix.",
  },
  passed_syncing: { from: 'end', next: 'Nothing, as long as it catches up.' },
  passed_no_worse: { from: 'end', next: 'Investigate the node: its problem is older than the upgrade.' },
  passed_degraded: { from: 'end', next: READ_NODE_LOG },
  passed_on_halted_chain: { from: 'end', next: 'Check the node again when the chain produces blocks.' },
  passed_by_operator: { from: 'end', next: 'Check the node yourself.' },
  health_check_abandoned: {
    from: 'end',
    next: 'Check the node yourself, and roll out a fixed release if it needs one.',
  },
  // skipped
  already_at_target: { from: 'targets', next: 'Nothing: it is up to date.' },
  node_ineligible: { from: 'targets', next: RETRY_SKIPPED },
  node_type_mismatch: { from: 'targets', next: RETRY_SKIPPED },
  binary_missing: { from: 'targets', next: RETRY_SKIPPED },
  runtime_mismatch: {
    from: 'targets',
    next: 'Make the host and the chain profile agree, then upgrade the node with another rollout.',
  },
  no_artifact_for_runtime: {
    from: 'targets',
    next: 'Repeat hoodctl upgrade with --replace and both --url and --image, or add the artifact to the manifest.',
  },
  no_artifact_for_platform: { from: 'targets', next: 'Add an artifact for the platform, and create a new rollout.' },
  agent_outdated: {
    from: 'targets',
    next: 'Upgrade the agent (hoodctl agent upgrade), then retry the node (hoodctl rollout retry).',
  },
  node_pinned: { from: 'targets', next: 'Ask whoever pinned it, then release it (hoodctl node release).' },
  node_observe_only: {
    from: 'targets',
    next: 'Delete "observe: true" from agent.yaml or the Helm values, and restart or redeploy the agent.',
  },
  node_pending_approval: { from: 'targets', next: 'Approve it (hoodctl node approve), or remove it.' },
  node_removed: { from: 'targets', next: 'Nothing. Its host can join again as a new node (hoodctl join-command).' },
  never_joined: { from: 'targets', next: 'Install the agent on its host and join it (hoodctl node join-token).' },
  earlier_component_skipped: { from: 'targets', next: COMPONENT },
  earlier_component_failed: { from: 'targets', next: COMPONENT },
  source_version_mismatch: {
    from: 'targets',
    next: 'Upgrade it to a required version first. If its version is unknown, set it with hoodctl node name-version.',
  },
  failed_this_version: {
    from: 'targets',
    next: 'See why it failed in that rollout, fix the cause, then create a rollout with retry_failed (--retry-failed).',
  },
  stopped_before_fork: {
    from: 'targets',
    next: 'Nothing. If you restore its data from after the fork, first install the release with hoodctl rollout retry.',
  },
  fork_not_crossed: { from: 'targets', next: 'Let it cross that fork, then retry it (hoodctl rollout retry).' },
  // finished
  attempt_ended: { from: 'end', next: 'Nothing: it has finished.' },
  left_stopped: {
    from: 'end',
    next: 'When it should run, and no other node signs with its key, use `hoodcloud-agent start-node` on its host.',
  },
  validation_skipped: { from: 'end', next: 'Check the health of the node yourself.' },
  upgrade_rolled_back: { from: 'end', next: READ_LOG },
  upgrade_untouched: { from: 'end', next: READ_LOG },
  rolled_back_on_host: { from: 'end', next: 'To upgrade the node again, retry it.' },
  upgrade_refused: { from: 'end', next: 'Fix the cause of the refusal, then retry the node.' },
  health_failed: { from: 'end', next: READ_LOG },
  failed_rollback: { from: 'end', next: 'Go to the host and follow the incident (hoodctl incident list).' },
  agent_unreachable: { from: 'end', next: CHECK_HOST },
  outcome_unknown: {
    from: 'end',
    next: 'Bring its agent back online. The attempt then finishes with the result that the agent reports.',
  },
  attempt_not_started: { from: 'end', next: 'Retry it when its agent is back (hoodctl rollout retry).' },
  superseded: { from: 'end', next: 'Nothing: the newer attempt replaces this one.' },
  not_in_rollout: { from: 'end', next: 'Nothing: plan a rollout to upgrade it.' },
  // the group
  group_staged: { from: 'group', next: 'Check that every component is staged, then start it (hoodctl group start).' },
  group_deadline_passed: {
    from: 'group',
    next: 'Clear or override what blocks it: its nodes may have left the chain.',
  },
  component_queued: { from: 'group', next: 'Nothing: its group starts it.' },
  component_follows: { from: 'group', next: "Check the rollout of the group's first component." },
  components_running: { from: 'group', next: "Check the rollout of the group's first component." },
  component_running: { from: 'group', next: COMPONENT },
  component_gate: { from: 'group', next: 'Check those nodes. The next component starts when they are healthy.' },
  component_unhealthy: {
    from: 'group',
    next: 'Fix those nodes or roll back. If the group is paused, you can resume it or skip the component.',
  },
  component_failed: { from: 'group', next: 'Roll the group back, or skip the component if the group allows it.' },
  component_paused: {
    from: 'group',
    next: 'After a bad release, cancel the group or roll it back. Resume it only once the cause is fixed.',
  },
  component_pausing: { from: 'group', next: NOTHING },
  component_resuming: { from: 'group', next: NOTHING },
  component_canceling: { from: 'group', next: NOTHING },
  component_skipping: { from: 'group', next: NOTHING },
  component_rolling_back: { from: 'group', next: COMPONENT },
  all_components_ended: { from: 'group', next: 'Nothing: it has finished.' },
  all_components_skipped: { from: 'group', next: 'Nothing: it has finished.' },
  group_rolled_back: { from: 'group', next: 'Nothing: it has finished.' },
  group_rollback_incomplete: { from: 'group', next: COMPONENT },
} as const satisfies Readonly<Partial<Record<ReasonCode, WaitingReason>>>;

export type WaitingReasonCode = keyof typeof WAITING_REASONS;

const OF_AUTOMATIC_UPGRADES = Object.fromEntries(
  Object.keys(AUTOMATIC_REASONS).map((code) => [code, 'describes an upcoming upgrade or its incident']),
) as Record<keyof typeof AUTOMATIC_REASONS, string>;

/** Reasons that appear only in the history, because the state that follows has a different reason. */
export const HISTORY_ONLY: Readonly<Record<Exclude<ReasonCode, WaitingReasonCode>, string>> = {
  ...OF_AUTOMATIC_UPGRADES,
  other_component_failed: 'the attempt has ended',
  hosts_not_rolled_back: 'the group has ended',
  other_components_changed: 'the attempt has ended',
  started_by_group: 'the component starts at once',
  agent_completed: 'its health check starts at once',
  height_passed_idle: 'reported by its incident; whatever blocks the rollout has its own reason',
  fork_handed_over: 'the other rollout has its own reasons',
  restart_in_turn: "shown with the node's staging",
  restart_unhealthy: "shown with the node's staging",
  fork_not_ready: 'describes a condition',
  fork_reached: 'describes an incident',
  release_replaced: 'the other rollout has its own reasons',
  crossed_with_earlier_release: 'the other rollout has its own reasons',
  attempt_resumed: 'the attempt has its own reasons from then on',
  picked_up_late: 'its batch and its gates have their own reasons',
  maintenance_released: 'describes the state of a node',
  health_observed: 'describes the state of a node',
  component_not_running: 'describes the state of a node',
  crashed_again: 'describes the state of a node',
  crash_looping: 'describes the state of a node',
  crashed_after_check: 'is part of upgrade_regressed',
  component_stopped: 'explains a condition',
  component_crashed: 'explains a condition',
  runtime_unreadable: 'explains a condition',
  health_rule_unmet: 'explains a condition',
  node_syncing: 'explains a condition',
  node_lagging: 'explains a condition',
  misses_often: 'explains a condition',
  no_new_blocks: 'explains a condition',
  chain_unobserved: 'explains a condition',
  fell_behind: 'is part of upgrade_regressed',
  validator_not_signing: 'describes an incident',
  validator_keys_lost: 'describes an incident',
  signing_unknown: 'describes an incident',
  validator_jailed: 'describes an incident',
  duplicate_key: 'describes an incident',
  node_disagrees: 'describes an incident',
  version_drift: 'describes an incident',
  config_invalid: 'describes an incident',
  upgrade_not_ready: 'describes an incident',
  fork_missed: 'describes an incident',
  source_failing: 'describes an incident',
};

/** The next step for a reason; null when the code comes from a newer server or appears only in the history. */
export function nextStepOf(code: string, canRollBack = true): string | null {
  if (!Object.hasOwn(WAITING_REASONS, code)) return null;
  const { next, withoutRollback = next }: WaitingReason = WAITING_REASONS[code as WaitingReasonCode];
  return canRollBack ? next : withoutRollback;
}

/** Whether the reason can explain a wait. */
export function isWaitingReason(code: string): code is WaitingReasonCode {
  return Object.hasOwn(REASONS, code) && Object.hasOwn(WAITING_REASONS, code);
}

/** Whether the reason comes from a start gate that stops the whole rollout. */
export function stopsAllNodes(code: ReasonCode): boolean {
  return code === 'chain_halted' || code === 'catch_up_timed_out' || code === 'upgrade_regressed';
}

/** Whether the reason comes from a start gate that blocks individual nodes and lets the others start. */
export function holdsSomeNodes(code: ReasonCode): boolean {
  const waiting: Partial<Record<ReasonCode, WaitingReason>> = WAITING_REASONS;
  return waiting[code]?.from === 'gate' && !stopsAllNodes(code);
}
