import { ActivityNotFoundError, type Client } from '@temporalio/client';
import { dueCommands } from '../../commands/attempt-commands.ts';
import type { Database } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { dueValidations } from '../../health-checks/attempt-checks.ts';
import { EVERY_MS, type OpenActivity } from '../../temporal/heartbeat-timeout.ts';

const AT_ONCE = 25;
/**
 * Sends heartbeats for waiting activities based on their rows, even for silent agents, until the command's deadline.
 */
export function activityHeartbeats(db: Database, client: Client): Reconciler {
  return {
    name: 'activity-heartbeats',
    intervalMs: EVERY_MS,
    run: async () => {
      const open = await takeDueHeartbeats(db);
      for (let start = 0; start < open.length; start += AT_ONCE) {
        await Promise.all(open.slice(start, start + AT_ONCE).map((activity) => heartbeat(client, activity)));
      }
      return 0; // never rerun immediately: the interval limits the rate
    },
  };
}

/** Claims the waiting activities whose last heartbeat is a third of their timeout ago, most overdue first. */
export async function takeDueHeartbeats(db: Database): Promise<OpenActivity[]> {
  return [...(await dueCommands(db)), ...(await dueValidations(db))];
}

async function heartbeat(client: Client, { workflowId, activityId, details }: OpenActivity): Promise<void> {
  try {
    await client.activity.heartbeat({ workflowId, activityId }, details);
  } catch (error) {
    // Not started yet, or its workflow is gone: nothing to keep alive.
    if (!(error instanceof ActivityNotFoundError)) throw error;
  }
}
