import { type AgentErrorCode, failureClassOf } from './failure-class.ts';

/** Errors outside the class `artifact` that come from how a host or unit is set up, which only an operator changes. */
const SETUP_ERRORS: ReadonlySet<string> = new Set<AgentErrorCode>([
  'agent_outdated',
  'arguments_refused',
  'attributes_unsupported',
  'auto_remove',
  'compose_refused',
  'config_drift',
  'config_edit_refused',
  'dangling_link',
  'observe_only',
  'depended_upon',
  'hook_not_allowed',
  'hooks_not_supported',
  'immutable',
  'invalid_config',
  'is_mount_point',
  'managed_elsewhere',
  'no_linger',
  'no_link',
  'no_releases_dir',
  'other_file_system',
  'package_refused',
  'path_refused',
  'permission_denied',
  'probe_unmatched',
  'host_changed',
  'client_mismatch',
  'registry_credentials',
  'registry_refused',
  'release_exists',
  'plans_pending',
  'release_has_more',
  'restart_policy_fixed',
  'runtime_mismatch',
  'staging_unavailable',
  'stop_not_safe',
  'unit_not_loaded',
  'unit_not_supported',
  'unknown_component',
  'unknown_user',
  'user_changed',
  'volumes_from_gone',
  'wrapper_dropped',
  'writable_layer',
]);

/**
 * Whether an agent's error will recur until a person changes the release, the manifest or the host. Such an error is
 * shown once and retried on request, never on a timer. An unknown code, or none, is transient: a needless retry costs
 * less than a node that misses its fork.
 */
export function isPermanentError(code: string | null): boolean {
  return code !== null && (SETUP_ERRORS.has(code) || failureClassOf(null, code) === 'artifact');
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
