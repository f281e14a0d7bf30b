import type { ReasonDefinition } from '../reason-definition.ts';

/** Reasons that a health check or a node's heartbeats give. */
export const HEALTH_REASONS = {
  no_fresh_heartbeat: { severity: 'warning', sentence: 'No heartbeat since the command ended.' },
  wrong_version_running: { severity: 'warning', sentence: 'The running executable is {actual}, not {expected}.' },
  application_critical: { severity: 'warning', sentence: 'application_health is critical.' },
  sync_stalled: { severity: 'warning', sentence: 'sync_status is stalled at height {height}.' },
  node_down: { severity: 'warning', sentence: 'The node is {state}.' },
  crash_loop: { severity: 'warning', sentence: '{restarts restarts} since the upgrade.' },
  no_main_process: { severity: 'warning', sentence: 'No main process for {seconds} s.' },
  heartbeats_stopped: { severity: 'warning', sentence: 'The last heartbeat is {seconds} s old.' },
  application_unknown: { severity: 'warning', sentence: 'application_health is unknown: its metrics are missing.' },
  sync_unknown: { severity: 'warning', sentence: 'sync_status is unknown: its metrics are missing.' },
  not_stable_yet: { severity: 'info', sentence: 'The process has shown life for {seconds} s of {wanted} s.' },
  health_window: { severity: 'info', sentence: 'Health is watched until {until}.' },
  health_observed: {
    severity: 'info',
    sentence: 'Its heartbeats show application_health {application_health} and sync_status {sync_status}.',
  },
  component_not_running: { severity: 'warning', sentence: 'A component of {node} does not run.' },
  not_ready: { severity: 'warning', sentence: 'ready_expression is {ready}.' },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
