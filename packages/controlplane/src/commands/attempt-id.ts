import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import type { AttemptRef } from '../workflows/activity-types.ts';

/** The attempt id used in the agent protocol and in the database. */
export function attemptIdOf({ rolloutId, nodeId, attempt }: AttemptRef): string {
  return attemptId(rolloutId, nodeId, attempt);
}
