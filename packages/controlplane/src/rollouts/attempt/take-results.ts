import { takeCommandResults } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import type { Db } from '../../db/database.ts';
import { takeCheckResult } from '../../health-checks/attempt-checks.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';

/** Records that the workflow has read the attempt's results, so that the sweep stops redelivering them. */
export async function takeResults(db: Db, ref: AttemptRef): Promise<void> {
  const attempt = attemptIdOf(ref);
  await takeCheckResult(db, attempt);
  await takeCommandResults(db, attempt);
}
