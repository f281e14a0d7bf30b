import type { ReasonCode } from '../reasons/reasons.ts';

/** What a failure points to: the release, this node, the infrastructure, or the state that a failed rollback left. */
export const FAILURE_CLASSES = ['artifact', 'node', 'infrastructure', 'state'] as const;
export type FailureClass = (typeof FAILURE_CLASSES)[number];

/** Errors outside the class `artifact` that come from how a host or unit is set up, which only an operator changes. */
const SETUP_ERRORS = {
  arguments_refused: 'node',
  attributes_unsupported: 'node',
  auto_remove: 'node',
  binary_replaced: 'node',
  key_replaced: 'node',
  key_unconfirmed: 'node',
  compose_refused: 'node',
  config_drift: 'node',
  config_edit_refused: 'node',
  dangling_link: 'node',
  depended_upon: 'node',
  immutable: 'node',
  is_mount_point: 'node',
  managed_elsewhere: 'node',
  package_refused: 'node',
  path_refused: 'node',
  plans_pending: 'node',
  probe_unmatched: 'node',
  host_changed: 'node',
  node_moving: 'node',
  client_mismatch: 'node',
  release_exists: 'node',
  release_has_more: 'node',
  restart_policy_fixed: 'node',
  runtime_mismatch: 'node',
  stop_not_safe: 'node',
  unit_not_supported: 'node',
  user_changed: 'node',
  volumes_from_gone: 'node',
  wrapper_dropped: 'node',
  writable_layer: 'node',
  agent_outdated: 'infrastructure',
  observe_only: 'infrastructure',
  staging_unavailable: 'infrastructure',
  hook_not_allowed: 'infrastructure',
  hooks_not_supported: 'infrastructure',
  invalid_config: 'infrastructure',
  no_linger: 'infrastructure',
  no_link: 'infrastructure',
  no_releases_dir: 'infrastructure',
  other_file_system: 'infrastructure',
  permission_denied: 'infrastructure',
  registry_credentials: 'infrastructure',
  registry_refused: 'infrastructure',
  unit_not_loaded: 'infrastructure',
  unknown_component: 'infrastructure',
  unknown_user: 'infrastructure',
} as const;

/**
 * The class of each agent error. The agent takes its error codes only from here, so every error has a class.
 * `artifact`: it fails the same way on every host. `node`: the release does not work on this node, or the node needs an
 * operator. `infrastructure`: neither is at fault. `state`: an operator must investigate before the rollout continues.
 */
const AGENT_ERROR_CLASSES = {
  ...SETUP_ERRORS,
  // artifact
  archive_refused: 'artifact',
  archive_unsupported: 'artifact',
  artifact_unavailable: 'artifact',
  bad_public_key: 'artifact',
  checksum_mismatch: 'artifact',
  config_not_written: 'artifact',
  download_refused: 'artifact',
  dry_start_failed: 'artifact',
  image_not_pinned: 'artifact',
  image_unknown: 'artifact',
  invalid_payload: 'artifact',
  member_missing: 'artifact',
  not_executable: 'artifact',
  payload_too_large: 'artifact',
  same_binary: 'artifact',
  signature_invalid: 'artifact',
  signature_missing: 'artifact',
  signature_unsupported: 'artifact',
  wrong_platform: 'artifact',
  // node
  agent_not_back: 'node',
  being_removed: 'node',
  build_failed: 'node',
  changed_meanwhile: 'node',
  checkpoint_gone: 'node',
  container_changed: 'node',
  duplicate_key: 'node',
  node_down: 'node',
  hook_failed: 'node',
  link_not_replaced: 'node',
  made_to_fail: 'node',
  neighbour_not_started: 'node',
  no_checkpoint: 'node',
  package_failed: 'node',
  release_in_use: 'node',
  start_failed: 'node',
  stop_failed: 'node',
  stop_overrun: 'node',
  wrong_artifact_running: 'node',
  // infrastructure
  action_timeout: 'infrastructure',
  agent_gone: 'infrastructure',
  agent_silent: 'infrastructure',
  already_joined: 'infrastructure',
  agent_not_signed: 'infrastructure',
  already_begun: 'infrastructure',
  already_staged: 'infrastructure',
  already_running: 'infrastructure',
  artifact_missing: 'infrastructure',
  attempt_confirmed: 'infrastructure',
  attempt_under_way: 'infrastructure',
  attempt_undone: 'infrastructure',
  backup_corrupt: 'infrastructure',
  backup_failed: 'infrastructure',
  backup_gone: 'infrastructure',
  container_not_found: 'infrastructure',
  credential_unreadable: 'infrastructure',
  disk_full: 'infrastructure',
  download_failed: 'infrastructure',
  engine_forbidden: 'infrastructure',
  engine_refused: 'infrastructure',
  engine_unreachable: 'infrastructure',
  expired: 'infrastructure',
  gateway_unreachable: 'infrastructure',
  hook_interrupted: 'infrastructure',
  still_on_duty: 'infrastructure',
  hook_still_running: 'infrastructure',
  host_unsettled: 'infrastructure',
  image_gone: 'infrastructure',
  internal_error: 'infrastructure',
  io_error: 'infrastructure',
  join_refused: 'infrastructure',
  journal_unreadable: 'infrastructure',
  name_taken: 'infrastructure',
  no_log: 'infrastructure',
  not_agreed: 'infrastructure',
  not_completed: 'infrastructure',
  not_joined: 'infrastructure',
  not_settled: 'infrastructure',
  nothing_to_roll_back: 'infrastructure',
  read_only: 'infrastructure',
  reload_failed: 'infrastructure',
  rolled_back_already: 'infrastructure',
  self_upgrade_unavailable: 'infrastructure',
  self_upgrade_under_way: 'infrastructure',
  superseded: 'infrastructure',
  supervisor_failed: 'infrastructure',
  swap_due: 'infrastructure',
  systemd_unreachable: 'infrastructure',
  unknown_attempt: 'infrastructure',
  upgrade_open: 'infrastructure',
  // state
  fence_violated: 'state',
  hold_not_visible: 'state',
  left_running: 'state',
  release_kept: 'state',
  restore_failed: 'state',
} as const satisfies Readonly<Record<string, FailureClass>>;
/** Every code that an error of the agent may have. */
export type AgentErrorCode = keyof typeof AGENT_ERROR_CLASSES;

/** Status reasons that determine the class, whatever error the agent reported. */
const REASON_CLASSES: Partial<Readonly<Record<ReasonCode, FailureClass>>> = {
  failed_rollback: 'state',
  health_failed: 'node',
  agent_unreachable: 'infrastructure',
  superseded: 'infrastructure',
  internal_error: 'infrastructure',
};

/**
 * The class of a failure, from the row's status reason and the agent's error code. An unknown code, from a system call
 * or a newer agent, counts as a node failure, as it would without failure classes.
 */
export function failureClassOf(statusReason: string | null, errorCode: string | null): FailureClass {
  const byReason = Object.hasOwn(REASON_CLASSES, statusReason ?? '') && REASON_CLASSES[statusReason as ReasonCode];
  if (byReason) return byReason;
  return isAgentErrorCode(errorCode) ? AGENT_ERROR_CLASSES[errorCode] : 'node';
}

function isAgentErrorCode(code: string | null): code is AgentErrorCode {
  return code !== null && Object.hasOwn(AGENT_ERROR_CLASSES, code);
}

/** How many failures of each class a rollout tolerates. The failure threshold covers node failures. */
export interface FailureClassLimits {
  readonly artifact: number;
  readonly infrastructure: number;
  readonly state: number;
}

/**
 * Whether an agent's error will recur until a person changes the release, the manifest or the host. Such an error is
 * shown once and retried on request, never on a timer. An unknown code, or none, is transient: a needless retry costs
 * less than a node that misses its fork.
 */
export function isPermanentError(code: string | null): boolean {
  return code !== null && (Object.hasOwn(SETUP_ERRORS, code) || failureClassOf(null, code) === 'artifact');
}

/** Whether the service manager or the container engine did not answer. An undo needs it as much as the upgrade does. */
export function isOutageError(code: string): boolean {
  return code === 'systemd_unreachable' || code === 'reload_failed' || code === 'engine_unreachable';
}

const PASSING_ERRORS: readonly string[] = [
  'action_timeout',
  'download_failed',
  'internal_error',
  'io_error',
  'journal_unreadable',
] satisfies AgentErrorCode[];

/** Whether the same step may succeed a moment later. A full disk needs a person, who is better called at once. */
export function mayPassByItself(code: string): boolean {
  return isOutageError(code) || PASSING_ERRORS.includes(code);
}

/** Whether a download's HTTP error is permanent. GitHub answers 403 when its rate limit is used up. */
export function isPermanentHttpStatus(status: number, rateLimited: boolean): boolean {
  if (status === 403) return !rateLimited;
  return status < 500 && ![408, 425, 429].includes(status);
}

/** A permanent staging error as it is shown, with what to do about it. */
export function permanentStageError(message: string): string {
  return `${message} (not retried automatically: fix it, then run \`hoodctl rollout retry ROLLOUT NODE\`)`;
}
