import { CONTROL_LEGAL_IN } from '@hoodcloud/domain/state/rollout-control';
import type { Db } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import type { SignalledControl } from '../../workflows/activity-types.ts';
import type { RolloutRow } from './rollout-row.ts';

const ACTOR = 'signal:temporal';

/**
 * Stores control signals that were sent directly to the workflow, so that they apply like any other control. The id is
 * assigned when the signal arrives, so a retried activity stores no duplicates. A signal that the rollout's status does
 * not allow is dropped, since there is no caller to return 409 to.
 */
export async function storeSignalledControls(
  db: Db,
  rollout: RolloutRow,
  controls: readonly SignalledControl[],
): Promise<void> {
  for (const { id, kind } of controls) {
    if (!CONTROL_LEGAL_IN[kind].includes(rollout.status)) continue;
    // The sender of a signal is unknown, so it cannot count as the second person.
    if (kind === 'approve_canary' && (rollout.two_person_approval || rollout.start_approval)) continue;
    const stored = await db
      .insertInto('rollout_controls')
      .values({
        id,
        rollout_id: rollout.id,
        kind,
        node_id: null,
        actor: ACTOR,
        reason: 'sent directly to the Temporal workflow',
        failures_acknowledged: kind === 'resume' ? await countFailures(db, rollout.id) : null,
      })
      .onConflict((conflict) => conflict.column('id').doNothing())
      .returning('id')
      .executeTakeFirst();
    if (!stored) continue;
    await appendEvent(db, {
      kind: 'rollout_control_ordered',
      ...rolloutSubject(rollout.id),
      actor: ACTOR,
      data: { control: kind },
    });
  }
}

async function countFailures(db: Db, rolloutId: string): Promise<number> {
  const row = await db
    .selectFrom('rollout_nodes')
    .select((eb) => eb.fn.countAll<number>().as('failed'))
    .where('rollout_id', '=', rolloutId)
    .where('status', 'in', ['failed', 'rolled_back'])
    .executeTakeFirstOrThrow();
  return row.failed;
}
