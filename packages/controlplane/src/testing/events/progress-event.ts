import type { NewEvent } from '../../events/append-event.ts';

/** A progress event for a rollout with the given number of finished nodes. */
export function progressEvent(
  rolloutId: string,
  nodes: { succeeded: number; total: number },
): NewEvent<'rollout_progress'> {
  return {
    kind: 'rollout_progress',
    subjectType: 'rollout',
    subjectId: rolloutId,
    rolloutId,
    actor: 'system:test',
    data: {
      total_nodes: nodes.total,
      succeeded_nodes: nodes.succeeded,
      failed_nodes: 0,
      pending_nodes: nodes.total - nodes.succeeded,
      skipped_nodes: 0,
    },
  };
}
