import { isRecovering } from '@hoodcloud/domain/node/silence';
import { AGENT_OPERATIONS, isOfAttempt } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import { type Database, databaseNow } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import { completeActivity } from '../temporal/temporal-outbox.ts';

/** An agent that reported progress within this time is still working on the command, for example on a slow stop. */
const AT_WORK_WITHIN_MS = 60_000;
const EXTENSION_MS = 120_000;
const BATCH = 500;

/**
 * Marks overdue commands `expired` and notifies the waiting workflow. If the agent still reports progress, the deadline
 * is extended instead, because a node that is flushing its database must not be interrupted.
 */
export function commandExpiry(db: Database): Reconciler {
  return {
    name: 'command-expiry',
    intervalMs: 5000,
    runs: 'shared',
    run: async () => {
      await extendBusy(db);
      await extendAfterOutage(db);
      return expireSilent(db);
    },
  };
}

/** @returns how many deadlines were moved */
export async function extendBusy(db: Database): Promise<number> {
  const { numUpdatedRows } = await db
    .updateTable('agent_commands')
    .set({ deadline_at: sql<Date>`clock_timestamp() + make_interval(secs => ${EXTENSION_MS / 1000})` })
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    .where('deadline_at', '<=', sql<Date>`clock_timestamp()`)
    .where('progress_at', '>', sql<Date>`clock_timestamp() - make_interval(secs => ${AT_WORK_WITHIN_MS / 1000})`)
    .executeTakeFirst();
  return Number(numUpdatedRows);
}

/**
 * An agent can neither fetch a command nor report on it while the control plane is down. The deadline is extended
 * before it is reached, because a gateway does not deliver overdue commands.
 * @returns how many deadlines were extended
 */
export async function extendAfterOutage(db: Database): Promise<number> {
  const countsFrom = await silenceCountsFrom(db, new Date(await databaseNow(db)));
  const earliest = new Date(countsFrom + EXTENSION_MS);
  const { numUpdatedRows } = await db
    .updateTable('agent_commands')
    .set({ deadline_at: earliest })
    .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
    .where('operation', 'in', AGENT_OPERATIONS)
    .where('deadline_at', '<', earliest)
    .where('created_at', '<', new Date(countsFrom))
    .executeTakeFirst();
  return Number(numUpdatedRows);
}

/** @returns how many commands were ended */
export async function expireSilent(db: Database): Promise<number> {
  return db.transaction().execute(async (tx) => {
    const now = await databaseNow(tx);
    if (isRecovering(await silenceCountsFrom(tx, new Date(now)), now)) return 0;
    const due = await tx
      .selectFrom('agent_commands')
      .select(['id', 'workflow_id', 'operation'])
      .where('status', 'in', ['pending', 'delivered', 'acknowledged'])
      .where('deadline_at', '<=', sql<Date>`clock_timestamp()`)
      .where((eb) =>
        eb.or([
          eb('progress_at', 'is', null),
          eb('progress_at', '<=', sql<Date>`clock_timestamp() - make_interval(secs => ${AT_WORK_WITHIN_MS / 1000})`),
        ]),
      )
      .limit(BATCH)
      .forNoKeyUpdate()
      .skipLocked()
      .execute();
    for (const { id, workflow_id, operation } of due) {
      await tx
        .updateTable('agent_commands')
        .set({ status: 'expired', ended_at: sql<Date>`clock_timestamp()` })
        .where('id', '=', id)
        .execute();
      if (workflow_id !== '' && isOfAttempt(operation)) await completeActivity(tx, workflow_id, id);
    }
    return due.length;
  });
}
