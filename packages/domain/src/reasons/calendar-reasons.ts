import type { ReasonDefinition } from './reason-definition.ts';

/** Reasons of the incidents that the calendar opens. */
export const CALENDAR_REASONS = {
  upgrade_not_ready: { severity: 'warning', sentence: 'Upgrade {name} is due {when} and is not ready: {readiness}.' },
  fork_reached: {
    severity: 'critical',
    sentence: 'The chain has reached {name} at height {height}, and nodes halt there without its release: {readiness}.',
  },
  fork_missed: { severity: 'critical', sentence: 'Fork {name} activated at {at}, and {nodes} missed it.' },
  source_failing: { severity: 'warning', sentence: 'The {source} source keeps failing, so upgrades may be missed.' },
} as const satisfies Readonly<Record<string, ReasonDefinition>>;
