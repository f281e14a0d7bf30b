import type { WaitingReasonCode } from '../explain/waiting-reasons.ts';
import type { WhyCase } from './why-case.ts';
import { GROUP_CASES } from './why-cases-of-groups.ts';
import { HEALTH_CASES } from './why-cases-of-health.ts';
import { NODE_CASES } from './why-cases-of-nodes.ts';
import { ROLLOUT_CASES } from './why-cases-of-rollouts.ts';

/**
 * For tests: a state that produces each waiting reason. The compiler rejects a new reason without one. The same states
 * are evaluated here, stored in a database, and read through the API, hoodctl and the dashboard.
 * @param now epoch milliseconds
 */
export const WHY_CASES: Readonly<Record<WaitingReasonCode, (now: number) => WhyCase>> = {
  ...ROLLOUT_CASES,
  ...NODE_CASES,
  ...GROUP_CASES,
  ...HEALTH_CASES,
};
