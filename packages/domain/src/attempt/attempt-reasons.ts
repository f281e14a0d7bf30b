import type { ReasonDefinition } from '../reason-definition.ts';

/** Reasons that say how an attempt on a host ended. */
export const ATTEMPT_REASONS = {
  left_stopped: {
    severity: 'warning',
    sentence: 'The node was stopped before, so it was upgraded and left stopped; nothing is validated.',
  },
  upgrade_rolled_back: { severity: 'warning', sentence: 'The upgrade failed and was undone: {error}' },
  upgrade_untouched: {
    severity: 'warning',
    sentence: 'The upgrade failed before the node was touched, so it went on as it was: {error}',
  },
  upgrade_refused: { severity: 'warning', sentence: 'The agent refused: {error}' },
  failed_rollback: { severity: 'critical', sentence: 'The upgrade failed and could not be undone: {error}' },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
