import type { ReasonDefinition } from './reason-definition.ts';

/** Reasons that say how an attempt on a host ended. */
export const ATTEMPT_REASONS = {
  left_stopped: {
    severity: 'warning',
    sentence: 'The node got its files and was left stopped, without a health check.{why?}',
  },
  upgrade_rolled_back: { severity: 'warning', sentence: 'The upgrade failed and was rolled back: {error}' },
  upgrade_untouched: {
    severity: 'warning',
    sentence: 'The upgrade failed before the node was changed: {error}',
  },
  upgrade_refused: { severity: 'warning', sentence: 'The agent refused: {error}' },
  failed_rollback: { severity: 'critical', sentence: 'The upgrade failed and could not be rolled back: {error}' },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
