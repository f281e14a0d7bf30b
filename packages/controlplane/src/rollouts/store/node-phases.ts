import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import type { UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { sql } from 'kysely';
import type { OpenCommand } from '../../commands/progress-rows.ts';
import type { Db } from '../../db/database.ts';
import { storableJson } from '../../db/storable-json.ts';

/**
 * Locks the rows in ID order.
 * @returns the phases of those in flight, by rollout node ID
 */
export async function lockPhases(tx: Db, commands: readonly OpenCommand[]): Promise<Map<string, UpgradePhase | null>> {
  const rows = await tx
    .selectFrom('rollout_nodes')
    .select(['id', 'status', 'upgrade_phase'])
    .where(
      'id',
      'in',
      commands.map(({ rolloutNodeId }) => rolloutNodeId),
    )
    .orderBy('id')
    .forNoKeyUpdate()
    .execute();
  // Filtered here because, with stale statistics, Postgres would scan the index of all nodes in flight.
  const inFlight = rows.filter(({ status }) => isInFlight(status));
  return new Map(inFlight.map(({ id, upgrade_phase }) => [id, upgrade_phase]));
}

/** By id of the rollout's node. */
export async function writePhases(tx: Db, phases: ReadonlyMap<string, UpgradePhase>): Promise<void> {
  const rows = [...phases].map(([id, phase]) => ({ id, phase }));
  // The limit tells the planner how many rows there are, so that a few are looked up instead of scanned for.
  await sql`
    update rollout_nodes r
       set upgrade_phase = p.phase, phase_changed_at = clock_timestamp(), updated_at = now()
      from (select * from jsonb_to_recordset(${storableJson(rows)}::jsonb) as p(id uuid, phase text) limit ${phases.size}) p
     where r.id = p.id`.execute(tx);
}

/** Stores what attempts cost their validators. A row that is locked is left for the next time. */
export async function writeMissed(db: Db, counts: readonly { id: string; missed: object }[]): Promise<void> {
  if (counts.length === 0) return;
  await sql`
    update rollout_nodes rn set missed = c.missed
      from jsonb_to_recordset(${storableJson(counts)}::jsonb) as c(id uuid, missed jsonb)
     where rn.id = c.id and rn.missed is distinct from c.missed
       and rn.id = any(array(select id from rollout_nodes where id = any(${counts.map(({ id }) => id)}::uuid[])
                                for no key update skip locked))`.execute(db);
}
