// Generated from the migrated database by `npm run generate`; do not edit.
import type { Generated, GeneratedAlways } from 'kysely';

export interface AcceptedHashesTable {
  chain_profile_id: string;
  url: string;
  checksum: string;
  accepted_by: string;
  accepted_at: Generated<Date>;
}

export interface ActiveChainsTable {
  chain_profile_id: string;
  owner_type: 'rollout' | 'rollout_group';
  owner_id: string;
  since: Generated<Date>;
}

export interface AdoptedManifestsTable {
  chain_profile_id: string;
  content_hash: string;
}

export interface AgentCommandsTable {
  id: Generated<string>;
  node_id: string;
  rollout_id: string | null;
  rollout_node_id: string | null;
  attempt_id: string;
  operation: 'UPGRADE' | 'COMPENSATE' | 'CONFIRM' | 'STAGE' | 'UNSTAGE';
  payload: Buffer;
  status: Generated<'pending' | 'delivered' | 'acknowledged' | 'completed' | 'failed' | 'expired' | 'superseded'>;
  workflow_id: string;
  created_at: Generated<Date>;
  deadline_at: Date;
  delivered_at: Date | null;
  delivered_session_id: string | null;
  deliveries: Generated<number>;
  acknowledged_at: Date | null;
  ended_at: Date | null;
  outcome: 'completed' | 'rolled_back' | 'failed_rollback' | 'refused' | null;
  result: unknown;
  late_result: unknown;
  action_index: number | null;
  action_name: string | null;
  progress_pct: number | null;
  progress_note: string | null;
  progress_at: Date | null;
  heartbeat_forwarded_at: Date | null;
  result_taken_at: Date | null;
  action_since: Date | null;
  heartbeat_timeout_ms: Generated<number | null>;
}

export interface AgentCredentialsTable {
  id: Generated<string>;
  node_id: string;
  secret_hash: Buffer;
  created_at: Generated<Date>;
  revoked_at: Date | null;
}

export interface AgentSessionsTable {
  id: Generated<string>;
  node_id: string;
  gateway_id: string;
  instance_nonce: string;
  boot_id: string;
  agent_version: string;
  hostname: string;
  os: string;
  arch: string;
  connected_at: Generated<Date>;
  ended_at: Date | null;
  end_reason: string | null;
}

export interface AgentUpgradesTable {
  node_id: string;
  attempt_id: Generated<string>;
  target: unknown;
  status: Generated<'waiting' | 'upgrading' | 'verifying' | 'rolling_back' | 'upgraded' | 'skipped' | 'manual' | 'failed'>;
  message: Generated<string>;
  baseline: Generated<unknown>;
  command_id: string | null;
  status_since: Generated<Date>;
}

export interface ApiKeysTable {
  id: Generated<string>;
  name: string;
  secret_hash: Buffer;
  scopes: string[];
  created_by: string;
  created_at: Generated<Date>;
  last_used_at: Date | null;
  revoked_at: Date | null;
  holder: Generated<'creator' | 'confirmed' | 'assumed'>;
}

export interface CalendarFeedTimesTable {
  upcoming_id: string;
  starts_at: Date;
  moves: Generated<number>;
  moved_at: Date;
}

export interface ChainHeightsTable {
  chain_profile_id: string;
  best_height: number;
  grew_at: Date;
  block_interval_ms: number | null;
  confirmed: boolean | null;
  blocks_measured: number | null;
}

export interface ChainSnapshotFilesTable {
  chain_profile_id: string;
  path: string;
  origin: 'source' | 'stored';
  content: Buffer;
}

export interface ChainSnapshotsTable {
  chain_profile_id: string;
  version: string;
  revision: number;
  hash: string;
  loaded_at: Date;
  problems: unknown;
  source_error: string | null;
}

export interface EngineMessagesTable {
  id: GeneratedAlways<number>;
  workflow_type: 'RolloutWorkflow' | 'UpgradeNodeWorkflow' | 'RolloutGroupWorkflow';
  workflow_id: string;
  signal: string | null;
  activity_id: string | null;
  created_at: Generated<Date>;
  attempts: Generated<number>;
  next_attempt_at: Generated<Date>;
  last_error: string | null;
}

export interface EnrollmentEndpointTable {
  only_row: Generated<boolean>;
  address: string | null;
  ca_fingerprint: string | null;
  problem: string | null;
}

export interface EnrollmentTokensTable {
  id: Generated<string>;
  token_hash: Buffer;
  max_uses: number | null;
  uses: Generated<number>;
  labels: Generated<unknown>;
  requires_approval: Generated<boolean>;
  created_by: string;
  created_at: Generated<Date>;
  expires_at: Date;
  revoked_at: Date | null;
  moves_node_id: string | null;
}

export interface EventCursorsTable {
  consumer: string;
  last_seq: Generated<number>;
  updated_at: Generated<Date>;
}

export interface EventsTable {
  id: GeneratedAlways<number>;
  subject_type: 'rollout' | 'rollout_group' | 'rollout_plan' | 'node' | 'incident' | 'api_key' | 'scope_grant' | 'policy' | 'enrollment_token' | 'chain' | 'channel';
  subject_id: string;
  rollout_id: string | null;
  node_id: string | null;
  kind: string;
  reason: string | null;
  reason_params: Generated<unknown>;
  severity: Generated<'info' | 'warning' | 'critical'>;
  actor: string;
  data: Generated<unknown>;
  occurred_at: Generated<Date>;
  published_seq: number | null;
}

export interface GatewaysTable {
  gateway_id: string;
  seen_at: Date;
  agents_back_by: Date | null;
}

export interface GovernanceQueriesTable {
  id: string;
  chain_profile_id: string;
  node_id: string;
  query: Buffer;
  sent: Generated<boolean>;
  asked_at: Date;
  report: Buffer | null;
}

export interface HaltRestartsTable {
  rollout_node_id: string;
  goal: 'armed' | 'unstaged';
  status: Generated<'restarting' | 'checking' | 'failed' | 'ended'>;
  began_at: Generated<Date>;
  baseline: unknown;
  since: Date | null;
  failure: string | null;
}

export interface HealthValidationsTable {
  id: Generated<string>;
  node_id: string;
  rollout_id: string;
  rollout_node_id: string;
  attempt_id: string;
  binary_name: string;
  expected_checksum: string;
  health_wait_ms: number;
  workflow_id: string;
  since: Date;
  status: Generated<'open' | 'passed' | 'failed'>;
  reasons: Generated<unknown>;
  created_at: Generated<Date>;
  ended_at: Date | null;
  result_taken_at: Date | null;
  heartbeat_timeout_ms: Generated<number>;
  heartbeat_forwarded_at: Date | null;
  baseline: unknown;
  stalled_at: Date | null;
  catch_up_by: Date | null;
  watch_until: Date | null;
  watch_reason: unknown;
  regressed_at: Date | null;
}

export interface IdempotencyKeysTable {
  key: string;
  actor: string;
  request_hash: string;
  response_status: number;
  response_body: unknown;
  created_at: Generated<Date>;
}

export interface IncidentsTable {
  id: Generated<string>;
  category: 'upgrade_failed' | 'upgrade_rollback_failed' | 'upgrade_stalled' | 'identity_cloned' | 'height_passed' | 'stop_timed_out' | 'duplicate_instance' | 'version_drift' | 'config_invalid' | 'upgrade_not_ready' | 'source_failing' | 'automatic_upgrade' | 'node_disagrees' | 'fork_missed' | 'validator_not_signing' | 'validator_jailed' | 'duplicate_key' | 'crash_loop' | 'upgrade_regressed' | 'chain_halted' | 'host_offline' | 'node_unhealthy' | 'cancel_incomplete';
  severity: 'info' | 'warning' | 'critical';
  status: Generated<'open' | 'acknowledged' | 'resolved'>;
  node_id: string | null;
  rollout_id: string | null;
  dedupe_key: string;
  summary: string;
  recovery_plan: string | null;
  details: Generated<unknown>;
  created_at: Generated<Date>;
  acknowledged_at: Date | null;
  acknowledged_by: string | null;
  resolved_at: Date | null;
  resolved_by: string | null;
  chain_profile_id: string | null;
}

export interface JoinTokensTable {
  id: Generated<string>;
  node_id: string;
  token_hash: Buffer;
  created_by: string;
  created_at: Generated<Date>;
  expires_at: Date;
  used_at: Date | null;
}

export interface LeaderLeasesTable {
  name: string;
  holder: string;
  token: Generated<number>;
  backend_pid: number | null;
  expires_at: Date;
  succeeded_at: Date | null;
}

export interface LogQueriesTable {
  id: string;
  node_id: string;
  binary_name: string;
  lines: number;
  sent: Generated<boolean>;
  asked_at: Generated<Date>;
  report: Buffer | null;
}

export interface NodeComponentsTable {
  node_id: string;
  binary_name: string;
  runtime_type: 'systemd' | 'docker' | 'process' | 'kubernetes';
  artifact_kind: 'file' | 'image';
  active: boolean;
  main_pid: number | null;
  main_pid_started_at: number | null;
  restarts: Generated<number>;
  running_checksum: string | null;
  installed_checksum: string | null;
  reported_version: string | null;
  config_checksums: Generated<unknown>;
  updated_at: Generated<Date>;
  crashed: Generated<boolean>;
  other_instances: Generated<string[]>;
  restart_times: Generated<Date[]>;
  health_error: string | null;
  halt_height: number | null;
  halt_plan: string | null;
  fork_schedule: unknown;
  health: string | null;
  local_keys: string[] | null;
  checkpoints: Generated<unknown>;
  host_changes: Generated<string[]>;
  image: string | null;
  keys_loaded_at: Date | null;
  staked_key: string | null;
  staked_key_loaded_at: Date | null;
  in_transition: Generated<boolean>;
}

export interface NodeConfigStateTable {
  node_id: string;
  binary_name: string;
  binary_version: string | null;
  binary_url: string | null;
  binary_checksum: string | null;
  installed_checksum: string | null;
  version_source: Generated<'unknown' | 'manifest' | 'profile' | 'rollout' | 'operator' | 'discovery'>;
  config_hashes: Generated<unknown>;
  updated_at: Generated<Date>;
  artifact_member: string | null;
  rolled_out_checksum: string | null;
  artifact_contents: string | null;
}

export interface NodeEnrollmentsTable {
  node_id: string;
  token_id: string;
  retry_key_hash: Buffer;
  local_name: string;
  components: unknown;
}

export interface NodeHeartbeatsTable {
  id: GeneratedAlways<number>;
  node_id: string;
  session_id: string;
  received_at: Generated<Date>;
  components: unknown;
  judged: Generated<unknown>;
  lag: number | null;
}

export interface NodeHoldsTable {
  node_id: string;
  kind: 'hold' | 'pin';
  binary_name: Generated<string>;
  version: string | null;
  actor: string;
  reason: string;
  created_at: Generated<Date>;
  expires_at: Date | null;
}

export interface NodeRotationsTable {
  node_id: string;
  state: 'in' | 'out' | 'returning';
  reason: string;
  since: Generated<Date>;
  reported_at: Generated<Date>;
}

export interface NodesTable {
  id: Generated<string>;
  name: string;
  chain_profile_id: string;
  node_type: string;
  labels: Generated<unknown>;
  variables: Generated<unknown>;
  state: Generated<'provisioning' | 'syncing' | 'healthy' | 'degraded' | 'down' | 'maintenance' | 'terminating' | 'terminated' | 'failed'>;
  prior_state: string | null;
  maintenance_owner: string | null;
  application_health: Generated<'ok' | 'degraded' | 'critical' | 'unknown'>;
  sync_status: Generated<'synced' | 'syncing' | 'stalled' | 'unknown'>;
  height: number | null;
  height_grew_at: Date | null;
  last_heartbeat_at: Date | null;
  clock_skew_ms: number | null;
  joined_at: Date | null;
  quarantined_at: Date | null;
  created_at: Generated<Date>;
  updated_at: Generated<Date>;
  platform: string | null;
  voting_power: number | null;
  chain_power: number | null;
  voting_power_at: Date | null;
  agent_capabilities: Generated<string[]>;
  pending_approval: Generated<boolean>;
  observe_only: Generated<boolean>;
  removed_at: Date | null;
  reference_height: number | null;
  reference_grew_at: Date | null;
  signing: unknown;
  signed_at: Date | null;
  moved_out_at: Date | null;
  agent_version: string | null;
  agent_checksum: string | null;
  voting_key: string | null;
  reported_power: unknown;
}

export interface NotificationChannelsTable {
  name: string;
  type: string;
  filter: unknown;
  configured: Generated<boolean>;
  attempts: Generated<number>;
  next_attempt_at: Generated<Date>;
  failing_since: Date | null;
  last_error: string | null;
  last_delivered_at: Date | null;
  window_started_at: Generated<Date>;
  sent_in_window: Generated<number>;
  id: Generated<string>;
  settings: Buffer | null;
}

export interface NotificationDeliveriesTable {
  id: Generated<string>;
  channel: string;
  event_seq: number | null;
  status: 'due' | 'delivered' | 'dead';
  attempts: Generated<number>;
  last_error: string | null;
  ordered_by: string | null;
  created_at: Generated<Date>;
  ended_at: Date | null;
}

export interface PoliciesTable {
  id: Generated<string>;
  kind: 'disruption_budget' | 'maintenance_window' | 'freeze' | 'automatic_upgrade';
  name: string;
  spec: unknown;
  revision: Generated<number>;
  created_by: string;
  created_at: Generated<Date>;
  updated_by: string;
  updated_at: Generated<Date>;
  managed_by: string | null;
}

export interface PreflightCommandsTable {
  id: string;
  payload: Buffer;
  with_diffs: boolean;
  expires_at: Date;
}

export interface PreflightNodesTable {
  preflight_id: string;
  node_id: string;
  command_id: string;
  asked_at: Generated<Date>;
  sent: Generated<boolean>;
  result: Buffer | null;
}

export interface RolloutControlsTable {
  id: Generated<string>;
  rollout_id: string;
  kind: 'start' | 'pause' | 'resume' | 'cancel' | 'force' | 'approve_canary' | 'rollback' | 'retry' | 'skip';
  node_id: string | null;
  actor: string;
  reason: string | null;
  failures_acknowledged: number | null;
  seq: GeneratedAlways<number>;
  created_at: Generated<Date>;
}

export interface RolloutGroupControlsTable {
  id: Generated<string>;
  group_id: string;
  kind: 'start' | 'pause' | 'resume' | 'cancel' | 'rollback' | 'skip' | 'stage';
  component_index: number | null;
  actor: string;
  reason: string | null;
  seq: GeneratedAlways<number>;
  created_at: Generated<Date>;
}

export interface RolloutGroupsTable {
  id: Generated<string>;
  chain_profile_id: string;
  status: Generated<'pending' | 'running' | 'paused' | 'completed' | 'failed' | 'canceled' | 'rolled_back' | 'partial'>;
  failure_policy: 'partial_ok' | 'rollback_all' | 'manual';
  component_order: unknown;
  desired_versions: unknown;
  strategy: 'rolling' | 'canary' | 'all_at_once';
  created_by: string;
  created_at: Generated<Date>;
  updated_at: Generated<Date>;
  node_type: string;
  gate_timeout_ms: number;
  status_reason: string | null;
  status_reason_params: Generated<unknown>;
  status_changed_at: Generated<Date>;
  direction: Generated<'upgrade' | 'rollback'>;
  rollback_began_at: Date | null;
  last_decision: unknown;
  started_at: Date | null;
  ended_at: Date | null;
  stage: Generated<boolean>;
  deadline: Date | null;
  host_by_host: Generated<boolean>;
}

export interface RolloutNodesTable {
  id: Generated<string>;
  rollout_id: string;
  node_id: string;
  batch_index: number;
  status: Generated<'pending' | 'in_progress' | 'validating' | 'succeeded' | 'failed' | 'rolled_back' | 'skipped'>;
  status_reason: string | null;
  status_reason_params: Generated<unknown>;
  upgrade_phase: 'PREPARING' | 'STOPPED' | 'MUTATING' | 'STARTING' | 'VERIFYING' | 'COMPLETED' | 'ROLLBACKING' | 'ROLLED_BACK' | 'FAILED_ROLLBACK' | null;
  phase_changed_at: Date | null;
  previous_version: string | null;
  previous_binary_url: string | null;
  previous_checksum: string | null;
  previous_installed_checksum: string | null;
  previous_config_hashes: Generated<unknown>;
  error_message: string | null;
  attempt_count: Generated<number>;
  requested_attempt: Generated<number>;
  attempt_direction: Generated<'upgrade' | 'rollback'>;
  offered_at: Date | null;
  started_at: Date | null;
  ended_at: Date | null;
  duration_ms: number | null;
  downtime_ms: number | null;
  left_stopped: Generated<boolean>;
  installed_checksum: string | null;
  running_checksum: string | null;
  log_tail: Generated<unknown>;
  created_at: Generated<Date>;
  updated_at: Generated<Date>;
  previous_artifact_member: string | null;
  target_artifact: unknown;
  error_code: string | null;
  stage_goal: 'staged' | 'armed' | 'unstaged' | null;
  stage_state: 'staging' | 'staged' | 'armed' | 'activated' | 'not_ready' | 'unstaged' | null;
  stage_error: string | null;
  stage_command_id: string | null;
  stage_changed_at: Date | null;
  upgrade_outcome: 'succeeded' | 'failed' | null;
  upgrade_outcome_at: Date | null;
  late: Generated<boolean>;
  stage_error_permanent: Generated<boolean>;
  previous_artifact_contents: string | null;
  awaits_workflow: Generated<boolean>;
  workflow_offered_at: Date | null;
  was_armed: Generated<boolean>;
  missed: unknown;
  host_rollout_ids: string[] | null;
  leader_attempt: number | null;
  rollback_restore: 'required' | 'if_possible' | 'never' | null;
}

export interface RolloutPlansTable {
  id: Generated<string>;
  chain_profile_id: string;
  request: unknown;
  plan: unknown;
  facts: unknown;
  rollout_id: string;
  saved_by: string;
  reason: string | null;
  created_at: Generated<Date>;
  expires_at: Date;
  started_by: string | null;
  started_at: Date | null;
}

export interface RolloutsTable {
  id: Generated<string>;
  group_id: string | null;
  component_index: Generated<number>;
  chain_profile_id: string;
  node_type: string;
  upgrade_id: string | null;
  binary_name: string;
  source_version: string | null;
  target_version: string;
  artifact_kind: 'file' | 'image';
  target_binary_url: string;
  target_binary_checksum: string;
  target_artifact_member: string | null;
  strategy: 'rolling' | 'canary' | 'all_at_once';
  batch_size: number;
  canary_size: Generated<number>;
  failure_threshold: Generated<number>;
  max_failures: number | null;
  min_attempted: Generated<number>;
  max_in_flight: number | null;
  health_wait_ms: number;
  force_continue: Generated<boolean>;
  skip_validation: Generated<boolean>;
  offline_policy: Generated<'skip' | 'wait'>;
  drift_policy: Generated<'fail' | 'overwrite'>;
  migration_type: Generated<'none' | 'compatible' | 'breaking'>;
  recovery_plan: string | null;
  acknowledge_state_risk: Generated<boolean>;
  config_changes: Generated<unknown>;
  manifest_content_hash: string;
  node_ids: string[] | null;
  status: Generated<'pending' | 'running' | 'paused' | 'completed' | 'failed' | 'canceled' | 'rolled_back'>;
  status_reason: string | null;
  status_reason_params: Generated<unknown>;
  status_changed_at: Generated<Date>;
  direction: Generated<'upgrade' | 'rollback'>;
  last_decision: unknown;
  total_nodes: Generated<number>;
  succeeded_nodes: Generated<number>;
  failed_nodes: Generated<number>;
  pending_nodes: Generated<number>;
  skipped_nodes: Generated<number>;
  targets_resolved_at: Date | null;
  created_by: string;
  created_at: Generated<Date>;
  started_at: Date | null;
  ended_at: Date | null;
  updated_at: Generated<Date>;
  link_policy: Generated<'follow' | 'replace'>;
  artifacts: unknown;
  target_artifact_signature: unknown;
  release_name: string | null;
  two_person_approval: Generated<boolean>;
  start_at_height: number | null;
  height_reached_at: Date | null;
  start_at: Date | null;
  windows: unknown;
  batch_order: unknown;
  failure_classes: unknown;
  stage: Generated<boolean>;
  name: string | null;
  released_at: Date | null;
  hooks: Generated<unknown>;
  activation: Generated<'rollout' | 'height' | 'plan'>;
  retry_failed: Generated<boolean>;
  start_approval: Generated<boolean>;
  manifest_key: string | null;
  late_nodes: Generated<'ignore' | 'include'>;
  plan_name: string | null;
  release_spec: unknown;
  node_types: string[] | null;
  yielded: Generated<boolean>;
  resync: Generated<boolean>;
  leader_id: string | null;
  down_validators: Generated<string[]>;
}

export interface RuleOverridesTable {
  id: Generated<string>;
  rollout_id: string;
  rule: string;
  actor: string;
  reason: string;
  created_at: Generated<Date>;
  expires_at: Date;
}

export interface ScopeGrantsTable {
  id: Generated<string>;
  subject: string;
  scope: 'read' | 'operate' | 'admin' | 'override';
  granted_by: string;
  reason: string | null;
  granted_at: Generated<Date>;
  revoked_at: Date | null;
  revoked_by: string | null;
}

export interface SeenArtifactsTable {
  checksum: string;
  first_seen_at: Generated<Date>;
}

export interface ShippedAgentsTable {
  platform: string;
  version: string;
  archive_checksum: string;
  binary_checksum: string;
}

export interface StoredChainFilesTable {
  path: string;
  chain_profile_id: string;
  content: Buffer;
  created_by: string;
  created_at: Generated<Date>;
}

export interface StoredFileChunksTable {
  file_id: string;
  position: number;
  content: Buffer;
}

export interface StoredFilesTable {
  id: Generated<string>;
  checksum: string;
  origin: string | null;
  state: Generated<'receiving' | 'complete' | 'failed'>;
  size_bytes: number | null;
  error: string | null;
  name: string | null;
  chain_profile_id: string | null;
  created_by: string | null;
  created_at: Generated<Date>;
  kept_until: Date;
}

export interface UnguardedChainsTable {
  chain_profile_id: string;
}

export interface UpcomingRolloutsTable {
  rollout_id: string;
  upcoming_id: string;
}

export interface UpcomingUpgradesTable {
  id: Generated<string>;
  chain_profile_id: string;
  key: string;
  members: string[];
  state: 'proposed' | 'scheduled' | 'needs_binary' | 'ready' | 'staged' | 'running' | 'done' | 'cancelled' | 'missed';
  details: unknown;
  revision: Generated<number>;
  reached_at: Date | null;
  dismissed_by: string | null;
  created_at: Generated<Date>;
  updated_at: Generated<Date>;
  state_changed_at: Generated<Date>;
  automatic: unknown;
}

export interface UpgradeAnnouncementsTable {
  chain_profile_id: string;
  source: 'governance' | 'api' | 'registry' | 'github';
  key: string;
  component: Generated<string>;
  status: 'proposed' | 'scheduled' | 'cancelled';
  height: number | null;
  content: unknown;
  first_seen_at: Generated<Date>;
  updated_at: Generated<Date>;
  files_changed_at: Date | null;
  resolved: unknown;
  seen_checksums: Generated<unknown>;
}

export interface UpgradeSourcesTable {
  chain_profile_id: string;
  source: 'governance' | 'api' | 'registry' | 'github';
  component: Generated<string>;
  last_attempt_at: Date;
  last_success_at: Date | null;
  error: string | null;
  failing_since: Date | null;
  failures: Generated<number>;
  next_poll_at: Date | null;
  cursor: unknown;
  warning: string | null;
}

export interface Tables {
  accepted_hashes: AcceptedHashesTable;
  active_chains: ActiveChainsTable;
  adopted_manifests: AdoptedManifestsTable;
  agent_commands: AgentCommandsTable;
  agent_credentials: AgentCredentialsTable;
  agent_sessions: AgentSessionsTable;
  agent_upgrades: AgentUpgradesTable;
  api_keys: ApiKeysTable;
  calendar_feed_times: CalendarFeedTimesTable;
  chain_heights: ChainHeightsTable;
  chain_snapshot_files: ChainSnapshotFilesTable;
  chain_snapshots: ChainSnapshotsTable;
  engine_messages: EngineMessagesTable;
  enrollment_endpoint: EnrollmentEndpointTable;
  enrollment_tokens: EnrollmentTokensTable;
  event_cursors: EventCursorsTable;
  events: EventsTable;
  gateways: GatewaysTable;
  governance_queries: GovernanceQueriesTable;
  halt_restarts: HaltRestartsTable;
  health_validations: HealthValidationsTable;
  idempotency_keys: IdempotencyKeysTable;
  incidents: IncidentsTable;
  join_tokens: JoinTokensTable;
  leader_leases: LeaderLeasesTable;
  log_queries: LogQueriesTable;
  node_components: NodeComponentsTable;
  node_config_state: NodeConfigStateTable;
  node_enrollments: NodeEnrollmentsTable;
  node_heartbeats: NodeHeartbeatsTable;
  node_holds: NodeHoldsTable;
  node_rotations: NodeRotationsTable;
  nodes: NodesTable;
  notification_channels: NotificationChannelsTable;
  notification_deliveries: NotificationDeliveriesTable;
  policies: PoliciesTable;
  preflight_commands: PreflightCommandsTable;
  preflight_nodes: PreflightNodesTable;
  rollout_controls: RolloutControlsTable;
  rollout_group_controls: RolloutGroupControlsTable;
  rollout_groups: RolloutGroupsTable;
  rollout_nodes: RolloutNodesTable;
  rollout_plans: RolloutPlansTable;
  rollouts: RolloutsTable;
  rule_overrides: RuleOverridesTable;
  scope_grants: ScopeGrantsTable;
  seen_artifacts: SeenArtifactsTable;
  shipped_agents: ShippedAgentsTable;
  stored_chain_files: StoredChainFilesTable;
  stored_file_chunks: StoredFileChunksTable;
  stored_files: StoredFilesTable;
  unguarded_chains: UnguardedChainsTable;
  upcoming_rollouts: UpcomingRolloutsTable;
  upcoming_upgrades: UpcomingUpgradesTable;
  upgrade_announcements: UpgradeAnnouncementsTable;
  upgrade_sources: UpgradeSourcesTable;
}
