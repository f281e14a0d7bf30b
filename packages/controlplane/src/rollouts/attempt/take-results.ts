import { takeCommandResults } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import type { Db } from '../../db/database.ts';
import { takeCheckResults } from '../../health-checks/attempt-checks.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';

/** Records that the workflows have read their attempts' results, so that the sweep stops redelivering them. */
export async function takeResults(db: Db, refs: readonly AttemptRef[]): Promise<void> {
  const attempts = refs.map(attemptIdOf);
  await takeCheckResults(db, attempts);
  await takeCommandResults(db, attempts);
}
