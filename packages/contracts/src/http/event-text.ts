import type { EventView } from './events.ts';
import { attemptStatusText } from './view-text.ts';

/** The kinds whose own name does not tell an operator what happened. */
const KIND_TEXTS: Partial<Record<EventView['kind'], string>> = {
  rollout_progress: 'node counts updated',
  rollout_plan_saved: 'plan saved',
  rollout_plan_started: 'plan started',
  rollback_initiated: 'rollback started',
  group_rollback_initiated: 'group rollback started',
  group_partial: 'group ended with only some components upgraded',
  node_version_named: 'running version identified',
  node_upgrade_picked_up: 'added to the rollout',
  node_agent_upgrade: 'agent upgrade',
  node_restart_requested: 'restart requested, so that it dials its sentries again',
  config_drift_overwritten: 'local config changes overwritten',
};

const words = (name: unknown): string => String(name).replaceAll('_', ' ').toLowerCase();

/** A phase in a sentence. Columns named "Phase" keep the API's value. */
export function phaseText(phase: unknown): string {
  return { STOPPED: 'stopping', MUTATING: 'installing', ROLLBACKING: 'rolling back' }[String(phase)] ?? words(phase);
}

/** What happened, in a few words. `reasonText` gives the reason. */
export function happeningText({ kind, data, reason }: EventView): string {
  const { to, phase } = data;
  if (kind === 'node_upgrade_phase_changed') return phaseText(phase ?? to ?? 'phase changed');
  if (kind.endsWith('_control_ordered')) return `${words(data.kind ?? data.control ?? 'action')} requested`;
  if (kind === 'node_state_changed' && to) {
    if (to === 'maintenance') return 'maintenance started';
    if (to === 'healthy' && data.from === 'maintenance') return 'maintenance ended';
    // A node that passed its check is `syncing` only until its next heartbeat.
    if (to === 'syncing' && /^(health_passed$|passed_)/.test(reason?.code ?? '')) return 'maintenance ended';
    const isUnread = to === 'syncing' && reason?.params.sync_status !== 'syncing';
    return isUnread ? 'health not confirmed' : `now ${words(to)}`;
  }
  if (kind.startsWith('node_upgrade_') && typeof to === 'string') {
    if (to === 'in_progress') return reason?.code === 'rollback_by_operator' ? 'rolling back' : 'started';
    return attemptStatusText({ status: to, upgrade_phase: phase, status_reason: reason });
  }
  return KIND_TEXTS[kind] ?? words(kind);
}

/** The reason that the operator gave, or else the message of the event's reason; null if there is neither. */
export function reasonText({ reason, data }: EventView): string | null {
  const said = typeof data.reason === 'string' && data.reason !== '' ? data.reason : null;
  return said ?? reason?.sentence ?? null;
}
